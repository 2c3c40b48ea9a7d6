/** The rows of a shard in its tablet. Opening them reads nothing. docs/internals/store/rows.md has the layout. */
import type { Codec } from '../../../groups/api/index.js';
import type { TabletRows } from '../../../storage/store/tablet-types.js';
import { objectKeyIn } from '../../model/listing.js';
import type { Receipt } from '../records/receipts.js';
import { type FailedLetter, type KeptMemo, type Letter, type Slot, weightOf } from '../records/shard.js';
import { areas } from '../rows/areas.js';
import { indexesOf, type Rule, rules } from '../rows/derived.js';
import { EventTable, MapTable, optional, sessionTables } from '../rows/memory-tables.js';
import type {
  Counters,
  Derived,
  IndexEntry,
  EntryAmounts,
  IndexName,
  Later,
  Rows,
  Span,
  States,
  Tables,
} from '../rows/rows.js';
import { Boxes, type BoxPlan } from './boxes.js';
import { type Bystanders, emptyBystanders, type SectionName, type StoredShared } from './data.js';
import { indexPrefixes, listForm, plainForm, prefixes } from './layout.js';
import { StoredIndex } from './marks.js';
import { type Backing, Shielded } from './dry-runs.js';
import { ReceiptPages } from '../../../legacy/receipt-pages.js';
import { StoredReceipts } from './receipts.js';
import { Section, type SectionPlan } from './section.js';
import { FailedTable, SectionTable, StoredItems, StoredStates } from './tables.js';

/** The form of sends and timers. */
export const letterForm = listForm<Letter>('id', 'call', 'source', 'at', 'failures');
/** The form of those that have failed. */
export const failedForm = listForm<FailedLetter>('id', 'call', 'source', 'at', 'failures', 'key', 'why');
const receiptForm = listForm<Receipt>('digest', 'answer', 'until');
const memoForm = listForm<KeptMemo>('digest', 'answer', 'attempt', 'ticks', 'root', 'until');

/** Stores know this as `unionPrefix`, and the way from an entry to its state too. */
const entryPrefix = prefixes.items + areas.entry;

/** The size of an inbox is resident if it is one of the first so many, or has so many sends. */
const residentInboxes = { count: 1024, size: 64 };

type BystanderTables = Pick<Rows, 'sessions' | 'answers' | 'events' | 'stragglers' | 'locks' | 'decisions'>;

/** The rows of one replica. */
export class StoredRows implements Rows {
  readonly sweepMax = 512;
  readonly states: States;
  readonly items: Rows['items'];
  readonly memos: Rows['memos'];
  readonly journals: Rows['journals'];
  readonly accounts: Rows['accounts'];
  readonly receipts: StoredReceipts;
  readonly expiry: StoredReceipts;
  readonly inboxSizes: Rows['inboxSizes'];
  /** The tables that plain calls do not need begin with their first use. */
  readonly #made: { -readonly [Name in keyof Tables]?: Tables[Name] } = {};
  readonly #backing: Backing;
  readonly #counters: Shielded<StoredShared['counters']>;
  readonly #derived: Shielded<Derived>;
  readonly #bystanders: Shielded<BystanderTables>;

  constructor(
    private readonly data: StoredShared,
    tablet: TabletRows,
    codec: Codec,
  ) {
    const backing = { tablet, codec, dryRuns: 0 };
    const indexes = indexesOf(
      (name) =>
        new StoredIndex(tablet, indexPrefixes[name], {
          isEmpty: () => this.#rowsFor(name) === 0,
          hasVolume: () => data.$tablet.base !== undefined,
          weigh: this.#scalesFor(name),
        }),
    );
    this.#backing = backing;
    // a dry run finds no bystanders, and so no bytes of events
    this.#counters = new Shielded(backing, data.counters, (real) => ({ ...real, eventBytes: 0 }));
    this.#bystanders = new Shielded(backing, tablesOf(data, data.counters), () =>
      tablesOf(emptyBystanders(), this.counters),
    );
    this.#derived = new Shielded(backing, { indexes, totals: data.totals }, silentCopy);
    this.states = new StoredStates(tablet, this.#counters);
    this.items = new StoredItems(tablet);
    this.inboxSizes = { sizeOf: (key) => data.inboxSizes.get(key) ?? 0, owners: () => data.inboxSizes.keys() };
    this.memos = this.#table('memos', { form: memoForm, frontBytesMax: 0, isReadLate: true }, rules.memos);
    this.journals = this.#table('journals', {}, rules.journals);
    this.accounts = this.#table('accounts', { frontBytesMax: Infinity });
    const receiptRows = this.#section('receipts', { form: receiptForm });
    this.receipts = new StoredReceipts(backing, receiptRows, new ReceiptPages(backing, data), data.expiry);
    this.expiry = this.receipts;
  }

