/** Tells listeners that an actor is about to stop, or that a node is about to leave its domain. */
import type { NactParent } from './nact-internals.js';

/** The listeners for the actors of one system. It is an extension of the node. */
export class StopListeners {
  readonly #byActor = new WeakMap<NactParent, Set<() => void>>();

  /** The functions that are called before this actor or system stops. */
  of(actor: NactParent): Set<() => void> {
    return this.#byActor.getOrInsertComputed(actor, () => {
      const stop = actor.stop.bind(actor);
      actor.stop = () => {
        this.announce(actor);
        stop();
      };
      return new Set();
    });
  }

  /** Calls each listener of this actor or system once. */
  announce(actor: NactParent): void {
    const waiting = this.#byActor.get(actor);
    for (const listener of waiting ?? []) {
      waiting?.delete(listener);
      listener();
    }
  }
}
