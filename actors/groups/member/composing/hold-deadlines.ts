/**
 * How deadlines are suspended during a *hold*, in which a restored backup starts none of its stored work (see hold.ts).
 * Shards and tools import this file for the deadlines in their own states.
 */

/** The key of an internal prop of replicated actors: an {@link OnHold}. */
export const onHold = Symbol('onHold');

/** Changes a state in place as its hold begins or ends. `mark` tells this hold from earlier ones. */
export type OnHold<State> = (state: State, isHeld: boolean, mark: string) => void;

/**
 * A hold postpones each deadline by so many milliseconds. So deadlines keep their order, and their format in snapshots.
 */
const delay = 2 ** 52;
/** A deadline beyond this never comes, and stays as it is. */
const timeMax = 2 ** 45;

/** True for a deadline that is held. */
export function isHeldTime(at: number): boolean {
  return Math.abs(at - delay) < timeMax;
}

/** Postpones a deadline if `isHeld`, and otherwise undoes that. Idempotent. */
export function timeUnder(isHeld: boolean, at: number): number {
  if (isHeld) return Math.abs(at) < timeMax ? at + delay : at;
  return isHeldTime(at) ? at - delay : at;
}