  get inboxes(): Rows['inboxes'] {
    this.#made.inboxes ??= this.#boxes('inboxes', {
      form: letterForm,
      onChange: this.#following(rules.inboxes),
      onSize: (key, size) => this.#noteInbox(key, size),
    });
    return this.#made.inboxes;
  }

  get timers(): Rows['timers'] {
    this.#made.timers ??= this.#boxes('timers', {
      form: letterForm,
      frontBytesMax: 0,
      byTime: { prefix: indexPrefixes.timersOutside, timeOf: ({ at }) => at },
      onChange: this.#following(rules.timers),
    });
    return this.#made.timers;
  }

  get named(): Rows['named'] {
    this.#made.named ??= this.#boxes('named', { form: letterForm, frontBytesMax: 0 });
    return this.#made.named;
  }

  get entries(): Rows['entries'] {
    this.#made.entries ??= this.#boxes('entries', { keepsOrder: true });
    return this.#made.entries;
  }

  get held(): Rows['held'] {
    this.#made.held ??= this.#boxes('held', { headRowsMax: 64 });
    return this.#made.held;
  }

  get failed(): Rows['failed'] {
    this.#made.failed ??= new FailedTable(this.#table('failed', { form: failedForm, frontBytesMax: 0 }, rules.failed));
    return this.#made.failed;
  }

  get clients(): Rows['clients'] {
    this.#made.clients ??= this.#table('clients', {}, rules.clients);
    return this.#made.clients;
  }

  get authors(): Rows['authors'] {
    this.#made.authors ??= this.#table('authors', {});
    return this.#made.authors;
  }

  get counters(): Counters {
    return this.#counters.value;
  }

  get derived(): Derived {
    return this.#derived.value;
  }

  get sessions(): Rows['sessions'] {
    return this.#bystanders.value.sessions;
  }

  get answers(): Rows['answers'] {
    return this.#bystanders.value.answers;
  }

  get events(): Rows['events'] {
    return this.#bystanders.value.events;
  }

  get stragglers(): Rows['stragglers'] {
    return this.#bystanders.value.stragglers;
  }

  get locks(): Rows['locks'] {
    return this.#bystanders.value.locks;
  }

  get decisions(): Rows['decisions'] {
    return this.#bystanders.value.decisions;
  }

  get hiddenSendsMax(): number {
    const { front, stored } = this.data.sections.inboxes;
    return front.size + stored > this.data.inboxSizes.size ? residentInboxes.size - 1 : 0;
  }

  load<T>(dryRun: () => unknown, then: () => Later<T>): Later<T> {
    const backing = this.#backing;
    const counted = (): void => {
      backing.dryRuns += 1;
      dryRun();
    };
    return backing.tablet.load(counted, then);
  }

  async entriesAmong(all: readonly Rows[], span: Span, amounts: EntryAmounts): Promise<IndexEntry[] | undefined> {
    if (!all.every((rows) => rows instanceof StoredRows)) return undefined;
    const tablets = all.map((rows) => rows.#backing.tablet);
    const range = { from: entryPrefix + span.from, to: entryPrefix + span.to, reverse: span.reverse };
    const rows = await this.#backing.tablet.pageAcross?.(tablets, { range, ...amounts });
    return rows?.map(({ key, value, state }) => [
      key.slice(entryPrefix.length),
      objectKeyIn(key, value),
      state ?? undefined,
    ]);
  }

  /** The number of rows that may have a mark in an index. Receipts have lists instead. */
  #rowsFor(index: IndexName): number {
    if (index === 'inboxes' || index === 'timers') return this.data.totals[index].count;
    if (index === 'memos' || index === 'neededMemos') return this.memos.size;
    if (index === 'journals' || index === 'openJournals') return this.journals.size;
    return index === 'clients' ? this.clients.size : 0;
  }

  /** A tick fetches the whole rows that it ends, and these may be large. */
  #scalesFor(index: IndexName): ((id: string) => number) | undefined {
    if (index === 'memos') return (id) => weightOf(this.memos.get(id));
    if (index !== 'journals') return undefined;
    return (id) =>
      [...this.entries.range(id)].reduce((sum, entry) => sum + weightOf(entry), weightOf(this.journals.get(id)));
  }

  #noteInbox(key: string, size: number): void {
    const sizes = this.data.inboxSizes;
    if (this.#backing.tablet.isDryRun) return;
    if (size === 0) sizes.delete(key);
    else if (sizes.size < residentInboxes.count || size >= residentInboxes.size || sizes.has(key)) sizes.set(key, size);
  }

  #planFor<Row>(name: SectionName): SectionPlan<Row> {
    return { prefix: prefixes[name], form: plainForm(), frontBytesMax: this.data.frontBytesMax };
  }

  #section<Row>(name: SectionName, plan: Partial<SectionPlan<Row>>): Section<Row> {
    return new Section(this.#backing, this.data.sections[name], { ...this.#planFor(name), ...plan });
  }

  #table<Row>(name: SectionName, plan: Partial<SectionPlan<Row>>, rule?: Rule<NoInfer<Row>>): SectionTable<Row> {
    return new SectionTable(this.#section(name, plan), rule && this.#following(rule));
  }

  #boxes<Id extends Slot, Row>(name: SectionName, plan: Partial<BoxPlan<Row>>): Boxes<Id, Row> {
    return new Boxes(this.#backing, this.data.sections[name], { ...this.#planFor(name), headRowsMax: 4, ...plan });
  }

  #following<Row>(rule: Rule<Row>) {
    return (name: string, before: Row | undefined, after: Row | undefined, id?: Slot): void =>
      rule(this.derived, name, before, after, id);
  }
}

/** It tells no coordinator of letters. */
function silentCopy({ indexes, totals }: Derived): Derived {
  const { inboxes, timers, failed } = totals;
  return { indexes, totals: { ...totals, inboxes: { ...inboxes }, timers: { ...timers }, failed: { ...failed } } };
}

function tablesOf(data: Bystanders, counters: Counters): BystanderTables {
  const { sessions, stragglers, events } = data;
  const list = {
    last: events,
    get count() {
      return counters.eventCount;
    },
  };
  return {
    ...sessionTables(sessions),
    events: new EventTable(list),
    stragglers: new MapTable(() => stragglers),
    locks: new MapTable(optional(data, 'locks')),
    decisions: new MapTable(optional(data, 'decisions')),
  };
}
