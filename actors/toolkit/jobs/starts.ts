/** Begins the jobs of all queues of a system, one in each turn of the event loop, so that the node stays in touch. */
import type { Environment } from '../../index.js';

/** A system is in here from a start until the event loop has turned, with the starts that wait. */
const bySystem = new WeakMap<object, Set<() => void>>();

/**
 * Calls `start` in the next free turn, which is this one unless `isLater`. A function that waits for its turn already is
 * not called twice.
 */
export function inOwnTurn({ system, soon }: Environment, start: () => void, isLater: boolean): void {
  const known = bySystem.get(system);
  if (known) return void known.add(start);
  const waiting = new Set<() => void>();
  bySystem.set(system, waiting);
  const turn = () => {
    const [first] = waiting;
    if (!first) return void bySystem.delete(system);
    waiting.delete(first);
    first();
    soon(turn);
  };
  if (isLater) waiting.add(start);
  else start();
  // the first of these may still belong to this turn, ahead of all timers
  soon(() => soon(turn));
}
