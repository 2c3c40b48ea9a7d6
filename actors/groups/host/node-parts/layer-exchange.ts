/**
 * Demultiplexes the frames that other nodes send to sharded actors, by the name of the actors. A *layer* is code on top
 * of sharded actors, such as objects, and the frames belong to its connections: see sharding/serving/connections.ts.
 */
import type { NodeId } from '../../../../lib/ids.js';

type Listener = (from: NodeId, frame: never) => void;

/** All sharded actors of a node share it. */
export class LayerExchange {
  readonly #listeners = new Map<string, Listener>();
  #lastNumber = 0;

  /** Registers the listener for the sharded actors of this name. The returned function removes it. */
  listen(name: string, listener: Listener): () => void {
    this.#listeners.set(name, listener);
    return () => void (this.#listeners.get(name) === listener && this.#listeners.delete(name));
  }

  /** Passes a frame to the listener for this name, or drops it if there is none. */
  receive(name: string, from: NodeId, frame: unknown): void {
    this.#listeners.get(name)?.(from, frame as never);
  }

  /** A new id for a connection's endpoint. Ids are never reused, so a late frame cannot reach a later connection. */
  nextNumber(): number {
    return ++this.#lastNumber;
  }
}
