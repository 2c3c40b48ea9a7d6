/**
 * Says when a joiner lacks *little*. A *setback* is a slow round that has not halved the rest, or a join that was given up.
 * The first ones brake the group's commits, and later ones make the joiner less strict. Both have a limit.
 */

/** So many bytes are little, however long they take. */
const restBytes = 256 * 1024;
/** By setbacks: the least time of a round of commits, and the longest of a last round of fetching. In milliseconds. */
const stages = [
  { brake: 0, round: 250 },
  { brake: 10, round: 250 },
  { brake: 40, round: 250 },
  { brake: 160, round: 250 },
  { brake: 160, round: 1000 },
  { brake: 160, round: 4000 },
] as const;
/** A join may take twice as long as that round, and always so long. */
const joinMillisMin = 1000;
/** A joiner renews its brake as rows arrive. So one that hangs or dies slows nobody for long. */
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

  /** True if no stage has helped. */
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

  /** True if a join that has come so far has more than little to fetch. */
  isOverdue(bytes: number, millis: number): boolean {
    return bytes >= restBytes && millis > Math.max(joinMillisMin, 2 * this.#stage.round);
  }

  setBack(): void {
    this.#setbacks += 1;
  }

  /** The brake to ask for now, or 0. One that has not helped ends. */
  takeBrake(now: number): number {
    if (this.isOutrun || now < this.#brakedAt + leaseMillis.renewal) return 0;
    this.#brakedAt = now;
    return this.#stage.brake;
  }
}
