/**
 * The confirmed events that a coordinator remembers. It has those that the replicas keep, and some older ones of each
 * key. It also notes whose events it has dropped, so a busy key causes no gap for a quiet one.
 *
 * Invariant: it has every event of a key above `floorOf(key)`.
 */
import type { Packed } from '../../storage/codec/packed.js';
import { bytesOfEvent, eventBytesMax } from '../replica/events.js';
import type { KeptEvent } from '../replica/records/shard.js';
import { tagOf } from '../replica/rows/back-references.js';

/** An event, and the shard's count with it. */
export interface Numbered {
  readonly count: number;
  readonly key: string;
  readonly event: Packed;
}

/** Above the first size it is trimmed to at most the second. The distance keeps the work for each event constant. */
const bytesMax = 3 * eventBytesMax;
const trimmedBytesMax = 2 * eventBytesMax;
/** An older event stays only among so many last bytes of its key. */
const keyBytesMax = 32 * 1024;

/** The recent events of one shard. */
export class RecentEvents {
  #events: Numbered[] = [];
  #bytes = 0;
  #count: number;
  /** The last dropped event of some keys, and a bound on that of all others. */
  readonly #floors = new Map<string, number>();
  #floor: number;
  /** By the tag of a key: its last event that was erased before this term. */
  readonly #erased = new Map<string, number>();

  constructor({ last, count }: { readonly last: readonly KeptEvent[]; readonly count: number }) {
    this.#floor = count - last.length;
    this.#count = this.#floor;
    for (const [key, event] of last) {
      if (event === null) this.#erased.set(key, ++this.#count);
      else this.add(key, event);
    }
  }

  /** The number of all confirmed events. */
  get count(): number {
    return this.#count;
  }

  add(key: string, event: Packed): void {
    this.#count += 1;
    this.#events.push({ count: this.#count, key, event });
    this.#bytes += bytesOfEvent(key, event);
    if (this.#bytes > bytesMax) this.#trim();
  }

  /** The lowest count from which a key can resume. */
  floorOf(key: string): number {
    const floor = this.#floors.get(key) ?? this.#floor;
    return this.#erased.size > 0 ? Math.max(floor, this.#erased.get(tagOf(key)) ?? 0) : floor;
  }

  /** The events of a key above a count, in order. */
  after(key: string, count: number): Numbered[] {
    const first = this.#events.findLastIndex((each) => each.count <= count) + 1;
    return this.#events.slice(first).filter((each) => each.key === key);
  }

  #trim(): void {
    const kept: Numbered[] = [];
    const bytesByKey = new Map<string, number>();
    this.#bytes = 0;
    for (const each of this.#events.reverse()) {
      const { count, key, event } = each;
      if (count <= this.floorOf(key)) continue;
      const bytes = bytesOfEvent(key, event);
      const keyBytes = (bytesByKey.get(key) ?? 0) + bytes;
      bytesByKey.set(key, keyBytes);
      if (this.#bytes + bytes > (keyBytes > keyBytesMax ? eventBytesMax : trimmedBytesMax)) {
        this.#floors.set(key, count);
      } else {
        kept.push(each);
        this.#bytes += bytes;
      }
    }
    this.#events = kept.reverse();
    this.#trimFloors();
  }

  #trimFloors(): void {
    let bytes = 0;
    for (const [key, floor] of [...this.#floors].sort((a, b) => b[1] - a[1])) {
      bytes += bytesOfEvent(key, '');
      if (bytes <= eventBytesMax) continue;
      this.#floors.delete(key);
      this.#floor = Math.max(this.#floor, floor);
    }
  }
}
