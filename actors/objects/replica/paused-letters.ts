/**
 * An import's timers and sends are *paused* until all its objects are there, since they might create one of those.
 * Both wait as timers in a far future. So a method can cancel or replace them, and a repeated import finds them.
 */
import type { Letter, Slot } from './records/shard.js';
import type { Rows } from './rows/rows.js';

/** A paused send has this time, and a paused timer follows it. No program would choose it for "never". Files hold it. */
export const pausedSendAt = 23 * 2 ** 48;
/** A deadline from here on never comes, and stays as it is. */
const timeMax = 2 ** 45;

/** The time of a timer while it is paused. */
export function pausedAt(at: number): number {
  return at < timeMax ? pausedSendAt + 1 + Math.max(0, at) : at;
}

/** True for a paused timer or send. */
export function isPaused({ at }: Letter): boolean {
  return at >= pausedSendAt && at <= pausedSendAt + timeMax;
}

/** When a timer is due, but for a pause. The retry of a tick does not move the later ones. */
export function dueAt(timer: Letter): number {
  return isPaused(timer) ? timer.at - pausedAt(0) : (timer.repeat?.[1] ?? timer.at);
}

/** An object's timers, without its paused sends. Call it within a load. */
export function timersOf(rows: Rows, key: string): (readonly [Slot, Letter])[] {
  return [...rows.timers.range(key)].filter(([, { at }]) => at !== pausedSendAt);
}

/** An object's waiting sends, and then its paused ones. Call it within a load. */
export function* sendsOf(rows: Rows, key: string): Iterable<readonly [Slot, Letter]> {
  yield* rows.inboxes.range(key);
  const paused = [...rows.timers.range(key)].filter(([, { at }]) => at === pausedSendAt);
  yield* paused.sort(([, one], [, other]) => one.id - other.id);
}
