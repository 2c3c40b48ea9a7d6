/**
 * After a restart, all hosts may join a small shard at once, without waiting for the placement to assign it to them.
 *
 * ```text
 * from   event                                                          to
 * off    a holder reports that a small shard has resumed from its disk  early
 * early  the placement has assigned this node, or may never do so       off
 * ```
 */
export class EarlyJoin {
  #phase: 'off' | 'early' = 'off';

  /** True while the node acts as if the placement had assigned it. */
  get isOn(): boolean {
    return this.#phase === 'early';
  }

  begin(): void {
    this.#phase = 'early';
  }

  end(): void {
    this.#phase = 'off';
  }
}
