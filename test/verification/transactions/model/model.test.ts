/** The model check of transactions in its small worlds. `npm run verify -- commits` adds the large ones. */
import test from 'ava';
import { cases } from './cases.js';

for (const { title, flaw, run } of cases.filter(({ isLarge }) => !isLarge)) {
  test(`${title}: ${flaw ?? 'no flaw'}`, (t) => {
    const found = run();
    t.is(found.flaw, flaw, found.trace.join('\n'));
    // a world that can never finish is stuck in its first state, so it has no trace
    t.true(flaw ? flaw === 'stuck' || found.trace.length > 0 : found.states > 20, `${found.states} states`);
  });
}
