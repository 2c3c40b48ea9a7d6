/** An operator's actions on a map. They use an object that the program has opened, and so change no setting. */
import { domain, NotAMember, type OperatorAction, serveOperators } from '../../groups/api/index.js';
import { checkCount, checkKey, checkMillis } from '../../groups/errors/checks.js';
import { asContents } from '../../../lib/contents.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';
import { nextNumber } from '../base/numbers.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import { type Full, timeOf } from '../link/machine.js';
import type { EntryMessage } from '../map/entry.js';
import type { MapClient } from '../map/writer.js';
import type { InShards } from '../map/sharded/map.js';
import { caughtUp, pageBytes, patience, quoted, stateOf } from './reading.js';

type OperatedMap = MapClient<unknown>;
type OperatedEntry = readonly [key: string, value: Uint8Array, expiresAt: number | null];

/** The most keys or entries of one answer. */
const pageRows = 10_000;
/** A search lets the process do its other work after so many entries. */
const stride = 50_000;
/** So many exports may be under way at once. Each holds a list of all entries. One more ends the oldest. */
const exportsMax = 4;
/** An export ends if its operator has not asked for so long, in milliseconds. */
const exportMillis = 10 * 60_000;
/** What a message needs around one entry. */
const envelopeBytes = 1024;

/** Answers operators for as long as the map is open. */
export function serveMap(map: OperatedMap): void {
  const { env, link, title } = map;
  const end = serveOperators(env.system, link.group, {
    'map.describe': { run: () => describe(map) },
    'map.keys': { run: (args: Parameters<typeof keysOf>[1]) => keysOf(map, args) },
    'map.get': { run: ({ key }: { key: string }) => entryOf(map, key) },
    'map.export': { run: exporting(map) },
    ...mapWrites(map),
    'map.import': {
      changes: ({ rows }: { rows: readonly OperatedEntry[] }) =>
        `imports ${rows.length} entries into ${title}, from ${asContents(quoted(rows[0]?.[0]))} to ${asContents(quoted(rows.at(-1)?.[0]))}`,
      run: ({ rows }: { rows: readonly OperatedEntry[] }) => importRows(map, rows),
    },
  });
  // reads come from memory, and must not go on finding what was deleted
  const failed = (why: Error): void => {
    if (why instanceof NotAMember && why.why.startsWith('an operator has deleted')) link.machine = undefined;
  };
  const listener = { failed };
  link.listeners.add(listener);
  map.during(() => {
    link.listeners.delete(listener);
    end();
  });
}

/** The same for a sharded map. No process has all its entries, so it refuses the actions that need them. */
export function serveShardedMap(map: InShards<unknown>): void {
  const { env, link, title, name } = map;
  const refusal = (what: string) => () => {
    throw new Error(
      `${title} has shards, so the command line cannot ${what}: use keys(), get and setMany in a program`,
    );
  };
  const end = serveOperators(env.system, link.group, {
    ...mapWrites(map),
    'map.describe': {
      async run() {
        const entries = await map.count(patience);
        const entryBytesMax = env.messageBytesMax;
        return { isCurrent: true, name, entries, bytes: null, entryBytesMax, entriesMax: Infinity };
      },
    },
    'map.get': {
      async run({ key }: { key: string }) {
        const entry = await map.fetch(key, patience);
        if (!entry) return { isCurrent: true, entry: null };
        const { value, version, expiresAt = null } = entry;
        return { isCurrent: true, entry: { value: env.codec.encode(value), version, expiresAt } };
      },
    },
    'map.keys': { run: refusal('list its keys') },
    'map.export': { run: refusal('export it') },
    'map.import': { run: refusal('import into it') },
  });
  map.during(end);
}

/** The actions that change a map with or without shards. */
function mapWrites(map: OperatedMap): Record<string, OperatorAction> {
  const { env, title } = map;
  return {
    'map.set': {
      changes: ({ key }: { key: string }) => `sets the key ${asContents(quoted(key))} of ${title}`,
      run: ({ key, value, ttl }: { key: string; value: Uint8Array; ttl: number | null }) =>
        map.set(key, env.codec.decode(value), { ...patience, ttl: ttl ?? Infinity }).then(() => null),
    },
    'map.delete': {
      changes: ({ key }: { key: string }) => `deletes the key ${asContents(quoted(key))} of ${title}`,
      run: ({ key }: { key: string }) => map.delete(key, patience),
    },
    'map.clear': { changes: () => `clears ${title}`, run: () => map.clear(patience).then(() => null) },
  };
}

function encoded({ env: { codec } }: OperatedMap, data: Packed): Uint8Array {
  return typeof data === 'object' ? data : codec.encode(unpack(codec, data));
}

/** The expiry of an entry by this process's clock. */
function endOf({ link }: OperatedMap, expiresAt: number): number | null {
  return expiresAt === 0 ? null : expiresAt - link.clockOffset;
}

