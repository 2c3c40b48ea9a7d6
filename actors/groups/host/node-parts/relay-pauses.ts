/**
 * Pauses the `ctx.send` traffic of a node's durable groups while a backup pins their WALs, so that the backup is a
 * consistent cut. Such a pause is a *hold*.
 */

/** The callbacks for the end of a hold, by their owners. */
type Waiting = Map<object, () => void>;

/** The holds at one node. */
export class SendHolds {
  readonly #holds = new Set<Waiting>();

  /**
   * Begins a hold, and returns the function that ends it. Meanwhile durable groups transmit no sends and take no
   * acknowledgements.
   */
  begin(): () => void {
    const waiting: Waiting = new Map();
    this.#holds.add(waiting);
    return () => {
      if (this.#holds.delete(waiting)) for (const run of waiting.values()) run();
    };
  }

  /** The callbacks of the hold that pauses this member, to which it may add its own. Undefined if none does. */
  on({ isDurable }: { readonly isDurable: boolean }): Waiting | undefined {
    return isDurable && this.#holds.size > 0 ? this.#holds.values().next().value : undefined;
  }
}
