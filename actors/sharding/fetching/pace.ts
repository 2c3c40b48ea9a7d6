/**
 * Decides when a prefetch has converged, so that its node may join. A *setback* is a slow round that has not halved what
 * is left, or an aborted join. The first setbacks throttle the group's commits, and later ones let the join block the
 * group for longer. Both have a limit.
 */

/** A round with fewer bytes is the last, however long it takes. */
const restBytes = 256 * 1024;
/**
 * By the number of setbacks: the least duration of a round of commits, and the longest of a last round of fetching. In
 * milliseconds.
 */
const stages = [
  { brake: 0, round: 250 },
  { brake: 10, round: 250 },
  { brake: 40, round: 250 },
  { brake: 160, round: 250 },
  { brake: 160, round: 1000 },
  { brake: 160, round: 4000 },
] as const;
/** A join may take twice as long as the stage's last round, and at least so many milliseconds. */
const joinMillisMin = 1000;
/** The throttle is a lease that a joiner renews as rows arrive. So one that hangs or dies slows nobody for long. */
const leaseMillis = { renewal: 500, whole: 2000 };

/** A holder's throttle on one group's commits. Joiners ask for it, and it expires like a lease unless they renew it. */
export class CommitBrake {
  #millis = 0;
  #until = -Infinity;

  /** The least duration of a round of commits that begins now, in milliseconds. Undefined if no throttle is in force. */
  millisAt(now: number): number | undefined {
    return now < this.#until ? this.#millis : undefined;
  }

  /** Takes a joiner's request. The strongest counts, and one that matches no stage is ignored. */
  request(millis: number, now: number): void {
    const isKnown = stages.some(({ brake }) => brake === millis);
    if (!isKnown || (now < this.#until && millis < this.#millis)) return;
    this.#millis = millis;
    this.#until = now + leaseMillis.whole;
  }
}

/** The pace of one fetch. */
export class Pace {
  #setbacks = 0;
  /** The bytes of the last round. */
  #bytes = Infinity;
  #brakedAt = -Infinity;

  /** True if the group writes faster than this node fetches, at all stages. */
  get isOutrun(): boolean {
    return this.#setbacks >= stages.length;
  }

  get #stage(): (typeof stages)[number] {
    return stages[Math.min(this.#setbacks, stages.length - 1)]!;
  }

  /** Takes a round of a prefetch. True if little is left, and another round would not gain much. */
  endsWith(bytes: number, millis: number): boolean {
    const isHalved = bytes <= this.#bytes / 2;
    const isLast = bytes < restBytes || (!isHalved && millis <= this.#stage.round);
    this.#bytes = isLast ? Infinity : bytes;
    if (!isLast && !isHalved) this.setBack();
    return isLast;
  }

  /** True if a join that has fetched so much, for so long, should be aborted. */
  isOverdue(bytes: number, millis: number): boolean {
    return bytes >= restBytes && millis > Math.max(joinMillisMin, 2 * this.#stage.round);
  }

  setBack(): void {
    this.#setbacks += 1;
  }

  /** The throttle to ask for now, in milliseconds, or 0. It is not renewed once all stages have failed. */
  takeBrake(now: number): number {
    if (this.isOutrun || now < this.#brakedAt + leaseMillis.renewal) return 0;
    this.#brakedAt = now;
    return this.#stage.brake;
  }
}
