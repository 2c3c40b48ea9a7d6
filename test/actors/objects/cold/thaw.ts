/** Shows cold rows in the form that rows in memory have, for checks that look inside a replica. */
import { defaultCodec } from '../../../../actors/codec/codec.js';
import { noRefs } from '../../../../actors/codec/wire-format.js';
import { unpack } from '../../../../actors/common/packing.js';
import type { Shared } from '../../../../actors/objects/replica/records.js';
import { SortedPages } from '../../../../actors/objects/rows/sorted-pages.js';
import type { Cold } from './rows.js';
import type { Id } from './shelf.js';

const codec = defaultCodec(noRefs);

function isCold(shared: unknown): shared is Cold {
  return (shared as Partial<Cold> | undefined)?.lists !== undefined;
}

function rowsIn({ lists }: Cold, table: string, owner: Id = ''): Map<Id, object> {
  return new Map(Array.from(lists.get(`${table}/${owner}`) ?? [], ([id, data]) => [id, unpack(codec, data) as object]));
}

function boxesIn(cold: Cold, table: string): Map<string, unknown> {
  const keys = [...cold.lists.keys()].flatMap((list) =>
    list.startsWith(`${table}/`) ? list.slice(table.length + 1) : [],
  );
  return new Map(keys.map((key) => [key, rowsIn(cold, table, key)]));
}

function ownersIn(cold: Cold, table: string, owned: string, field = owned): Map<Id, object> {
  return new Map(Array.from(rowsIn(cold, table), ([id, row]) => [id, { ...row, [field]: rowsIn(cold, owned, id) }]));
}

/** A copy of cold rows as `Shared`. Any other `ctx.shared` stays as it is. */
export function thawed(cold: unknown): Shared | undefined {
  if (!isCold(cold)) return cold as Shared | undefined;
  const { used, counters } = cold;
  const clients = { records: ownersIn(cold, 'clients', 'held'), authors: rowsIn(cold, 'authors') };
  const byUser = ownersIn(cold, 'accounts', 'receipts', 'calls');
  const shared: { [Field in keyof Shared]: unknown } = {
    inboxes: boxesIn(cold, 'inboxes'),
    timers: boxesIn(cold, 'timers'),
    failed: rowsIn(cold, 'failed'),
    lastLetter: counters.lastLetter,
    sessions: ownersIn(cold, 'sessions', 'answers'),
    memos: rowsIn(cold, 'memos'),
    tick: counters.tick,
    events: { last: [...rowsIn(cold, 'events').values()], bytes: counters.eventBytes, count: counters.eventCount },
    ...(used.has('named') && { named: boxesIn(cold, 'named') }),
    ...(used.has('journals') && { journals: ownersIn(cold, 'journals', 'entries') }),
    ...(used.has('stragglers') && { stragglers: rowsIn(cold, 'stragglers') }),
    ...(used.has('accounts') && {
      receipts: { bytes: counters.receiptBytes, byUser, ...(used.has('clients') && { clients }) },
    }),
  };
  const items = new SortedPages<unknown>(shared as Shared);
  for (const [key, value] of rowsIn(cold, 'items')) items.put(String(key), value);
  return shared as Shared;
}

/** The same for a shard with its states. */
export function thawedShard(shard: unknown): unknown {
  const { shared } = (shard ?? {}) as { shared?: unknown };
  return isCold(shared) ? { ...(shard as object), shared: thawed(shared), actors: rowsIn(shared, 'states') } : shard;
}
