/**
 * A second implementation of rows, as unkind as their interface allows. It keeps them encoded, states and indexes too.
 * Each read gives a new frozen copy, loads end late and in any order, and an access that was not loaded ends the process.
 */
import { pack, type Packed, unpack } from '../../../../actors/common/packing.js';
import type { Codec, Environment } from '../../../../actors/index.js';
import type { ObjectProps } from '../../../../actors/objects/index.js';
import { emptyTotals, indexesOf, type Rule, rules } from '../../../../actors/objects/rows/derived.js';
import {
  type Counters,
  type Derived,
  type Index,
  type Later,
  type Mark,
  type OwnedTable,
  type Rows,
  type RowStore,
  rowStore,
  type States,
  type Table,
  type Tables,
  type Totals,
} from '../../../../actors/objects/rows/rows.js';
import { entryOf } from '../../../../lib/lists.js';
import { createRandom, pick } from '../../../../transport/simulation/random.js';
import { type Id, type Manners, Shelf } from './shelf.js';

/** `ctx.shared` of a shard with cold rows. */
export interface Cold {
  readonly lists: Map<string, Map<Id, Packed>>;
  /** The tables that have ever had a row. */
  readonly used: Set<string>;
  readonly counters: Counters;
  readonly totals: Totals;
}

type Name = keyof Tables | 'states' | 'items';

const resident: readonly Name[] = ['sessions', 'answers', 'events', 'stragglers', 'failed', 'accounts'];

/** The data of a new shard. */
export function emptyCold(): Cold {
  const counters = { tick: 0, lastLetter: 0, eventCount: 0, eventBytes: 0, receiptBytes: 0 };
  return { lists: new Map(), used: new Set(), counters, totals: emptyTotals() };
}

/** Props that give objects cold rows. A fetch takes one of these times, in milliseconds. */
export function coldProps(delays: readonly number[] = [0, 0, 0, 1, 3]): ObjectProps {
  const storeFor = (env: Environment): RowStore => {
    const random = createRandom(1);
    const opened = new WeakMap<object, Rows>();
    const wait = (): Promise<void> => {
      const millis = pick(random, delays);
      return new Promise((resolve) => (millis > 0 ? env.after(millis, resolve) : env.soon(resolve)));
    };
    // no `catch` of the library can hide this
    const complain = (error: Error): void => void Promise.reject(error);
    return {
      empty: emptyCold,
      rowsOf: (shared) => entryOf(opened, shared, () => new ColdRows(shared as Cold, env.codec, { wait, complain })),
    };
  };
  return { [rowStore]: storeFor } as ObjectProps;
}

/** The rows of one replica. */
export class ColdRows implements Rows {
  readonly sessions: Rows['sessions'] = this.#table('sessions');
  readonly answers: Rows['answers'] = this.#owned('answers');
  readonly events: Rows['events'] = this.#table('events');
  readonly inboxes: Rows['inboxes'] = this.#owned('inboxes');
  readonly timers: Rows['timers'] = this.#owned('timers');
  readonly failed: Rows['failed'] = this.#table('failed');
  readonly named: Rows['named'] = this.#owned('named');
  readonly memos: Rows['memos'] = this.#table('memos');
  readonly journals: Rows['journals'] = this.#table('journals');
  readonly entries: Rows['entries'] = this.#owned('entries');
  readonly stragglers: Rows['stragglers'] = this.#table('stragglers');
  readonly accounts: Rows['accounts'] = this.#table('accounts');
  readonly receipts: Rows['receipts'] = this.#owned('receipts');
  readonly clients: Rows['clients'] = this.#table('clients');
  readonly held: Rows['held'] = this.#owned('held');
  readonly authors: Rows['authors'] = this.#table('authors');
  readonly states: States = this.#states();
  readonly items: Rows['items'] = this.#items();
  counters: Counters;
  derived: Derived;
  readonly #shelf: Shelf;

