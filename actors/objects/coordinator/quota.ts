/** Bounds what calls with idempotency keys leave behind beside their receipts: failed journals, and memos that nobody releases. */
import { getHeapStatistics } from 'node:v8';
import type { ObjectType } from '../model/definition.js';
import { tickMillis, ticksFor } from '../replica/records/shard.js';
import type { Rows } from '../replica/rows/rows.js';

/** A process also holds what two other coordinators have let in, and objects of other types. */
const shareOfHeap = 1 / 16;

/** The account of one type in one process. */
export class Quota {
  /** The bytes, by the time of their end. */
  readonly #charges = new Map<number, { all: number; readonly byUser: Map<string, number> }>();
  #heapBytes: number | undefined;

  constructor(private readonly type: ObjectType) {}

  /** A user gets no more than is still free, so none can take it all. The heap does not bound stored rows. */
  isSpentFor(user: string, { states }: Rows): boolean {
    const { env, limits } = this.type;
    if (this.#charges.size === 0) return false;
    let bytes = 0;
    for (const [until, { all, byUser }] of this.#charges) {
      if (until < env.now()) this.#charges.delete(until);
      else bytes += all + (byUser.get(user) ?? 0);
    }
    this.#heapBytes ??= getHeapStatistics().heap_size_limit;
    return bytes >= Math.min(limits.rememberBytesMax, states ? Infinity : shareOfHeap * this.#heapBytes);
  }

  /** Counts bytes for so many milliseconds. */
  charge(user: string, millis: number, bytes: number): void {
    const until = tickMillis * ticksFor(this.type.env.now() + millis);
    const charge = this.#charges.get(until) ?? { all: 0, byUser: new Map<string, number>() };
    charge.all += bytes;
    charge.byUser.set(user, (charge.byUser.get(user) ?? 0) + bytes);
    this.#charges.set(until, charge);
  }
}

/** Why a call is refused. */
export const tooManyRemembered = 'its shard remembers too many calls; try again later, or raise rememberBytesMax';
