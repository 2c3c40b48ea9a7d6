/** The list of the mutants that the deployment search must find. */
import test from 'ava';
import { mutants } from '../../mutants/all.js';
import { sought } from './mutants.js';
import { readWords } from './plan.js';

test('the mutants that the deployment search must find are there, and their options can be read', (t) => {
  const names = mutants.map(({ name }) => name);
  for (const [name, options] of Object.entries(sought)) {
    t.true(names.includes(name), name);
    t.notThrows(() => readWords(options));
  }
});
