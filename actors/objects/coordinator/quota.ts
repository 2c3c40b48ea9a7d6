/** Bounds what calls with idempotency keys leave behind beside their receipts: failed journals, and memos that nobody releases. */
import { getHeapStatistics } from 'node:v8';
import type { ObjectType } from '../model/definition.js';
import { tickMillis } from '../replica/records/shard.js';
import type { Rows } from '../replica/rows/rows.js';

/** A process also holds what two other coordinators have let in, and objects of other types. */
const shareOfHeap = 1 / 16;
/** Charges for a long time share about so many ends, since each count visits all of them. */
const endsMax = 48;

/** The account of one type in one process. */
export class Quota {
  /** The bytes, by the time of their end. */
  readonly #charges = new Map<number, { all: number; readonly byUser: Map<string, number> }>();
  #heapBytes: number | undefined;

  constructor(private readonly type: ObjectType) {}

  /** A user gets no more than is still free, so none can take it all. The heap does not bound stored rows. */
  isSpentFor(user: string, { states }: Rows): boolean {
    const { rememberBytesMax } = this.type.limits;
    if (this.#charges.size === 0) return false;
    this.#heapBytes ??= getHeapStatistics().heap_size_limit;
    return this.bytesFor(user) >= Math.min(rememberBytesMax, states ? Infinity : shareOfHeap * this.#heapBytes);
  }

  /** All bytes, among which those of one user count twice. */
  bytesFor(user: string): number {
    let bytes = 0;
    for (const [until, { all, byUser }] of this.#charges) {
      if (until < this.type.env.now()) this.#charges.delete(until);
      else bytes += all + (byUser.get(user) ?? 0);
    }
    return bytes;
  }

  /** Counts bytes for so many milliseconds. */
  charge(user: string, millis: number, bytes: number): void {
    const step = tickMillis * Math.ceil(millis / tickMillis / endsMax || 1);
    const until = step * Math.ceil((this.type.env.now() + millis + tickMillis) / step);
    const charge = this.#charges.get(until) ?? { all: 0, byUser: new Map<string, number>() };
    charge.all += bytes;
    charge.byUser.set(user, (charge.byUser.get(user) ?? 0) + bytes);
    this.#charges.set(until, charge);
  }
}

/** Why a call is refused. */
export const tooManyRemembered = 'its shard remembers too many calls; try again later, or raise rememberBytesMax';
