/** Brings the frames of connections to the sharded actors that they are for: see sharding/serving/connections.ts. */
import type { NodeId } from '../../../../lib/ids.js';

type Listener = (from: NodeId, frame: never) => void;

/** All sharded actors of a node share it. */
export class LayerExchange {
  readonly #listeners = new Map<string, Listener>();
  #lastNumber = 0;

  /** Takes what other nodes post to the sharded actors of this name, until the result is called. */
  listen(name: string, listener: Listener): () => void {
    this.#listeners.set(name, listener);
    return () => void (this.#listeners.get(name) === listener && this.#listeners.delete(name));
  }

  receive(name: string, from: NodeId, frame: unknown): void {
    this.#listeners.get(name)?.(from, frame as never);
  }

  /** A number for the end of a connection. None comes twice: late frames for earlier actors of a name must find no end. */
  nextNumber(): number {
    return ++this.#lastNumber;
  }
}
