/** The model check of a split in its small worlds. `npm run verify -- splits` adds the large ones. */
import test from 'ava';
import { cases } from './cases.js';

for (const { title, flaw, run } of cases.filter(({ isLarge }) => !isLarge)) {
  test(`${title}: ${flaw ?? 'no flaw'}`, (t) => {
    const found = run();
    t.is(found.flaw, flaw, found.trace.join('\n'));
    t.true(flaw ? found.trace.length > 0 : found.states > 1000, `${found.states} states`);
  });
}
