/**
 * The room for lasting keys (see model/lasting.ts) in one process. Those of all types share a tenth of the disk, and never get
 * more than is still free there. Each replica here counts, whoever coordinates it, and so do the journals of failed calls.
 * A user gets no more of the room than is still free, so none can take it all.
 */
import type { Environment } from '../../groups/api/index.js';
import type { LayerPort } from '../../sharding/layer.js';
import { tooManyRemembered } from '../coordinator/quota.js';
import type { ObjectType } from '../model/definition.js';
import { lastingHolderOf, residentBytesOf } from '../replica/lasting-receipts.js';
import { heapPerByte } from '../replica/receipts.js';
import { isBlank } from '../replica/rows/blank.js';
import type { RowStore } from '../replica/rows/rows.js';
import { heapBytesForReceipts } from './receipt-budget.js';
import { recount, RoomCount } from './room-count.js';

const shareOfDisk = 1 / 10;

/** What lasting keys count, and the part of it that is in shards without a store, and so in the heap. */
interface Usage {
  bytes: number;
  inHeap: number;
}

/** The room as one type sees it. */
export class LastingBudget {
  readonly count = new RoomCount();
  #disk = { room: 0, until: -Infinity };
  readonly #inHeapMax = heapBytesForReceipts() / heapPerByte;

  /** `runtimes` has all types of the system, this one too. */
  constructor(
    private readonly runtime: {
      readonly env: Environment;
      readonly type: ObjectType;
      readonly port: LayerPort;
      readonly store: RowStore;
    },
    private readonly runtimes: ReadonlyMap<string, { readonly lastingBudget: LastingBudget }>,
  ) {}

  /** Why this user gets no further lasting key. Undefined if there is room. */
  whyFull(user: string): string | undefined {
    const { env, type } = this.runtime;
    if (this.count.hasCredit(env)) return undefined;
    const own = this.#usageFor(user);
    if (own.bytes >= type.lasting.bytesMax) return tooManyRemembered;
    const all = { ...own };
    for (const { lastingBudget } of this.runtimes.values()) {
      if (lastingBudget === this) continue;
      const { bytes, inHeap } = lastingBudget.#usageFor(user);
      all.bytes += bytes;
      all.inHeap += inHeap;
    }
    const onDisk = this.#roomOnDisk();
    if (all.bytes >= onDisk) {
      const remedy = 'try again later, lower rememberFor, or give it a larger disk';
      return `its process remembers too many idempotency keys for their share of its disk, ${onDisk} bytes; ${remedy}`;
    }
    if (all.inHeap >= this.#inHeapMax)
      return 'its process remembers too many idempotency keys for its heap; install classic-level, or lower rememberFor';
    const spare = Math.min(
      type.lasting.bytesMax / 2 - own.bytes,
      onDisk / 2 - all.bytes,
      this.#inHeapMax / 2 - all.inHeap,
    );
    this.count.noteSpare(env, spare);
    return undefined;
  }

  #roomOnDisk(): number {
    const { env, port } = this.runtime;
    if (env.elapsed() >= this.#disk.until) {
      const { size, free } = port.diskSpace();
      this.#disk = { room: Math.floor(Math.min(shareOfDisk * size, free)), until: env.elapsed() + recount.millis };
    }
    return this.#disk.room;
  }

  /** The usage of this type, in which that of one user counts twice. */
  #usageFor(user: string): Usage {
    const { type, port, store } = this.runtime;
    const usage = { bytes: this.count.draftedBytes, inHeap: 0 };
    const holder = lastingHolderOf(user);
    for (let shard = 0; type.isDurable && shard < type.shards; shard++) {
      const shared = port.sharedOf(shard);
      if (!shared || isBlank(shared)) continue;
      const rows = store.rowsOf(shared);
      const bytes = (rows.counters.lasting?.bytes ?? 0) + residentBytesOf(rows, holder);
      usage.bytes += bytes;
      if (!rows.expiry) usage.inHeap += bytes;
    }
    return usage;
  }
}
