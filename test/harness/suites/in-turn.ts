/**
 * A suite of several files imports this, to run their tests one at a time. So no test holds up the timers of another.
 * ava's `--serial` would also run only one suite at a time.
 */
import test from 'ava';

/** Resolves when the last test in the line has ended. */
let line = Promise.resolve();
let endTurn = (): void => undefined;

test.beforeEach(async () => {
  const before = line;
  let end = (): void => undefined;
  line = new Promise((resolve) => (end = resolve));
  await before;
  endTurn = end;
});

test.afterEach.always(() => endTurn());
