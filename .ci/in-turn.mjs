/**
 * Lets the tests of a shared process run one after the other, so that no file disturbs another. ava's own `serial`
 * would also run only one process at a time.
 */
import test from 'ava';

let last = Promise.resolve();

test.beforeEach((t) => {
  const before = last;
  last = new Promise((resolve) => (t.context = { endTurn: resolve }));
  return before;
});

test.afterEach.always((t) => t.context.endTurn());
