/**
 * Pauses the `ctx.send` traffic of a node's durable groups while a backup pins their WALs, so that the backup is a
 * consistent cut.
 */

/** The callbacks for the end of a pause, by their owners. */
type Waiting = Map<object, () => void>;

/** The pauses at one node. */
export class RelayPauses {
  readonly #pauses = new Set<Waiting>();

  /**
   * Begins a pause, and returns the function that ends it. Meanwhile durable groups transmit no sends and take no
   * acknowledgements.
   */
  begin(): () => void {
    const waiting: Waiting = new Map();
    this.#pauses.add(waiting);
    return () => {
      if (this.#pauses.delete(waiting)) for (const run of waiting.values()) run();
    };
  }

  /** The callbacks of the pause that concerns this member, to which it may add its own. Undefined if none does. */
  on({ isDurable }: { readonly isDurable: boolean }): Waiting | undefined {
    return isDurable && this.#pauses.size > 0 ? this.#pauses.values().next().value : undefined;
  }
}
