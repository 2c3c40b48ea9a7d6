/** Objects for `nact-groups disk`. Their logs hold results, so the library's own function applies them. */
import { defaultCodec } from '../../storage/codec/codec.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import { decodeKeys } from '../../objects/model/row-keys.js';
import { areas, homeIn, under } from '../../objects/replica/rows/areas.js';
import { Monitor } from '../../objects/monitor.js';
import { offlineLayer } from '../../objects/replica/offline.js';
import { emptyShared, type Shared } from '../../objects/replica/records/shard.js';
import { MemoryRows } from '../../objects/replica/rows/memory.js';
import { isStored, type StoredShared } from '../../objects/replica/stored/data.js';
import { prefixes } from '../../objects/replica/stored/layout.js';
import { type Content, contentsOfRow, residentContents } from '../../objects/replica/stored/offline.js';
import { TabletStore } from '../../objects/replica/stored/store.js';
import { pagesOf, type RowSource } from '../../groups/admin/backup/row-pages.js';
import { shownRefs } from '../offline.js';
import { type Part, partsOf, type ShardState } from '../../sharding/shard/state.js';
import type { Tablets } from '../../storage/store/tablets/tablets.js';
import type { Row } from '../../storage/store/volume.js';
import type { Apply, Functions } from './disk-functions.js';

const codec = defaultCodec(shownRefs);
const monitor = new Monitor(codec);

/** The shards that a group has split off count as its own unless their new group has a state here. */
async function* linesOf(tablets: Tablets, state: ShardState, width?: number): AsyncIterable<object> {
  if (!state.actors || (state.isWritten && !state.term && !(state.parentEpoch && state.shared)))
    throw new Error('this log holds no objects: leave out --objects');
  for (const part of [...partsOf(state), ...(state.parting?.parts ?? [])].slice(0, width)) {
    const shared = part.shared ?? emptyShared();
    yield* isStored(shared) ? storedLines(tablets, shared) : linesInMemory(part, shared as Shared);
    yield* transactionLines(shared);
  }
}

/** The other lines lack these changes. An intent counts if a decision, in any log, has it or a later one as its tip. */
function* transactionLines({ locks, decisions }: Pick<Shared, 'locks' | 'decisions'>): Iterable<object> {
  for (const [key, { attempt, intents }] of locks ?? []) {
    for (const { id, base, effects } of intents) {
      const written = effects.findLast((effect) => effect.kind === 'state');
      const changes = { effects: effects.map(({ kind }) => kind), ...(written && monitor.stored(written.data)) };
      yield { event: 'intent', key, id, base, attempt: attempt.id, root: attempt.root, ...changes };
    }
  }
  for (const [attempt, { tips }] of decisions ?? []) yield { event: 'decision', attempt, tips };
}

async function* linesInMemory({ actors }: Part, shared: Shared): AsyncIterable<object> {
  for (const [key, data] of actors) yield lineOf({ table: 'states', key, value: data as Packed });
  const keys = { timers: shared.timers.keys(), inbox: shared.inboxes.keys(), failed: [''] };
  for (const box of ['timers', 'inbox', 'failed'] as const)
    for (const { key, name, at, why, message } of [...keys[box]].flatMap((each) => monitor.list(shared, box, each)))
      yield { event: 'kept', box, key, name, at, ...(why && { why }), value: message() };
  const { items } = new MemoryRows(shared);
  yield* collectionLines((prefix) => items.range(under(prefix)));
}

async function* storedLines(tablets: Tablets, shared: StoredShared): AsyncIterable<object> {
  const { states, timers, inboxes, failed, items } = prefixes;
  const frozen = tablets.open(shared.$tablet).freeze();
  try {
    for (const prefix of [states, timers, timers.toUpperCase(), inboxes, inboxes.toUpperCase(), failed]) {
      if (prefix === inboxes) yield* Array.from(residentContents(shared), lineOf);
      for await (const [key, value] of rowsOf(frozen, prefix))
        yield* contentsOfRow(codec, prefix + key, value).map(lineOf);
    }
    yield* collectionLines((prefix) => rowsOf(frozen, items, prefix));
  } finally {
    frozen.close();
  }
}

/** The rows of one table whose keys begin so. */
async function* rowsOf(tablet: RowSource, table: string, prefix = ''): AsyncIterable<Row> {
  for await (const rows of pagesOf(tablet, under(table + prefix)))
    for (const [key, value] of rows) yield [key.slice(table.length), value];
}

function lineOf(content: Content): object {
  const { table, key } = content;
  if ('value' in content) return { event: 'object', key, ...monitor.stored(content.value) };
  const slotName = 'slot' in content && typeof content.slot === 'string' ? content.slot : null;
  const { name, at, why, call } = { name: slotName, why: undefined, ...content.letter };
  const box = table === 'inboxes' ? 'inbox' : table;
  return { event: 'kept', box, key, name, at, ...(why && { why }), value: unpack(codec, call) };
}

/** It goes by the heads, so the rows of removed objects do not show. */
async function* collectionLines(
  itemsAt: (prefix: string) => AsyncIterable<Row> | Iterable<Row>,
): AsyncIterable<object> {
  for await (const [owner, head] of itemsAt(areas.head)) {
    const home = homeIn(head as string);
    for await (const [stored, data] of itemsAt(home)) {
      const [collection, row] = decodeKeys(stored.slice(home.length));
      const { version, state: value } = monitor.stored(data);
      yield { event: 'row', key: owner.slice(areas.head.length), collection, row, version, value };
    }
  }
}

/** What `--objects` puts in the place of a module. */
export function objectFunctions(tablets: Tablets): Functions {
  const layer = offlineLayer(codec, new TabletStore(codec, tablets));
  return {
    apply: layer.receive as Apply,
    initial: { layer },
    linesOf: (state, width) => linesOf(tablets, state as ShardState, width),
  };
}