  constructor(
    private readonly data: Cold,
    private readonly codec: Codec,
    manners: Manners,
  ) {
    this.#shelf = new Shelf(data.lists, manners);
    this.counters = data.counters;
    this.derived = { totals: data.totals, indexes: indexesOf((name) => indexOn(this.#shelf, `index ${name}`)) };
  }

  load<T>(trial: () => unknown, then: () => Later<T>): Later<T> {
    const { counters, derived } = this;
    const withoutEffects = (): void => {
      const { inboxes, timers, failed } = derived.totals;
      const totals = { ...derived.totals, inboxes: { ...inboxes }, timers: { ...timers }, failed: { ...failed } };
      this.counters = { ...counters };
      this.derived = { indexes: derived.indexes, totals };
      try {
        trial();
      } finally {
        this.counters = counters;
        this.derived = derived;
      }
    };
    return this.#shelf.load(withoutEffects, then);
  }

  #items(): Rows['items'] {
    const table = this.#table<string, Packed>('items');
    return {
      get: (key) => table.get(key),
      put: (key, value) => this.#shelf.set('items/', key, pack(this.codec, value)),
      delete: (key) => this.#shelf.set('items/', key, undefined),
      range({ from, to, reverse }) {
        const found = [...table.range()].filter(([key]) => key >= from && key < to);
        return found.sort(([one], [other]) => (one < other === !reverse ? -1 : 1));
      },
    };
  }

  #states(): States {
    const table = this.#table<string, Packed>('states');
    const all = (): string[] => Array.from(table.range(), ([key]) => key).sort();
    const keys: States['keys'] = (from, most) =>
      all()
        .filter((key) => key >= from)
        .slice(0, most);
    return Object.assign(table, { keys });
  }

  #table<Key extends Id, Row>(name: Name): Table<Key, Row> {
    const rows = this.#owned<Key, Row>(name, false);
    const sizeOf = (): number => this.#shelf.sizeOf(`${name}/`);
    return {
      get size() {
        return sizeOf();
      },
      get: (id) => rows.get('', id),
      put: (id, row) => rows.put('', id, row),
      delete: (id) => rows.delete('', id),
      range: () => rows.range(''),
    };
  }

  #owned<Key extends Id, Row>(name: Name, hasOwners = true): OwnedTable<Key, Row> {
    const rule = (rules as Partial<Record<Name, Rule<never>>>)[name] as Rule<Row> | undefined;
    const listOf = (owner: string): string => `${name}/${owner}`;
    const reach = (owner: string, part?: string): boolean =>
      resident.includes(name) || this.#shelf.reach(listOf(owner), part);
    const decoded = (owner: string, id: Id): Row | undefined => {
      const data = this.#shelf.get(listOf(owner), id);
      const row = data === undefined ? undefined : (unpack(this.codec, data) as Row);
      return row instanceof Uint8Array ? row : Object.freeze(row);
    };
    const get = (owner: string, id: Id): Row | undefined =>
      reach(owner, JSON.stringify(id)) ? decoded(owner, id) : undefined;
    const write = (owner: string, id: Id, before: Row | undefined, row: Row | undefined): void => {
      this.#shelf.set(listOf(owner), id, row === undefined ? undefined : pack(this.codec, row));
      if (row !== undefined && !this.#shelf.isTrying) this.data.used.add(name);
      rule?.(this.derived, hasOwners ? owner : String(id), before, row);
    };
    const idsOf = (owner: string): Iterable<Id> => (reach(owner) ? this.#shelf.ids(listOf(owner)) : []);
    const lists = (): string[] => (name === 'inboxes' || reach('', 'owners') ? [...this.data.lists.keys()] : []);
    return {
      sizeOf: (owner) => (name === 'inboxes' || reach(owner, 'size') ? this.#shelf.sizeOf(listOf(owner)) : 0),
      get,
      put: (owner, id, row) => write(owner, id, get(owner, id), row),
      add: (owner, id, row) => write(owner, id, undefined, row),
      delete: (owner, id) => write(owner, id, get(owner, id), undefined),
      *range(owner) {
        for (const id of idsOf(owner)) yield [id as Key, decoded(owner, id) as Row];
      },
      owners: () => lists().flatMap((list) => (list.startsWith(listOf('')) ? list.slice(name.length + 1) : [])),
    };
  }
}

function compare(one: Mark, other: Mark): number {
  return one.at - other.at || Number(one.name > other.name) - Number(one.name < other.name);
}

function indexOn(shelf: Shelf, list: string): Index {
  const marks = (): Mark[] => Array.from(shelf.ids(list), (id) => JSON.parse(String(id)) as Mark).sort(compare);
  const count = (mark: Mark, more: number): void => {
    const id = JSON.stringify(mark);
    shelf.set(list, id, Number(shelf.get(list, id) ?? 0) + more || undefined);
  };
  return {
    get firstAt() {
      return marks()[0]?.at ?? Infinity;
    },
    add: (at, name) => count({ at, name }, 1),
    remove: (at, name) => count({ at, name }, -1),
    upTo(at, from, most) {
      const found = shelf.reach(list) ? marks() : [];
      return found.filter((mark) => mark.at <= at && (!from || compare(mark, from) >= 0)).slice(0, most);
    },
  };
}
