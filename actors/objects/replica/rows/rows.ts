/**
 * All that the objects of one shard have, as rows in tables. Only a replica that applies a message writes them.
 *
 * Invariants: a row is never changed, only replaced. Whoever reads or writes one does so inside {@link Rows.load},
 * unless it is *resident*.
 */
import type { Packed } from '../../../storage/codec/packed.js';
import type { ShardLayer } from '../../../sharding/layer.js';
import type { Answer } from '../../model/answer.js';
import type { Entry, JournalRow, Straggler } from '../records/journals.js';
import type { ClientRecord, LastingTotals, Receipt } from '../records/receipts.js';
import type { BoxName, FailedLetter, KeptEvent, KeptMemo, Letter, LockRow, Slot } from '../records/shard.js';
import type { Decision } from '../records/transactions.js';

/** A value, or its promise if rows have to be fetched first. */
export type Later<T> = T | Promise<T>;

/** Rows by id. */
export interface Table<Id, Row> {
  /** It is resident. */
  readonly size: number;
  get(id: Id): Row | undefined;
  put(id: Id, row: Row): void;
  delete(id: Id): void;
  /** The rows, the oldest first; many stored ones go by their ids. A loop may delete the row at which it is. */
  range(): Iterable<readonly [Id, Row]>;
}

/** A {@link Table} for each owner. If the owner has a row in another table, that comes before these and goes after them. */
export interface OwnedTable<Id, Row> {
  sizeOf(owner: string): number;
  get(owner: string, id: Id): Row | undefined;
  put(owner: string, id: Id, row: Row): void;
  /** Puts a row whose id is new, such as a stamp. No `load` needs to know that id. */
  add(owner: string, id: Id, row: Row): void;
  delete(owner: string, id: Id): void;
  range(owner: string): Iterable<readonly [Id, Row]>;
  /** Each owner that has rows. It may name others too. */
  owners(): Iterable<string>;
  /** Where that is costly: at least the lowest so many from one on, in no order. */
  ownersFrom?(first: string, most: number): Iterable<string>;
}

/** The objects' states, by key. Only `get` needs a load. */
export interface States extends Omit<Table<string, Packed>, 'range'> {
  /** At most so many keys from this one on, in the order of `<`. */
  keys(from: string, most: number): Promise<string[]>;
  /** The greatest key, if there is any. */
  lastKey(): Promise<string | undefined>;
  /** Changes the size. A write cannot do that without a read. */
  count(more: number): void;
}

/** The keys from `from` on and below `to`. */
export interface Span {
  readonly from: string;
  readonly to: string;
  readonly reverse?: boolean | undefined;
}

/** Rows in the order of `<` on their keys. Writes need no load. */
export interface OrderedTable<Value = Packed> {
  get(key: string): Value | undefined;
  put(key: string, value: Value): void;
  delete(key: string): void;
  /** Lazy: a load fetches as far as its dry run iterates. A loop may delete the row at which it is. */
  range(span: Span): Iterable<readonly [key: string, value: Value]>;
}

/** The tables that are in memory in every implementation. */
interface ResidentTables {
  /** By node: the tick of its last answer. It owns the answers that it may not have yet. */
  readonly sessions: Table<string, { readonly tick: number }>;
  readonly answers: OwnedTable<number, Answer>;
  /** The last events, by their count. Only the next one is put, and only the oldest is deleted. */
  readonly events: Table<number, KeptEvent> & { replace(count: number, event: KeptEvent): void };
  readonly stragglers: Table<string, Straggler & { readonly key: string }>;
  /** By the key of an object, and by the id of an attempt. */
  readonly locks: Table<string, LockRow>;
  readonly decisions: Table<string, Decision>;
  /** What the receipts and the records of clients count for each user. */
  readonly accounts: Table<string, { readonly bytes: number }>;
}

/** The tables of a shard. */
export interface Tables extends ResidentTables {
  /** The waiting sends of each key. */
  readonly inboxes: OwnedTable<Slot, Letter>;
  readonly timers: OwnedTable<Slot, Letter> & {
    /** Where a range is costly: at least a key's timers up to a time, and its next one. */
    upTo?(key: string, time: number): Iterable<readonly [Slot, Letter]>;
  };
  /** No row replaces another. Where they are stored, a range may begin at an id. */
  readonly failed: Table<number, FailedLetter> & { range(from?: number): Iterable<readonly [number, FailedLetter]> };
  /** The failed timers of each key that have names. Whatever ends a pending one of that name ends them too. */
  readonly named: OwnedTable<Slot, Letter>;
  readonly memos: Table<string, KeptMemo>;
  /** By the id of the call. A journal owns its entries. */
  readonly journals: Table<string, JournalRow>;
  readonly entries: OwnedTable<string, Readonly<Entry>>;
  /** The receipts of each account. */
  readonly receipts: OwnedTable<string, Receipt>;
  readonly clients: Table<string, ClientRecord>;
  /** For each record of a client, by number: the ids of its calls' receipts. Null for one that stays for its whole time. */
  readonly held: OwnedTable<number, string | null>;
  /** The user of each held call. */
  readonly authors: Table<string, string>;
}

/** The numbers that a replica writes beside its rows. They are resident. */
export interface Counters {
  /** Counts the coordinators' sweeps. No clock can make it jump. */
  tick: number;
  /** The highest id of a send, or of a letter that an operator has retried. */
  lastLetter: number;
  /** The number of all events, and the size of those that are kept. */
  eventCount: number;
  eventBytes: number;
  /** The sum of all accounts. */
  receiptBytes: number;
  /** Undefined without any lasting receipt. */
  lasting?: LastingTotals | undefined;
}

/** A place in an index: a time or a tick, and the id or the owner of the rows that have it. */
export interface Mark {
  readonly at: number;
  readonly name: string;
}

