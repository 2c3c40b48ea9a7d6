/** What the owners of replicated states share with the hold of a restored copy: see member/composing/hold.ts. */

/** The key of an internal prop of replicated actors: an {@link OnHold}. */
export const onHold = Symbol('onHold');

/** Changes a state in place as its hold begins or ends. `mark` tells this hold from earlier ones. */
export type OnHold<State> = (state: State, isHeld: boolean, mark: string) => void;

/** A held deadline is so many milliseconds later. So it keeps its form in snapshots, and its order. */
const delay = 2 ** 52;
/** A deadline beyond this never comes, and stays as it is. */
const timeMax = 2 ** 45;

/** True for a deadline that is held. */
export function isHeldTime(at: number): boolean {
  return Math.abs(at - delay) < timeMax;
}

/** A deadline during a hold, or after it. */
export function timeUnder(isHeld: boolean, at: number): number {
  if (isHeld) return Math.abs(at) < timeMax ? at + delay : at;
  return isHeldTime(at) ? at - delay : at;
}
