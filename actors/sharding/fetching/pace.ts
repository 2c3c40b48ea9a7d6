/**
 * Says when a joiner lacks *little*. A *setback* is a slow round that has not halved the rest, or a join that was given up.
 * The first ones brake the group's commits, and later ones make the joiner less strict. Both have a limit.
 */
import type { LocalShard } from '../node/sharding.js';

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

/** A holder's brake after a joiner has asked for one. The strongest counts. */
export function brakeOf(before: LocalShard['brake'], asked: number, now: number): LocalShard['brake'] {
  const isKnown = stages.some(({ brake }) => brake === asked);
  if (!isKnown || (now < before.until && asked < before.millis)) return before;
  return { millis: asked, until: now + leaseMillis.whole };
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
