/**
 * Backoff: when this node may begin or repeat a ballot. Pauses grow and are jittered, so that proposers do not duel.
 */
import { backoff } from '../backoff.js';
import type { Millis } from '../ids.js';
import { jittered, wake, type Control } from './control.js';

function pauseOf(m: Control): Millis {
  const { heartbeat, timeout } = m.options;
  return jittered(m, backoff(heartbeat / 2, timeout, Math.min(m.backoff.attempts, 10)));
}

/** A ballot has failed, so the next pause is longer. */
export function noteFailure(m: Control): void {
  m.backoff.attempts += 1;
}

/** Repeats the current ballot after a pause, and `extra` more. */
export function retryLater(m: Control, extra: Millis, now: Millis): void {
  m.backoff.retryAt = now + pauseOf(m) + extra;
  wake(m, m.backoff.retryAt);
}

/** A higher ballot has preempted this node's own. */
export function backOff(m: Control, now: Millis): void {
  noteFailure(m);
  holdUntil(m, now + pauseOf(m));
  wake(m, m.backoff.quietUntil);
}

/** Another node proposes, and gets the time to finish. */
export function yieldTurn(m: Control, now: Millis): void {
  holdUntil(m, Math.max(m.backoff.quietUntil, now + jittered(m, 2 * m.options.heartbeat)));
}

/** Begins no ballot before this time. */
export function holdUntil(m: Control, at: Millis): void {
  m.backoff.quietUntil = at;
}

/** Starts afresh: repeats the current ballot at once, and begins none before `from`. */
export function resetBackoff(m: Control, from: Millis, now: Millis): void {
  Object.assign(m.backoff, { quietUntil: from, attempts: 0, retryAt: now });
}
