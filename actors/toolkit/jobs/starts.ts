/** Begins the jobs of all queues of a system, one in each turn of the event loop, so that the node stays in touch. */
import type { Environment } from '../../index.js';

/** A system is in here from a start until the event loop has turned, with the starts that wait. */
const bySystem = new WeakMap<object, Set<() => void>>();

/** Calls `start` now, or else in the next free turn. A function that waits for its turn already is not called twice. */
export function inOwnTurn({ system, soon }: Environment, start: () => void): void {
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
  start();
  // the first of these may still belong to this turn, ahead of all timers
  soon(() => soon(turn));
}
