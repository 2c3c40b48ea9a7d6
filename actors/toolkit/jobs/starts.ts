/** Starts at most one job of a system per turn of the event loop, so that the node keeps sending heartbeats. */
import type { Environment } from '../../index.js';

/** The waiting starts of each system. A system has an entry from a start until the event loop has turned. */
const bySystem = new WeakMap<object, Set<() => void>>();

/**
 * Calls `start` in the next free turn, which may be this one unless `isLater`. A function that already waits is not
 * queued twice.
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
