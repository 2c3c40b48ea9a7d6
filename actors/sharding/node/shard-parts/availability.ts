/**
 * Whether calls to a shard fail at once. When the placement finds no replica of a shard, calls first wait for a grace
 * period, since a node with a replica may be about to report it.
 *
 * ```text
 * from                    event                                            to
 * available               the placement finds no replica                   suspected
 * suspected               the grace period is over                         unavailable
 * unavailable             the cause has changed, after the grace period    unavailable
 * suspected, unavailable  a host has joined                                the same, with a new grace period
 * suspected, unavailable  a replica is back, or an operator has given up   available
 * any                     this node stops, since its settings do not fit   refused
 * any                     this node stops for another reason               available
 * ```
 */

/** `lost`: no running node has the state. `closed`: a node has its log on disk, but its program does not open that. */
export type Absence = 'lost' | 'closed';

type AvailabilityPhase =
  | { readonly kind: 'available' }
  /** Calls wait. The grace period has begun at `since`, by the monotonic clock. */
  | { readonly kind: 'suspected'; readonly since: number }
  /** Calls fail. `cause` is what the log has last said. */
  | { readonly kind: 'unavailable'; readonly since: number; readonly cause: Absence }
  /** Calls fail for good. */
  | { readonly kind: 'refused' };

/** The availability of one group, as this node's callers meet it. */
export class Availability {
  #phase: AvailabilityPhase = { kind: 'available' };

  /** True if new calls fail at once. */
  get isRefusing(): boolean {
    return this.#phase.kind === 'unavailable' || this.#phase.kind === 'refused';
  }

  becomeAvailable(): void {
    this.#phase = { kind: 'available' };
  }

  /** Notes that the placement finds no replica. Returns the start of the grace period. */
  suspect(now: number): number {
    if ('since' in this.#phase) return this.#phase.since;
    this.#phase = { kind: 'suspected', since: now };
    return now;
  }

  /** Lets the grace period begin again. Calls that already fail go on failing. */
  restartGrace(now: number): void {
    if ('since' in this.#phase) this.#phase = { ...this.#phase, since: now };
  }

  /** Call it when the grace period is over. False if calls already fail for this cause. */
  becomeUnavailable(cause: Absence): boolean {
    const phase = this.#phase;
    if (!('since' in phase) || (phase.kind === 'unavailable' && phase.cause === cause)) return false;
    this.#phase = { kind: 'unavailable', since: phase.since, cause };
    return true;
  }

  becomeRefused(): void {
    this.#phase = { kind: 'refused' };
  }
}
