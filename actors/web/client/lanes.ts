/**
 * Keeps the calls of one object in their order while the network is bad. A *delay* begins when a try fails, or when a new call
 * finds an earlier one overdue. From then on, each try waits until all earlier calls have ended.
 */

/** After the calls of a delay, so many later ones go one at a time in any case. */
const graceCalls = 16;
/** During a delay, a call is overdue only after so many milliseconds. Otherwise mere jitter would renew the delay for ever. */
const stallMillis = 1000;

/** One open call. */
export interface Ticket {
  /** Resolves when its next try may leave. Undefined if it may now. That try is overdue after so many milliseconds. */
  turn(overdueMillis: number): Promise<void> | undefined;
  /** Call it as soon as a try has failed. */
  fail(): void;
  /** By `Date.now`: when a call of its object has last succeeded. */
  movedAt(): number;
  close(hasSucceeded: boolean): void;
}

interface Entry {
  overdueMillis: number;
  /** By `performance.now`. */
  sentAt: number;
  /** True if it has failed or was overdue. */
  isLate: boolean;
  /** Set while it waits. */
  release?: (() => void) | undefined;
}

/** The open calls of one object. */
class Lane {
  /** The oldest first. */
  readonly entries: Entry[] = [];
  movedAt = 0;
  /** Set during a delay: how many calls were open when the last late one ended, and how many have ended since. */
  #delay: { backlog: number; ended: number } | undefined;

  noteLate(entry: Entry): void {
    entry.isLate = true;
    this.#delay = { backlog: Infinity, ended: 0 };
  }

  turnOf(entry: Entry): Promise<void> | undefined {
    const [oldest = entry] = this.entries;
    entry.sentAt = performance.now();
    const patience = Math.max(oldest.overdueMillis, this.#delay ? stallMillis : 0);
    if (entry.sentAt - oldest.sentAt > patience) this.noteLate(oldest);
    if (!this.#delay || entry === oldest) return undefined;
    return new Promise((resolve) => {
      entry.release = resolve;
    });
  }

  remove(entry: Entry): void {
    const { entries } = this;
    entries.splice(entries.indexOf(entry), 1);
    if (!this.#delay) return;
    const { backlog, ended } = this.#delay;
    this.#delay = entry.isLate ? { backlog: entries.length, ended: 0 } : { backlog, ended: ended + 1 };
    if (!entries[0]?.release) return;
    if (this.#isOverrun) this.#delay = undefined;
    for (const each of this.#delay ? entries.slice(0, 1) : entries) {
      each.release?.();
      each.release = undefined;
      each.sentAt = performance.now();
    }
  }

  /** A page that calls at least once for each answer would never catch up, and its calls overlap on a good network too. */
  get #isOverrun(): boolean {
    const { backlog = Infinity, ended = 0 } = this.#delay ?? {};
    const { entries } = this;
    return ended >= backlog + graceCalls && entries.length >= backlog && !entries.some(({ isLate }) => isLate);
  }
}

/** The lanes of one client. */
export class Lanes {
  readonly #lanes = new Map<string, Lane>();

  /** Opens a call of the object with this name. */
  enter(name: string): Ticket {
    const lane = this.#lanes.get(name) ?? new Lane();
    const entry: Entry = { overdueMillis: Infinity, sentAt: 0, isLate: false };
    this.#lanes.set(name, lane);
    lane.entries.push(entry);
    return {
      turn: (overdueMillis) => lane.turnOf(Object.assign(entry, { overdueMillis })),
      fail: () => lane.noteLate(entry),
      movedAt: () => lane.movedAt,
      close: (hasSucceeded) => {
        if (hasSucceeded) lane.movedAt = Date.now();
        lane.remove(entry);
        if (lane.entries.length === 0) this.#lanes.delete(name);
      },
    };
  }
}
