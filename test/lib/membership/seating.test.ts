/** Q9: a joiner takes the seat that a configuration change names. */
import test from 'ava';
import { nameOf } from '../../../lib/ids.js';
import { applyConfigChange } from '../../../lib/membership/config-change.js';
import type { Change } from '../../../lib/membership/configuration.js';
import { configChange, configWithVacancy } from './succession.js';

test('Q9: a joiner takes a named seat before one that has been vacant for longer', (t) => {
  const vacantAfter = (changes: readonly Change[]) =>
    applyConfigChange(configWithVacancy(), { ...configChange, changes }).roster?.vacant.map(({ id }) => nameOf(id));
  t.deepEqual(vacantAfter(configChange.changes), ['a']);
  t.deepEqual(vacantAfter(configChange.changes.filter(({ kind }) => kind !== 'seat')), ['c']);
});
