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
  /** Set once a method has ended without waiting for this call. From then on it is never refused. */
  isLifted?: boolean;
  /** True for a transaction that another queue has let through. To refuse it as surplus would waste its work there. */
  readonly isUnderWay?: boolean;
}

/** What waits in a queue. Without a deadline it is never refused. */
export interface Sheddable {
  readonly deadline?: Deadline | undefined;
  /** The address of the object whose ordinary method waits for it; '' if that is unknown. See rule Y7. */
  readonly awaitedBy?: string;
  /** False if it can be refused only in its turn, since that needs the disk. */
  readonly isRefusableNow?: () => boolean;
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
  /** The time of the most patient caller who has been refused in this overload. */
  #patience = 0;
  /** The last verdict, with the caller and the deadline of the run that has got it. */
  #last: { readonly caller: string | undefined; readonly until: number; readonly isSurplus: boolean } | undefined;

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
    const place = queue.slice(0, headLength).findIndex(({ deadline }) => inForce(deadline));
    const waiter = queue[place];
    if (!waiter || !this.refuses(waiter, queue.length - 1, now) || waiter.isRefusableNow?.() === false)
      return undefined;
    queue.splice(place, 1);
    return waiter;
  }

  /** Judges a call at the head of the queue, with so many behind it. */
  refuses({ deadline, awaitedBy: caller }: Sheddable, behind: number, now: number): boolean {
    if (!deadline || deadline.isLifted) return false;
    const { until, millis, isUnderWay = false } = deadline;
    const wasOverloaded = now < this.#overloadedUntil;
    if (!wasOverloaded) this.#patience = 0;
    const replyMillis = (isUnderWay ? 1 / 2 : 1) * share.reply * millis;
    const isLate = until - now < replyMillis + Math.min(this.#lastMillis, share.service * millis);
    const isLong = !isUnderWay && behind > behindLeast && behind * this.#meanMillis > share.backlog * millis;
    // a method needs all the calls that it has made together, so they get one verdict
    const isOfLastRun = caller === this.#last?.caller && until - (this.#last?.until ?? 0) < share.reply * millis;
    const sibling = caller && isOfLastRun ? this.#last : undefined;
    // a queue that is too long for an impatient caller may be a burst that the others can wait for
    const isSurplus = (sibling?.isSurplus ?? isLong) && millis <= 2 * this.#patience;
    this.#last = { caller, until: sibling?.until ?? until, isSurplus };
    if (!isLate && !isSurplus) return false;
    if (behind > 0) {
      this.#overloadedUntil = Math.max(this.#overloadedUntil, now + share.memory * millis);
      if (isLate) this.#patience = Math.max(this.#patience, millis);
      if (!wasOverloaded) this.onOverload();
    }
    return true;
  }
}

/** The deadline, unless it is lifted. */
export function inForce(deadline: Deadline | undefined): Deadline | undefined {
  return deadline?.isLifted ? undefined : deadline;
}

/** For how many milliseconds a caller has waited. */
export function waitedFor({ until, millis }: Deadline, now: number): number {
  return Math.round(now - until + millis);
}
