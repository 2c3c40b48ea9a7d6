/**
 * A process's listeners of one key. Those that are *live* share the process's subscription. Any other *waits* with its
 * cursor: a new one, and all after a break in the subscription. One `recall` at a time fetches what the waiting ones
 * have missed. Its answer comes in line with the live events, so they become live exactly where it ends.
 */
import type { Codec } from '../../groups/api/index.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import { must } from '../model/assert.js';
import type { Listener, Listening } from '../model/event-types.js';
import type { Emitted } from '../model/types.js';
import type { Cursors } from './event-cursors.js';
import { ListenerPosition } from './listener-position.js';

/** An unbroken stretch of the subscription. */
export interface CountRange {
  readonly cursors: Cursors;
  /** The count up to which this process has had the key's events. */
  reached(): number;
  /** Asks the coordinator for the events that listeners with counts in this range have missed. */
  recall(lowest: number, highest: number): void;
}

/** A recall under way: the counts of those who await it, and the events so far. */
interface Recalling {
  readonly seats: Map<ListenerPosition, number>;
  readonly past: { readonly count: number; readonly event: Packed; item?: Emitted<unknown> }[];
}

const gap = Object.freeze({ kind: 'gap' });

/** The listeners of one key. */
export class Listeners {
  readonly #live = new Set<ListenerPosition>();
  readonly #waiting = new Set<ListenerPosition>();
  #recalling: Recalling | undefined;
  #stretch: CountRange | undefined;
  /** The key has had no event between this count and the one that is reached. */
  #quietSince = 0;
  /** True while only some live listeners have had an event. */
  #isTelling = false;

  constructor(
    private readonly codec: Codec,
    private readonly onLeave: () => void,
  ) {}

  /** True if nobody listens, and no answer is due. */
  get isIdle(): boolean {
    return this.#live.size + this.#waiting.size === 0 && !this.#recalling;
  }

  add(listener: Listener<unknown>): Listening {
    const seat: ListenerPosition = new ListenerPosition(listener, () => this.#remove(seat));
    const cursorOf = (): string | undefined => this.#cursorOf(seat);
    this.#waiting.add(seat);
    queueMicrotask(() => this.#place([seat]));
    return {
      get cursor() {
        return seat.hasStarted ? cursorOf() : undefined;
      },
      stop: () => seat.stop(),
    };
  }

  /** The subscription is live from here on. */
  resume(stretch: CountRange): void {
    this.#stretch = stretch;
    this.#quietSince = stretch.reached();
    this.#place([...this.#waiting]);
  }

  /** The subscription may miss events from here on. */
  suspend(): void {
    for (const seat of this.#live) {
      seat.cursor = this.#cursorOf(seat);
      this.#waiting.add(seat);
    }
    this.#live.clear();
    this.#stretch = undefined;
  }

  /** As {@link suspend}, and no answer will come. */
  disconnect(): void {
    this.suspend();
    this.#recalling = undefined;
  }

  takeEvent(count: number, event: Packed): void {
    this.#quietSince = count;
    if (!this.#stretch || this.#live.size === 0) return;
    const item = this.#itemOf(event);
    const cursor = this.#stretch.cursors.at(count);
    this.#isTelling = true;
    for (const seat of this.#live) seat.next(item, cursor);
    this.#isTelling = false;
  }

  takePast(count: number, event: Packed): void {
    this.#recalling?.past.push({ count, event });
  }

  /** Ends the recall. Its events are all that the key has had above `floor`. */
  takeRecalled(floor: number): void {
    const { seats, past } = must(this.#recalling, 'an answer follows its recall');
    const stretch = this.#stretch;
    this.#recalling = undefined;
    if (!stretch) return;
    for (const [seat, from] of seats) {
      const isKnown = from >= floor && from <= stretch.reached();
      const first = past.findLastIndex(({ count }) => count <= from) + 1;
      this.#admit(seat, stretch, isKnown ? past.slice(first) : undefined);
    }
    this.#place([...this.#waiting]);
  }

  end(error: Error | undefined): void {
    for (const seat of [...this.#live, ...this.#waiting]) seat.end(error);
  }

  /** Admits those of these waiting listeners for which this process knows enough, and asks for the others. */
  #place(seats: readonly ListenerPosition[]): void {
    const stretch = this.#stretch;
    if (!stretch) return;
    const reached = stretch.reached();
    const unknown = new Map<ListenerPosition, number>();
    for (const seat of seats) {
      if (!this.#waiting.has(seat)) continue;
      const from = seat.cursor === undefined ? reached : stretch.cursors.countIn(seat.cursor);
      if (from !== undefined && from >= this.#quietSince && from <= reached) this.#admit(seat, stretch, []);
      else if (from !== undefined) unknown.set(seat, from);
      else this.#admit(seat, stretch, undefined);
    }
    if (unknown.size > 0 && !this.#recalling && !this.isIdle && this.#stretch) this.#recall(unknown, stretch);
  }

  #recall(seats: Recalling['seats'], stretch: CountRange): void {
    let lowest = Infinity;
    let highest = 0;
    for (const count of seats.values()) {
      lowest = Math.min(lowest, count);
      highest = Math.max(highest, count);
    }
    this.#recalling = { seats, past: [] };
    stretch.recall(lowest, highest);
  }

  /** Makes a listener live, after the events that it has missed. If those are not known, it gets a gap. */
  #admit(seat: ListenerPosition, stretch: CountRange, missed: Recalling['past'] | undefined): void {
    const present = stretch.cursors.at(stretch.reached());
    seat.start(present);
    if (!missed) seat.next(gap, present);
    for (const each of missed ?? []) {
      each.item ??= this.#itemOf(each.event);
      seat.next(each.item, stretch.cursors.at(each.count));
    }
    this.#recalling?.seats.delete(seat);
    if (this.#waiting.delete(seat)) this.#live.add(seat);
  }

  #remove(seat: ListenerPosition): void {
    seat.cursor = this.#cursorOf(seat);
    this.#live.delete(seat);
    this.#waiting.delete(seat);
    this.#recalling?.seats.delete(seat);
    this.onLeave();
  }

  #cursorOf(seat: ListenerPosition): string | undefined {
    const stretch = this.#stretch;
    return stretch && this.#live.has(seat) && !this.#isTelling ? stretch.cursors.at(stretch.reached()) : seat.cursor;
  }

  #itemOf(event: Packed): Emitted<unknown> {
    return { kind: 'event', event: unpack(this.codec, event) };
  }
}