/** The place just behind the last of these marks. */
export function markAfter(marks: readonly Mark[]): Mark | undefined {
  const last = marks.at(-1);
  return last && { at: last.at, name: `${last.name}\0` };
}

/** Marks in the order of their times, and then of their names. Rows with different ids may have equal marks. */
export interface TimeIndex {
  /** The time of the first mark, or else infinity. It needs no load, but is undefined while it is being fetched. */
  readonly firstAt: number | undefined;
  /** A time before which no mark is. A store skips the removed marks to find it, and no load waits for that. */
  findFloor?(): Promise<number>;
  add(at: number, name: string, id?: Slot): void;
  remove(at: number, name: string, id?: Slot): void;
  /** The marks up to a time, inclusive. Without `from` and `most`, all of them. Of large memos and journals, fewer than `most`. */
  upTo(at: number, from?: Mark, most?: number): readonly Mark[];
}

/** Takes the place of the index of receipts where they are stored. */
export interface Expiry {
  /** It is resident. */
  readonly isEmpty: boolean;
  /** Names about so many receipts whose time may be up, and forgets them. Fewer if the size of all shows them to be large. */
  take(tick: number, most: number, bytesOfAll: number): readonly (readonly [holder: string, id: string])[];
  /** True if the last `take` has left some. */
  isBehind(tick: number): boolean;
  /** The receipts that share rows. The table `receipts` has them too. */
  readonly paged?: {
    /** Without their prints. */
    readonly heapBytes: number;
    /** Keeps one with a new id. It needs no load. */
    add(holder: string, id: string, receipt: Receipt): void;
    /** Removes and gives about so many whose time is up. */
    take(tick: number, most: number): readonly (readonly [holder: string, id: string, receipt: Receipt])[];
  };
}

/** replica/rows/derived.ts says what each has. */
export type IndexName = BoxName | 'memos' | 'neededMemos' | 'openJournals' | 'journals' | 'receipts' | 'clients';

/** Sums over rows. They are resident. */
export interface Totals extends Readonly<Record<BoxName | 'failed', { count: number; bytes: number }>> {
  /** No letter has a higher id, and each new one will. Replicas may differ in it. */
  highestLetter: number;
  /** True while there is a memo with the id `numberedCallsMark`. */
  hasNumberedCalls: boolean;
}

/** A letter that has failed and will run again, with the cause of its last failure. */
export interface Retry {
  readonly box: BoxName;
  readonly key: string;
  readonly slot: Slot;
  readonly letter: Letter;
  readonly why: string;
}

/** What follows from the rows. Only replica/rows/derived.ts changes it. */
export interface Derived {
  readonly indexes: Readonly<Record<IndexName, TimeIndex>>;
  readonly totals: Totals;
  /** Some of those, by their ids. No row has the cause, so a new replica learns of each at its next failure. */
  retries?: Map<number, Retry> | undefined;
  /** Tells the shard's coordinator of each send or timer that comes or goes. */
  onLetter?: ((box: BoxName, key: string, at: number) => void) | undefined;
  /** Tells it that a commit has left more to erase. */
  onErased?: (() => void) | undefined;
}

/** An entry of an index, with its object's key, and with its state if that was read. */
export type IndexEntry = readonly [entry: string, key: string, state: Packed | undefined];

/** See {@link Rows.entriesAmong}. */
export type EntryAmounts = Readonly<Record<'most' | 'states' | 'bytesMax', number>>;

/** The rows of one replica of a shard. */
export interface Rows extends Tables {
  /** Absent if each state is that of a keyed actor. No `load` waits then. */
  readonly states?: States;
  /** The rows of collections, and what leads from an object to its results. */
  readonly items: OrderedTable;
  readonly counters: Counters;
  readonly derived: Derived;
  readonly expiry?: Expiry;
  /** One message ends at most about so many rows of a table whose time is up. Default: all. */
  readonly sweepMax?: number;
  /** They are resident. Among very many inboxes, a short one may seem empty. */
  readonly inboxSizes: Pick<OwnedTable<Slot, Letter>, 'sizeOf' | 'owners'>;
  /** An inbox that seems empty there has at most so many sends. Default 0. */
  readonly hiddenSendsMax?: number;
  /**
   * The first `most` index entries in a span of these stored shards, and the first `states` of their states, at one moment. It
   * needs no load. Undefined if the shards have to be read one by one, or if those states have more than `bytesMax`.
   */
  entriesAmong?(all: readonly Rows[], span: Span, amounts: EntryAmounts): Promise<IndexEntry[] | undefined>;
  /**
   * Calls `then` as soon as all that `dryRun` reads and writes is at hand: at once, if it is now. That stays at hand, and
   * follows later writes, until the result has settled. Loads may overtake each other.
   *
   * `dryRun` runs any number of times, also never, so it must have no effect beyond the rows. Its writes and its errors
   * are dropped. A row that is not at hand looks absent to it, and is fetched for its next run.
   */
  load<T>(dryRun: () => unknown, then: () => Later<T>): Later<T>;
}

/** Where the rows of one type of objects are in one process. */
export interface RowStore {
  /** `ctx.shared` of a new shard: plain data, which snapshots hold. */
  empty(): object;
  /** The rows for which such data stands. The same object gives the same rows. */
  rowsOf(shared: object): Rows;
  /** See `ShardLayer.snapshot`. */
  readonly snapshot?: ShardLayer<unknown>['snapshot'];
  /** See `ShardLayer.convert`. */
  convert?(shared: object, states: ReadonlyMap<string, Packed | undefined>): Iterator<void, object>;
}

/** The key of an internal prop of `spawnObjects`: a function that makes a {@link RowStore} for an `Environment`. */
export const rowStore = Symbol('rowStore');
