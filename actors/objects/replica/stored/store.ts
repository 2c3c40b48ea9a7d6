/** The rows of shards in either form, and the way from that in memory to the stored one. */
import type { Codec } from '../../../groups/api/index.js';
import type { Packed } from '../../../storage/codec/packed.js';
import type { TabletData, TabletRows } from '../../../storage/store/tablet-types.js';
import { emptyShared, type Shared } from '../records/shard.js';
import { referToOldLetters } from '../rows/back-references.js';
import { isBlank } from '../rows/blank.js';
import { copyRows } from '../rows/copying.js';
import { MemoryRows, MemoryStore } from '../rows/memory.js';
import type { Rows, RowStore } from '../rows/rows.js';
import { emptyStored, isStored, type StoredShared } from './data.js';
import { StoredRows } from './stored-rows.js';

/** It needs no running system. */
export class TabletStore implements RowStore {
  readonly #memory = new MemoryStore();
  /** A replica's data is replaced or dropped without notice. */
  readonly #opened = new WeakMap<object, StoredRows>();
  /** A new durable shard does not begin with this, but one in an old log does. */
  readonly empty: RowStore['empty'] = emptyShared;
  /** Only shards that are not durable need it, and those stay in memory. */
  readonly snapshot: RowStore['snapshot'] = this.#memory.snapshot;

  constructor(
    private readonly codec: Codec,
    private readonly tablets: { open(data: TabletData): TabletRows },
  ) {}

  rowsOf(shared: object): Rows {
    return isStored(shared) ? this.#open(shared) : this.#memory.rowsOf(shared);
  }

  *convert(shared: object, states: ReadonlyMap<string, Packed | undefined>): Generator<void, StoredShared> {
    const stored = emptyStored();
    if (states.size === 0 && isBlank(shared)) return stored;
    const rows = this.#open(stored);
    const before = new MemoryRows(shared as Shared);
    yield* copyRows(before, rows);
    yield* referToOldLetters(before, rows);
    for (const [key, state] of states) yield rows.states.put(key, state as Packed);
    rows.states.count(states.size);
    return stored;
  }

  #open(shared: StoredShared): StoredRows {
    const known = this.#opened.get(shared);
    if (known) return known;
    const rows = new StoredRows(shared, this.tablets.open(shared.$tablet), this.codec);
    this.#opened.set(shared, rows);
    return rows;
  }
}
