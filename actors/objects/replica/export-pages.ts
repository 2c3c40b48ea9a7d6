/** Reads the committed objects of one shard in pages, from a replica or a backup. It keeps nothing between two pages. */
import type { Codec } from '../../groups/api/index.js';
import { checkCount } from '../../groups/errors/checks.js';
import type { ObjectPage, ObjectRecord, PageQuery, RowRecord, TimerRecord } from '../../groups/admin/object-records.js';
import { bytesOf, type Packed, sizeOf } from '../../storage/codec/packed.js';
import { decodeKeys } from '../model/row-keys.js';
import { dueAt, sendsOf, timersOf } from './paused-letters.js';
import { type Letter, type Slot, weightOf } from './records/shard.js';
import { ObjectItems } from './rows/object-items.js';
import type { Rows } from './rows/rows.js';

const pageMax = { objects: 1000, bytes: 1024 * 1024 };
/** So many objects are fetched together, once the earlier ones have proved small. */
const togetherMax = 64;
/** What a row counts beside its key and its value. */
const rowBytes = 32;

/** One shard. It has `states` unless its rows do. */
export interface ShardData {
  readonly codec: Codec;
  readonly rows: Rows;
  readonly states: ReadonlyMap<string, Packed | undefined>;
}

interface ExportedKey {
  readonly record: ObjectPage['objects'][number];
  /** The first row that the record lacks. */
  readonly fromRow: string | undefined;
}

/** Throws `InvalidOption`. */
export async function objectPage(shard: ShardData, query: PageQuery): Promise<ObjectPage> {
  const { from = '', limit = pageMax.objects } = query;
  checkCount('limit', limit);
  const isWithin = query.fromRow !== undefined;
  const most = isWithin ? 1 : Math.min(limit, pageMax.objects);
  const keys = isWithin ? [from] : await keysFor(shard, query, most);
  const objects: ExportedKey['record'][] = [];
  const page = { objects, failed: shard.rows.failed.size };
  for (let at = 0, bytes = 0; at < keys.length;) {
    const fitting = Math.floor((at * (pageMax.bytes - bytes)) / (bytes + 1));
    const some = keys.slice(at, at + 1 + Math.min(at, fitting, togetherMax));
    at += some.length;
    for (const { record, fromRow } of await Promise.all(some.map((key) => fetchObject(shard, key, query)))) {
      if (isWithin || record.state || record.timers.length + record.sends.length > 0) objects.push(record);
      if (fromRow !== undefined) return { ...page, next: { from: record.key, fromRow } };
      bytes += weightOf(record);
      if (bytes >= pageMax.bytes) return { ...page, next: { from: `${record.key}\0` } };
    }
  }
  return { ...page, next: keys.length < most ? null : { from: `${keys.at(-1) as string}\0` } };
}

/** The boxes come first: a letter that runs meanwhile leaves a state. */
async function keysFor({ rows, states }: ShardData, query: PageQuery, most: number): Promise<string[]> {
  const { from = '', prefix = '', only } = query;
  const first = from < prefix ? prefix : from;
  const readOwners = (): string[] =>
    [rows.inboxes, rows.timers].flatMap((box) => lowest(box.ownersFrom?.(first, most) ?? box.owners(), first, most));
  const owners = only ? [] : await rows.load(readOwners, readOwners);
  const stored = rows.states ? await rows.states.keys(first, most) : lowest(states.keys(), first, most);
  return lowest(new Set([...owners, ...stored]), first, most).filter((key) => key.startsWith(prefix));
}

/** The first keys from one on, without sorting all. */
function lowest(keys: Iterable<string>, first: string, most: number): string[] {
  const found: string[] = [];
  let bound: string | undefined;
  for (const key of keys) {
    if (key < first || (bound !== undefined && key > bound)) continue;
    if (found.push(key) === 2 * most) [bound] = found.sort().splice(most);
  }
  return found.sort().slice(0, most);
}

async function fetchObject(shard: ShardData, key: string, query: PageQuery): Promise<ExportedKey> {
  const read = (): ExportedKey => readObject(shard, key, query);
  return shard.rows.load(read, read);
}

function readObject({ codec, rows, states }: ShardData, key: string, query: PageQuery): ExportedKey {
  const isFirst = query.fromRow === undefined;
  const stored = isFirst ? (rows.states ?? states).get(key) : undefined;
  const state = stored === undefined ? undefined : bytesOf(codec, stored);
  if (query.only)
    return {
      record: { key, state, rows: [], timers: [], sends: [], revision: '', hasMore: false },
      fromRow: undefined,
    };
  const work = isFirst ? workOf(codec, rows, key) : { timers: [], sends: [] };
  const items = new ObjectItems(rows, key);
  const [found, fromRow] = rowsFrom(codec, items, query.fromRow);
  const hasMore = fromRow !== undefined;
  return { record: { key, state, rows: found, ...work, revision: items.revision, hasMore }, fromRow };
}

function workOf(codec: Codec, rows: Rows, key: string): Pick<ObjectRecord, 'timers' | 'sends' | 'unfinished'> {
  const timers = timersOf(rows, key);
  const sends = [...sendsOf(rows, key)];
  const callOf = ([, { call }]: readonly [Slot, Letter]): Uint8Array => bytesOf(codec, call);
  // in an old log, a run that has failed after its inner calls has left no journal
  const unfinished = [...timers, ...sends].filter(([, { journal, failures }]) => journal !== undefined || failures > 0);
  return {
    timers: timers.map(([slot, timer]) => timerOf(codec, slot, timer)),
    sends: sends.map(callOf),
    ...(unfinished.length > 0 && { unfinished: unfinished.map(callOf) }),
  };
}

function timerOf(codec: Codec, slot: Slot, timer: Letter): TimerRecord {
  const name = typeof slot === 'string' ? slot : undefined;
  return { name, at: dueAt(timer), every: timer.repeat?.[0], call: bytesOf(codec, timer.call) };
}

function rowsFrom(codec: Codec, items: ObjectItems, from = ''): [rows: RowRecord[], next?: string] {
  const found: RowRecord[] = [];
  let bytes = 0;
  for (const [stored, value] of items.range({ from, to: '\uffff' })) {
    if (bytes >= pageMax.bytes) return [found, stored];
    const [collection, key] = decodeKeys(stored);
    found.push([collection as string, key, bytesOf(codec, value)]);
    bytes += rowBytes + stored.length + sizeOf(value);
  }
  return [found];
}
