/** What a node remembers of its calls to actors of other nodes: see remote.ts. */
import type { NodeId } from '../../../lib/ids.js';
import { deadLetterTargetsMax } from '../../../lib/limits.js';

/** A `query` to an actor of another node that waits for its answer. */
interface RemoteQuery {
  readonly node: NodeId;
  /** The path of the actor, for error messages. */
  readonly target: string;
  readonly reject: (error: Error) => void;
}

/** The open queries and the dead letters of one node. */
export class RemoteCalls {
  /** By the number of the temporary ref that waits for the answer. */
  readonly queries = new Map<number, RemoteQuery>();
  #deadLetters = 0;
  /** Cleared when there are too many targets. */
  readonly #deadLettersTo = new Map<string, number>();

  /** The number of messages that did not reach an actor of another node, or that came for an actor that does not exist here. */
  get deadLetters(): number {
    return this.#deadLetters;
  }

  /** Counts a dead letter. Returns how many its target has had. */
  countDeadLetter(target: string): number {
    this.#deadLetters += 1;
    const count = (this.#deadLettersTo.get(target) ?? 0) + 1;
    if (count === 1 && this.#deadLettersTo.size >= deadLetterTargetsMax) this.#deadLettersTo.clear();
    this.#deadLettersTo.set(target, count);
    return count;
  }
}
