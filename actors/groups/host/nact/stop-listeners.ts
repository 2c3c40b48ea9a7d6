/** Tells listeners that an actor is about to stop, or that a node is about to leave its domain. */
import type { NactParent } from './nact-internals.js';

const listeners = new WeakMap<NactParent, Set<() => void>>();

/** The functions that are called before this actor or system stops. */
export function stopListenersOf(actor: NactParent): Set<() => void> {
  return listeners.getOrInsertComputed(actor, () => {
    const stop = actor.stop.bind(actor);
    actor.stop = () => {
      announceStop(actor);
      stop();
    };
    return new Set();
  });
}

/** Calls each listener of this actor or system once. */
export function announceStop(actor: NactParent): void {
  const waiting = listeners.get(actor);
  for (const listener of waiting ?? []) {
    waiting?.delete(listener);
    listener();
  }
}