async function describe(map: OperatedMap) {
  const read = await caughtUp(map);
  const { entries, bytes, bounds } = stateOf(map);
  const entryBytesMax = map.env.messageBytesMax - envelopeBytes;
  const entriesMax = bounds.whenFull === 'refuse' ? bounds.maxEntries : Infinity;
  return { ...read, name: map.name, entries: entries.size, bytes, entryBytesMax, entriesMax };
}

async function entryOf(map: OperatedMap, key: string) {
  checkKey(key);
  const read = await caughtUp(map);
  const entry = stateOf(map).entries.get(key);
  if (!entry) return { ...read, entry: null };
  const { data, version, expiresAt } = entry;
  return { ...read, entry: { value: encoded(map, data), version, expiresAt: endOf(map, expiresAt) } };
}

/** One page of keys in sorted order. It keeps at most two pages in memory, so it never sorts a large map in one go. */
async function keysOf(
  map: OperatedMap,
  { prefix, after, limit }: { prefix: string; after: string | null; limit: number },
) {
  checkKey(prefix);
  checkKey(after ?? '');
  checkCount('limit', limit);
  const read = await caughtUp(map);
  const wanted = Math.min(limit, pageRows);
  const found: string[] = [];
  let [bound, seen]: [string | undefined, number] = [undefined, 0];
  for (const key of stateOf(map).entries.keys()) {
    if (++seen % stride === 0) await nextTurn(map.env);
    if ((after !== null && key <= after) || (bound !== undefined && key >= bound) || !key.startsWith(prefix)) continue;
    if (found.push(key) > 2 * wanted) bound = found.sort().splice(wanted)[0];
  }
  let bytes = 0;
  // a key that was deleted and set again meanwhile came twice
  const sorted = [...new Set(found.sort())];
  const keys = sorted.slice(0, wanted).filter((key) => (bytes += key.length) - key.length < pageBytes);
  return { ...read, keys, hasMore: bound !== undefined || keys.length < sorted.length };
}

/** Returns the action that gives the pages of exports. */
function exporting(map: OperatedMap) {
  const { env, title } = map;
  const underWay = new Map<string, { readonly rows: Iterator<unknown>; readonly cancel: () => void }>();

  const take = (cursor: string): Iterator<unknown> => {
    const found = underWay.get(cursor);
    if (!found) throw new Error(`the export of ${title} was interrupted at its node: begin it again`);
    underWay.delete(cursor);
    found.cancel();
    return found.rows;
  };

  return async ({ prefix, cursor }: { prefix: string; cursor: string | null }) => {
    checkKey(prefix);
    const read = cursor === null ? await caughtUp(map) : { isCurrent: map.status.isCurrent };
    const source = cursor === null ? stateOf(map).save().rows[Symbol.iterator]() : take(cursor);
    const rows: OperatedEntry[] = [];
    for (let [bytes, seen] = [0, 0]; bytes < pageBytes && rows.length < pageRows && seen < stride; seen++) {
      const next = source.next() as IteratorResult<EntryMessage | readonly [string, unknown], undefined>;
      // other kinds of rows follow the entries
      if (next.value?.length !== 4) return { ...read, rows, cursor: null };
      const [key, data, , expiresAt] = next.value;
      if (!key.startsWith(prefix)) continue;
      rows.push([key, encoded(map, data), endOf(map, expiresAt)]);
      bytes += key.length + sizeOf(data);
    }
    // a cursor is valid once and at one node, so a page that is lost cannot leave a gap
    const fresh = `${domain(env.system).self} ${nextNumber(env)}`;
    underWay.set(fresh, { rows: source, cancel: env.after(exportMillis, () => underWay.delete(fresh)) });
    for (const oldest of underWay.keys()) if (underWay.size > exportsMax) take(oldest);
    return { ...read, rows, cursor: fresh };
  };
}

async function importRows(map: OperatedMap, rows: readonly OperatedEntry[]) {
  const { codec } = map.env;
  const entries = rows.map(([key, value, expiresAt]) => {
    checkKey(key);
    if (expiresAt !== null) checkMillis('expiresAt', expiresAt, 0);
    return { key, data: pack(codec, codec.decode(value)), end: (expiresAt ?? Infinity) + map.link.clockOffset };
  });
  const now = timeOf(map.link);
  const living = entries.filter(({ end }) => end > now);
  const writes = living.map(({ key, data, end }) =>
    map.link.call<Full | undefined>(['set', key, data, 0, end === Infinity ? 0 : end], map.mode),
  );
  const results = await map.within(patience, Promise.all(writes));
  const at = results.findIndex((full) => full !== undefined);
  const full = results[at];
  return {
    written: results.filter((result) => result === undefined).length,
    expired: entries.length - living.length,
    refusal: full ? `at the key ${quoted(living[at]?.key)}: ${map.fullError(full).message}` : null,
  };
}
