/** Q10: a roster follows from its votes as in release 0.5.0, also if those name nodes of 0.4.0. */
import test from 'ava';
import { nameOf } from '../../../lib/ids.js';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import { firstBallot as ballot } from '../../../lib/membership/consensus.js';
import { bytesOf, forms } from '../../../lib/membership/forms.js';
import { createLedger } from '../../../lib/membership/restart/ledger.js';
import { formatOf } from '../../../lib/membership/restart/votes-form.js';
import { configChange, configWith, vote } from './succession.js';

test('Q10: a seat counts only in a configuration without release 0.4.0', (t) => {
  const vacant = (release: number) =>
    applyConfigChange(configWith(release), configChange).roster?.vacant.map(({ id }) => nameOf(id));
  t.deepEqual([vacant(5), vacant(4)], [['a'], ['c']]);
});

test('Q10: votes are closed to release 0.4.0 only while they accept a seat', (t) => {
  const votes = { incarnations: [2], config: configWith(5), promised: ballot, ledger: createLedger() };
  t.is(formatOf({ ...votes, configChanges: [], accepted: vote }), 6);
  t.is(formatOf({ ...votes, configChanges: [configChange], accepted: null }), 2);
});

test('Q10: a proposed seat has another form than a decided one', (t) => {
  t.not(bytesOf(forms.proposal, configChange), bytesOf(forms.configChange, configChange));
});
