/** The real stored rows over cold tablets, also for objects in memory and before the switch. */
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type { Environment } from '../../../../actors/index.js';
import type { ObjectProps } from '../../../../actors/objects/index.js';
import { type Rows, type RowStore, rowStore, type Table } from '../../../../actors/objects/replica/rows/rows.js';
import { emptyStored, type StoredShared } from '../../../../actors/objects/replica/stored/data.js';
import { StoredRows } from '../../../../actors/objects/replica/stored/stored-rows.js';
import { createRandom, pick } from '../../../../transport/simulation/random.js';
import { ColdTablet, type Manners } from './tablet.js';

/** In memory these tables are absent until their first row. */
const optional = ['journals', 'accounts', 'clients'] as const;

/** `ctx.shared` of a shard with cold rows. */
export interface Cold extends StoredShared {
  readonly unused: Set<(typeof optional)[number]>;
}

function rowsOver(cold: Cold, tablet: ColdTablet, { codec }: Environment): Rows {
  const rows = new StoredRows(cold, tablet, codec);
  for (const name of optional) {
    const table: Table<string, unknown> = rows[name];
    const put = table.put.bind(table);
    table.put = (id, row) => {
      if (!tablet.isDryRun) cold.unused.delete(name);
      put(id, row);
    };
  }
  const { timers, inboxes, named, failed, memos, journals, entries, receipts, clients } = rows;
  for (const table of [timers, inboxes, named, failed, memos, journals, entries, receipts, clients])
    freezeRowsOf(table);
  return rows;
}

/** To freeze a row of a front in place would change the replica's state. */
function frozenCopy(row: unknown): unknown {
  return row ? Object.freeze({ ...row }) : row;
}

/** A row is never changed, only replaced. */
function freezeRowsOf(table: {
  get(...ids: never[]): unknown;
  range(...ids: never[]): Iterable<readonly [unknown, unknown]>;
}): void {
  const get = table.get.bind(table);
  const range = table.range.bind(table);
  table.get = (...ids) => frozenCopy(get(...ids));
  table.range = function* (...ids) {
    for (const [id, row] of range(...ids)) yield [id, frozenCopy(row)];
  };
}

/** Props that give objects cold rows. A fetch takes one of these times, in milliseconds. Few rows fit into a front. */
export function coldProps(delays: readonly number[] = [0, 0, 0, 1, 3], manners: Partial<Manners> = {}): ObjectProps {
  const storeFor = (env: Environment): RowStore => {
    const random = createRandom(1);
    const wait = (): Promise<void> => {
      const millis = pick(random, delays);
      return new Promise((resolve) => (millis > 0 ? env.after(millis, resolve) : env.soon(resolve)));
    };
    // no `catch` of the library can hide this
    const complain = (error: Error): void => void Promise.reject(error);
    const opened = new WeakMap<object, Rows>();
    const open = (cold: Cold): Rows => {
      // the node's cache would later count these rows and flush them, but a cold tablet reads no volume
      hostOf(env.system).shards.tablets.open(cold.$tablet);
      return rowsOver(cold, new ColdTablet(cold.$tablet, { wait, complain, ...manners }), env);
    };
    return {
      empty: (): Cold => ({ ...emptyStored(300), unused: new Set(optional) }),
      rowsOf: (shared) => opened.getOrInsertComputed(shared, () => open(shared as Cold)),
    };
  };
  return { [rowStore]: storeFor } as ObjectProps;
}
