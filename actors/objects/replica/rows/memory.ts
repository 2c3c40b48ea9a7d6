/**
 * Rows in memory, where nothing waits. They are a view of `Shared`, the plain data that snapshots hold. Indexes and totals
 * are not stored: a replica derives them once, and then keeps them in step.
 *
 * Invariant: the same messages lead to the same `Shared` at every replica and in every replay, down to the order in its maps.
 */
import type { Clients, ReceiptTable } from '../records/receipts.js';
import { emptyShared, type Shared } from '../records/shard.js';
import { emptyTotals, indexesOf, type Rule, rules } from './derived.js';
import { MemoryIndex } from './memory-index.js';
import { snapshotOfShared } from './memory-snapshot.js';
import { EventTable, MapTable, NestedTable, type OnChange, optional, sessionTables } from './memory-tables.js';
import type { Counters, Derived, Later, OwnedTable, Rows, RowStore, Table } from './rows.js';
import { SortedPages } from './sorted-pages.js';

/** The rows of running replicas. */
export class MemoryStore implements RowStore {
  /** A replica's data is replaced or dropped without notice. */
  readonly #opened = new WeakMap<object, Rows>();
  readonly empty = emptyShared;
  readonly snapshot: RowStore['snapshot'] = snapshotOfShared;

  rowsOf(shared: object): Rows {
    const known = this.#opened.get(shared);
    if (known) return known;
    const rows = new MemoryRows(shared as Shared);
    // now, so that a takeover need not
    rows.derive();
    this.#opened.set(shared, rows);
    return rows;
  }
}

/** A view is cheap until it has derived its indexes. From then on, all writes must go through it. */
export class MemoryRows implements Rows {
  readonly sessions: Rows['sessions'];
  readonly answers: Rows['answers'];
  readonly events: Rows['events'];
  readonly inboxes: Rows['inboxes'];
  readonly timers: Rows['timers'];
  readonly failed: Rows['failed'];
  readonly named: Rows['named'];
  readonly memos: Rows['memos'];
  readonly journals: Rows['journals'];
  readonly entries: Rows['entries'];
  readonly stragglers: Rows['stragglers'];
  readonly locks: Rows['locks'];
  readonly decisions: Rows['decisions'];
  readonly accounts: Rows['accounts'];
  readonly receipts: Rows['receipts'];
  readonly clients: Rows['clients'];
  readonly held: Rows['held'];
  readonly authors: Rows['authors'];
  readonly items: Rows['items'];
  readonly counters: Counters;
  #derived: Derived | undefined;

  constructor(shared: Shared) {
    const { sessions, answers } = sessionTables(shared.sessions);
    const journals = optional(shared, 'journals');
    const accounts = (isComing: boolean) => (isComing ? receiptsOf(shared) : shared.receipts)?.byUser;
    const clients = (isComing: boolean) => clientsOf(shared, isComing)?.records;
    this.sessions = sessions;
    this.answers = answers;
    this.events = new EventTable(shared.events);
    this.inboxes = new NestedTable(() => shared.inboxes, this.#following(rules.inboxes));
    this.timers = new NestedTable(() => shared.timers, this.#following(rules.timers));
    this.failed = new MapTable(() => shared.failed, this.#following<RowIn<'failed'>>(rules.failed));
    this.named = new NestedTable(optional(shared, 'named'));
    this.memos = new MapTable(() => shared.memos, this.#following(rules.memos));
    this.journals = new MapTable(journals, this.#following(rules.journals), (row, before) => ({
      ...row,
      entries: before?.entries ?? new Map<never, never>(),
    }));
    this.entries = new NestedTable(journals, undefined, ({ entries }) => entries);
    this.stragglers = new MapTable(optional(shared, 'stragglers'));
    this.locks = new MapTable(optional(shared, 'locks'));
    this.decisions = new MapTable(optional(shared, 'decisions'));
    this.accounts = new MapTable(accounts, undefined, ({ bytes }: RowIn<'accounts'>, before) => ({
      bytes,
      calls: before?.calls ?? new Map<never, never>(),
    }));
    this.receipts = new NestedTable(accounts, this.#following(rules.receipts), ({ calls }) => calls);
    this.clients = new MapTable(clients, this.#following<RowIn<'clients'>>(rules.clients), (row, before) => {
      const { client, user, progress, until } = row;
      return { client, user, progress, until, held: before?.held ?? new Map<never, never>() };
    });
    this.held = new NestedTable(clients, undefined, ({ held }) => held);
    this.authors = new MapTable((isComing) => clientsOf(shared, isComing)?.authors);
    this.items = new SortedPages(shared);
    this.counters = new SharedCounters(shared);
  }

  get inboxSizes(): Rows['inboxSizes'] {
    return this.inboxes;
  }

  get derived(): Derived {
    return this.#derived ?? this.derive();
  }

  load<T>(_trial: () => unknown, then: () => Later<T>): Later<T> {
    return then();
  }

  /** Makes the indexes and totals from all rows. */
  derive(): Derived {
    const derived = { indexes: indexesOf(() => new MemoryIndex()), totals: emptyTotals() };
    for (const [name, rule] of Object.entries(rules) as [keyof typeof rules, Rule<unknown>][]) {
      const table: Table<unknown, unknown> | OwnedTable<unknown, unknown> = this[name];
      if ('owners' in table) {
        for (const owner of table.owners())
          for (const [, row] of table.range(owner)) rule(derived, owner, undefined, row);
      } else {
        for (const [id, row] of table.range()) rule(derived, String(id), undefined, row);
      }
    }
    this.#derived = derived;
    return derived;
  }

  #following<Row>(rule: Rule<Row>): OnChange<Row> {
    return (name, before, after) => this.#derived && rule(this.#derived, name, before, after);
  }
}

type RowIn<Name extends keyof Rows> = Rows[Name] extends { get(id: never): infer Row } ? NonNullable<Row> : never;

function receiptsOf(shared: Shared): ReceiptTable {
  shared.receipts ??= { bytes: 0, byUser: new Map() };
  return shared.receipts;
}

function clientsOf(shared: Shared, isComing: boolean): Clients | undefined {
  if (isComing) receiptsOf(shared).clients ??= { records: new Map(), authors: new Map() };
  return shared.receipts?.clients;
}

class SharedCounters implements Counters {
  constructor(private readonly shared: Shared) {}

  get tick(): number {
    return this.shared.tick;
  }

  set tick(tick: number) {
    this.shared.tick = tick;
  }

  get lastLetter(): number {
    return this.shared.lastLetter;
  }

  set lastLetter(id: number) {
    this.shared.lastLetter = id;
  }

  get eventCount(): number {
    return this.shared.events.count;
  }

  set eventCount(count: number) {
    this.shared.events.count = count;
  }

  get eventBytes(): number {
    return this.shared.events.bytes;
  }

  set eventBytes(bytes: number) {
    this.shared.events.bytes = bytes;
  }

  get receiptBytes(): number {
    return this.shared.receipts?.bytes ?? 0;
  }

  set receiptBytes(bytes: number) {
    receiptsOf(this.shared).bytes = bytes;
  }

  get lasting(): Counters['lasting'] {
    return this.shared.lasting;
  }

  set lasting(totals: Counters['lasting']) {
    this.shared.lasting = totals;
  }
}
