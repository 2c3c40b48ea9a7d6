/**
 * The room for receipts in one process, but for lasting ones: see lasting-budget.ts.
 * The shards of a type share `rememberBytesMax`, and all types share a part of the
 * heap for those that are not stored. Each replica here counts, whoever coordinates it.
 * A user gets no more than is still free, so none can take it all.
 */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { Environment } from '../../groups/api/index.js';
import type { LayerPort } from '../../sharding/layer.js';
import { tooManyRemembered } from '../coordinator/quota.js';
import type { ObjectType } from '../model/definition.js';
import { heapBytesOf, heapPerByte } from '../replica/receipts.js';
import { isBlank } from '../replica/rows/blank.js';
import type { Rows, RowStore } from '../replica/rows/rows.js';
import { RoomCount } from './room-count.js';

/** The rest is for states, for snapshots, and for what other coordinators let in. */
const shareOfHeap = 1 / 4;
/** Node.js counts so much for young objects into the heap's limit. Receipts cannot stay there. */
const youngBytes = 96 * 1024 * 1024;

function heapLimit(): number {
  // Bun's heap has no limit of its own
  if (process.versions['bun']) return Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2;
  const limit = getHeapStatistics().heap_size_limit;
  return Math.max(limit / 4, limit - youngBytes);
}

/** The most that the receipts of all types may take of the heap. */
export function heapBytesForReceipts(): number {
  return shareOfHeap * heapLimit();
}

/** What receipts count, and the most that they take of the heap. */
interface Usage {
  bytes: number;
  heap: number;
}

/** The room as one type sees it. */
export class ReceiptBudget {
  readonly count = new RoomCount();
  readonly #heapBytesMax = heapBytesForReceipts();

  /** `runtimes` has all types of the system, this one too. */
  constructor(
    private readonly runtime: {
      readonly env: Environment;
      readonly type: ObjectType;
      readonly port: LayerPort;
      readonly store: RowStore;
    },
    private readonly runtimes: ReadonlyMap<string, { readonly receiptBudget: ReceiptBudget }>,
  ) {}

  /** What the receipts of this type may count if it is the only one. */
  bytesMaxFor({ expiry }: Rows): number {
    return Math.min(this.runtime.type.limits.rememberBytesMax, expiry ? Infinity : this.#heapBytesMax / heapPerByte);
  }

  /** Why this user gets no further receipt. Undefined if there is room. */
  whyFull(user: string): string | undefined {
    const { env, type } = this.runtime;
    if (this.count.hasCredit(env)) return undefined;
    const { bytes } = this.usageFor(user);
    if (bytes >= type.limits.rememberBytesMax) return tooManyRemembered;
    let heap = 0;
    for (const { receiptBudget } of this.runtimes.values()) heap += receiptBudget.usageFor(user).heap;
    if (heap >= this.#heapBytesMax) {
      const remedy = 'try again later, lower rememberFor, or raise --max-old-space-size, which bounds rememberBytesMax';
      return `its process remembers too many calls for its heap; ${remedy}`;
    }
    const spare = Math.min(type.limits.rememberBytesMax / 2 - bytes, (this.#heapBytesMax / 2 - heap) / heapPerByte);
    this.count.noteSpare(env, spare);
    return undefined;
  }

  /** The usage of this type, in which that of one user counts twice. */
  usageFor(user: string): Usage {
    const { type, port, store } = this.runtime;
    const usage = { bytes: this.count.draftedBytes, heap: heapPerByte * this.count.draftedBytes };
    for (let shard = 0; shard < type.shards; shard++) {
      const shared = port.sharedOf(shard);
      if (!shared || isBlank(shared)) continue;
      const rows = store.rowsOf(shared);
      const own = rows.accounts.get(user)?.bytes ?? 0;
      usage.bytes += rows.counters.receiptBytes + own;
      usage.heap += heapBytesOf(rows) + (rows.expiry ? 0 : heapPerByte * own);
    }
    return usage;
  }
}
