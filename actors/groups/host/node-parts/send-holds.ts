/** A backup holds the sends of a node's durable groups while it pins their logs. */

/** What to run at the end of a hold, by who waits. */
type Waiting = Map<object, () => void>;

/** The holds at one node. */
export class SendHolds {
  readonly #holds = new Set<Waiting>();

  /** Until the result is called, the node's durable groups transmit nothing and hear no confirmation. */
  begin(): () => void {
    const waiting: Waiting = new Map();
    this.#holds.add(waiting);
    return () => {
      if (this.#holds.delete(waiting)) for (const run of waiting.values()) run();
    };
  }

  /** Where a group waits for the end of a hold, if one concerns it. */
  on({ isDurable }: { readonly isDurable: boolean }): Waiting | undefined {
    return isDurable && this.#holds.size > 0 ? this.#holds.values().next().value : undefined;
  }
}
