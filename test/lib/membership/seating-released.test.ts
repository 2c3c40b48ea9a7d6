/** Q10, with the code of release 0.4.0. */
import test from 'ava';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import { firstBallot as ballot } from '../../../lib/membership/consensus.js';
import { controlMessage, type ControlMessage } from '../../../lib/membership/messages.js';
import { load, needing } from '../../system/processes/release.js';
import { configChange, configWith, domain, passed, rules, vote, voter } from './succession.js';

needing(test.serial, '0.4.0')('Q10: release 0.4.0 passes a decided seat on, and cannot vote for one', async (t) => {
  const { controlMessage: old } = await load<{ controlMessage: typeof controlMessage }>(
    '0.4.0',
    '../lib/membership/messages.js',
  );
  const who = { ...voter('d', 4), rules };
  const readable: ControlMessage[] = [
    { kind: 'welcome', config: applyConfigChange(configWith(5), configChange), configChanges: [configChange] },
    { kind: 'offer', domain, ...who, least: 1, seen: 3, hears: [2], inherits: [3], proof: 0 },
  ];
  for (const message of readable)
    t.deepEqual(passed(passed(message, controlMessage, old), old, controlMessage), message);
  const unreadable: ControlMessage[] = [
    { kind: 'call', domain, number: 3, who, attempt: vote },
    { kind: 'present', domain, number: 3, who, isOutside: true, incarnations: [3], promised: ballot, accepted: vote },
  ];
  for (const message of unreadable) {
    t.deepEqual(passed(message, controlMessage, controlMessage), message);
    t.throws(() => passed(message, controlMessage, old), { message: /unknown kind/ });
  }
});
