/** Promises for timers that the caller supplies. */
import test from 'ava';
import { nextTurn, sleep } from '../../../actors/groups/host/runtime/sleep.js';

/** Whether a promise has resolved by now. */
function isResolved(promise: Promise<void>): Promise<boolean> {
  return Promise.race([promise.then(() => true), Promise.resolve().then(() => false)]);
}

test('a sleep sets one timer, and ends when that fires', async (t) => {
  const timers: { millis: number; run: () => void; kind: string | undefined }[] = [];
  const slept = sleep({ after: (millis, run, kind) => timers.push({ millis, run, kind }) }, 30, 'background');
  t.like(timers, [{ millis: 30, kind: 'background' }]);
  t.false(await isResolved(slept));
  timers[0]?.run();
  t.true(await isResolved(slept));
});

test('the next turn comes when the environment says so', async (t) => {
  const runs: (() => void)[] = [];
  const turn = nextTurn({ soon: (run) => void runs.push(run) });
  t.false(await isResolved(turn));
  runs[0]?.();
  t.true(await isResolved(turn));
});
