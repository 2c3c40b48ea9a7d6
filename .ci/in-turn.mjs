/**
 * Lets the tests of a shared process run one after the other, so that no file disturbs another. ava's own `serial`
 * would also run only one process at a time.
 */
import test from 'ava';

let last = Promise.resolve();
let endTurn;

test.beforeEach(async () => {
  const before = last;
  let end;
  last = new Promise((resolve) => (end = resolve));
  await before;
  endTurn = end;
});

test.afterEach.always(() => endTurn());
