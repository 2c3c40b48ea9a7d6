/**
 * Load shedding for the queue of one key, or of one lock (rule B12).
 *
 * A queue that only grows comes to serve nothing but calls whose callers are about to give up. So it refuses a call that
 * has too little time left. A burst that can be worked off never gets that far. Once one call has, the queue is
 * *overloaded*, and keeps only a short backlog, so that the others get an early answer. That is the idea of CoDel:
 * https://queue.acm.org/detail.cfm?id=2209336
 */

/** A caller waits for so many milliseconds, until that time of `Environment.elapsed`. */
export interface Deadline {
  readonly until: number;
  readonly millis: number;
}

/** What waits in a queue. Without a deadline it is never refused. */
export interface Sheddable {
  readonly deadline?: Deadline | undefined;
}

/** As shares of a caller's time. */
const share = {
  /** For the commit, and for the way there and back. */
  reply: 1 / 60,
  /** The most for the call itself. A quick one may follow a slow one. */
  service: 1 / 15,
  /** The backlog of an overloaded queue. */
  backlog: 1 / 10,
  /** A queue is overloaded for so long after its last refusal. */
  memory: 1 / 2,
};
/** An overloaded queue keeps so many behind its head, however slow they are. */
const behindLeast = 2;
/** Some of the first in a queue may have no deadline. It looks at so many. */
const headLength = 4;

/** The shedding of one queue. */
export class Shedder {
  /** The milliseconds for one call: those of the last, and a moving mean. */
  #lastMillis = 0;
  #meanMillis = 0;
  #servingSince: number | undefined;
  #overloadedUntil = -Infinity;

  /** `onOverload` is called when the queue becomes overloaded. */
  constructor(private readonly onOverload: () => void) {}

  /** Call it when the queue begins to serve the next. `isTypical` is false for one that says nothing of the others. */
  noteBegin(now: number, isTypical: boolean): void {
    this.#servingSince = isTypical ? now : undefined;
  }

  /** Call it when that one is done. */
  noteEnd(now: number): void {
    if (this.#servingSince === undefined) return;
    this.#lastMillis = now - this.#servingSince;
    this.#meanMillis = this.#meanMillis === 0 ? this.#lastMillis : (7 * this.#meanMillis + this.#lastMillis) / 8;
    this.#servingSince = undefined;
  }

  /** Takes the next one that has to be refused out of the queue, if there is any. */
  takeRefused<Waiter extends Sheddable>(queue: Waiter[], now: number): Waiter | undefined {
    for (let place = 0; place < Math.min(headLength, queue.length); place++) {
      const deadline = queue[place]?.deadline;
      if (!deadline) continue;
      return this.#refuses(deadline, queue, now) ? queue.splice(place, 1)[0] : undefined;
    }
    return undefined;
  }

  #refuses({ until, millis }: Deadline, queue: readonly Sheddable[], now: number): boolean {
    const behind = queue.length - 1;
    const wasOverloaded = now < this.#overloadedUntil;
    const isLate = until - now < share.reply * millis + Math.min(this.#lastMillis, share.service * millis);
    const isSurplus = wasOverloaded && behind > behindLeast && behind * this.#meanMillis > share.backlog * millis;
    if (!isLate && !isSurplus) return false;
    // a caller who is far less patient than those behind it shows no overload
    if (isSurplus || (behind > 0 && 2 * millis >= (queue.at(-1)?.deadline?.millis ?? 0))) {
      this.#overloadedUntil = now + share.memory * millis;
      if (!wasOverloaded) this.onOverload();
    }
    return true;
  }
}

/** For how many milliseconds a caller has waited. */
export function waitedFor({ until, millis }: Deadline, now: number): number {
  return Math.round(now - until + millis);
}
