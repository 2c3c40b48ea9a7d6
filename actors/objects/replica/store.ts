/** Lets a shard wait for rows that are not in memory: before it applies a message, and when somebody reads a state. */
import type { Codec } from '../../groups/api/index.js';
import type { Packed } from '../../storage/codec/packed.js';
import type { KeyedContext } from '../../sharding/index.js';
import type { LayerStore } from '../../sharding/layer.js';
import { commit, receive } from './apply.js';
import { type Commit, decodeEffect } from './codec.js';
import { isLastingHolder } from './lasting-receipts.js';
import type { Effect } from './records/shard.js';
import type { Later, Rows, RowStore, States } from './rows/rows.js';
import { isStored } from './stored/data.js';

/** These effects read no stored row, and change none that another reads. Most commits have no others. */
const blindKinds = new Set<unknown>([
  'state',
  'count',
  'listing',
  'catalog',
  'claim',
  'answer',
  'forget',
  'emit',
  'send',
  'lock',
  'unlock',
  'decide',
  'forget-decision',
] satisfies Effect['kind'][]);

/** Undefined for rows that never wait. Asking opens no rows. */
export function layerStoreOf(
  codec: Codec,
  store: Pick<RowStore, 'rowsOf'>,
  shared: object,
): LayerStore<Packed> | undefined {
  return isStored(shared) ? new RowsAsStore(codec, store, shared) : undefined;
}

class RowsAsStore implements LayerStore<Packed> {
  constructor(
    private readonly codec: Codec,
    private readonly store: Pick<RowStore, 'rowsOf'>,
    private readonly shared: object,
  ) {}

  get rows(): Rows {
    return this.store.rowsOf(this.shared);
  }

  get states(): States {
    return this.rows.states as States;
  }

  /** The dry run is the replica's own function, so no list of what a message needs can fall behind that. */
  load<T>({ key, message, isCommit }: Parameters<LayerStore['load']>[0], apply: () => Later<T>): Later<T> {
    const { codec, rows } = this;
    if (!isCommit) return rows.load(() => receive(codec, undefined, message, dryRunContext(key), rows), apply);
    // a look ahead may bring anything that a client has sent
    if (!Array.isArray(message) || message.every(readsNothing)) return apply();
    return rows.load(() => {
      const effects = (message as Commit).map(decodeEffect).filter(({ kind }) => !blindKinds.has(kind));
      commit(codec, undefined, effects, dryRunContext(key), rows);
    }, apply);
  }

  read<T>(read: () => T): Later<T> {
    return this.rows.load(read, read);
  }

  stateOf(key: string): Later<Packed | undefined> {
    return this.read(() => this.states.get(key));
  }

  keys(from: string, most: number): Promise<string[]> {
    return this.states.keys(from, most);
  }

  count(): number {
    return this.states.size;
  }
}

function readsNothing(form: unknown): boolean {
  if (!Array.isArray(form)) return blindKinds.has((form as Partial<Effect> | null)?.kind);
  // a lasting receipt may need its user's account
  if (form[0] === 'new-receipt') return !isLastingHolder(form[1]);
  return blindKinds.has(form[0]) || form[0] === 'paged-receipt';
}

/** A context without effects. As real ones do, its stamps come after those of all rows. */
function dryRunContext(key: string): KeyedContext {
  let lastStamp = 2 ** 52;
  const ctx: Partial<KeyedContext> = { key, source: '', time: 0, stamp: () => ++lastStamp, reply() {}, remove() {} };
  return ctx as KeyedContext;
}
