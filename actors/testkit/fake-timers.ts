/** nact and the library schedule work by `setImmediate`. Under a test runner's fake timers a test would hang. */
import { clearTimeout, setTimeout } from 'node:timers';
import { Misused } from './errors.js';

/** Fake timers that advance by themselves take 20 ms for a turn. */
const patienceMs = 1000;

/** Undefined if the timers are real. Otherwise a promise that rejects with {@link Misused} if they do not advance. */
export function checkFakeTimers(): Promise<void> | undefined {
  // the mark of @sinonjs/fake-timers, which Jest and Vitest use
  if (!('clock' in globalThis.setImmediate)) return undefined;
  return new Promise((resolve, reject) => {
    const remedy =
      "use real timers, or jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] })";
    const giveUp = (): void => reject(new Misused(`fake timers keep all actors from running: ${remedy}`));
    const timer = setTimeout(giveUp, patienceMs);
    globalThis.setImmediate(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}
