/** Indexes, journals and unreadable objects, as the inspector shows them. */
import type { Codec } from '../groups/api/index.js';
import type { BrowsedJournal, LayerBrowser } from '../sharding/layer-browser.js';
import { unpack } from '../storage/codec/packed.js';
import { indexKeyAt, indexOf } from './indexes/handle.js';
import type { Groups } from './indexes/scatter-gather.js';
import { dataIn, errorIn } from './model/answer.js';
import { CallFailed } from './model/errors.js';
import type { Notices } from './model/notices.js';
import type { Entry } from './replica/records/journals.js';
import type { Rows, RowStore } from './replica/rows/rows.js';

/** It searches so many of a shard's open journals, and as many that wait for the retry of an idempotency key. */
const searchedMax = 1000;

/** That of one type in one process. */
export class ObjectBrowser implements LayerBrowser {
  constructor(private readonly layer: Groups & { readonly store: RowStore; readonly notices: Notices }) {}

  names(): ReturnType<LayerBrowser['names']> {
    const { versions } = this.layer.type;
    const namesIn = (tables: readonly unknown[]) => [...new Set(tables.flatMap((table) => Object.keys(table ?? {})))];
    return {
      indexes: namesIn(versions.flatMap(({ indexes, unique }) => [indexes, unique])),
      collections: namesIn(versions.map(({ collections }) => collections)),
    };
  }

  unreadable(): string[] {
    return this.layer.notices.keysOf('upgrade');
  }

  async list(index: string, range: { readonly limit: number }): ReturnType<LayerBrowser['list']> {
    try {
      const { items, cursor } = await indexOf(this.layer, index).list({ ...range, cursors: true });
      return { items: items.map((item) => ({ ...item, indexKey: indexKeyAt(item.cursor ?? '', item.key) })), cursor };
    } catch (error) {
      if (!(error instanceof CallFailed) || error.code !== 'too-large' || range.limit === 1) throw error;
      return this.list(index, { ...range, limit: Math.ceil(range.limit / 4) });
    }
  }

  journals(shared: object, key: string, ids: readonly string[], most: number): BrowsedJournal[] {
    const { codec } = this.layer.env;
    const rows = this.layer.store.rowsOf(shared);
    const { openJournals, journals } = rows.derived.indexes;
    const marks = [openJournals, journals].flatMap((index) => index.upTo(Infinity, undefined, searchedMax));
    const own = [...new Set([...marks.map(({ name }) => name), ...ids])].flatMap((id) => {
      const journal = rows.journals.get(id);
      return journal?.key === key && journal.head.call !== '' ? { id, ...journal } : [];
    });
    return own.slice(0, most).map(({ id, head, failure }) => ({
      call: unpack(codec, head.call),
      why: failure && String(errorIn(codec, failure.answer)),
      copyMark: head.copyMark,
      entries: firstEntries(rows, id, most).map((entry) => described(codec, entry)),
    }));
  }
}

function firstEntries(rows: Rows, id: string, most: number): Entry[] {
  const entries: Entry[] = [];
  for (const [, entry] of rows.entries.range(id)) if (entries.push(entry) === most) break;
  return entries.sort((one, other) => one.madeAt - other.madeAt);
}

/** What another object has answered stays hidden: `authorize` may not grant its type. */
function described(codec: Codec, { type, title, answer }: Entry): BrowsedJournal['entries'][number] {
  if (!answer) return { title, status: 'no answer stored', answer: undefined };
  const error = errorIn(codec, answer);
  const status = error ? 'failed' : 'done';
  if (type !== 'step') return { title, status, answer: undefined };
  return { title, status, answer: error ? String(error) : unpack(codec, dataIn(answer)) };
}
