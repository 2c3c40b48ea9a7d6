/** Apart from the search's other tests, since those also run in a mutant's folder, which has no mutants. */
import test from 'ava';
import { historyMutants } from '../../mutants/history.js';
import { sought } from './mutants.js';
import { readWords } from './plan.js';

test('the mutants that the deployment search must find are there, and their options can be read', (t) => {
  const names = historyMutants.map(({ name }) => name);
  for (const [name, options] of Object.entries(sought)) {
    t.true(names.includes(name), name);
    t.notThrows(() => readWords(options));
  }
});
