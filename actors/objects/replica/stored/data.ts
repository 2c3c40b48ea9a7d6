/** `ctx.shared` of a stored shard: its tablet, and the little that stays in memory. Snapshots hold this form. */
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { Answer } from '../../model/answer.js';
import type { KeptEvent, Shared } from '../records/shard.js';
import { emptyTotals } from '../rows/derived.js';
import type { Counters, Totals } from '../rows/rows.js';

const sectionNames = [
  'inboxes',
  'timers',
  'named',
  'failed',
  'memos',
  'journals',
  'entries',
  'accounts',
  'receipts',
  'clients',
  'held',
  'authors',
] as const;

/** The tables that are built on a section. */
export type SectionName = (typeof sectionNames)[number];

/** See replica/stored/section.ts. */
export interface SectionData<Row = unknown> {
  readonly front: Map<string, Row>;
  frontBytes: number;
  /** The number of its rows in the tablet. */
  stored: number;
}

/** See replica/stored/receipts.ts: the list that is not full yet, the number of the others, and that of all so far. */
export interface ExpiryData {
  until: number;
  keys: readonly string[];
  pages: number;
  lastPage: number;
}

/** A receipt in a page, which tells its time. */
export type PagedReceipt = readonly [holder: string, id: string, digest: string, ...Answer, lead: string | undefined];

/** See legacy/receipt-pages.ts. */
export interface PagedData {
  /** The page that is not full yet, and the tick at which its receipts end. */
  readonly open: PagedReceipt[];
  until: number;
  lastPage: number;
  /** By the keys of all other pages. */
  prints: Map<string, string>;
}

/** The resident tables that never decide which rows a message needs. */
export interface Bystanders
  extends Required<Pick<Shared, 'sessions' | 'stragglers'>>, Pick<Shared, 'locks' | 'decisions'> {
  readonly events: KeptEvent[];
}

/** Replicas agree on all of it but the tablet. */
export interface StoredShared extends Bystanders {
  readonly $tablet: TabletData;
  /** The bound of each section's front. It decides where rows go, so it belongs to the shard and not to a release. */
  readonly frontBytesMax: number;
  readonly sections: Readonly<Record<SectionName, SectionData>>;
  readonly expiry: ExpiryData;
  /** Only while it has such receipts. */
  paged?: PagedData;
  /** The sizes of all long inboxes, and of a bounded number of short ones. */
  readonly inboxSizes: Map<string, number>;
  readonly counters: Counters & { states: number };
  readonly totals: Totals;
}

/** True for the stored form of `ctx.shared`. */
export function isStored(shared: object): shared is StoredShared {
  return '$tablet' in shared;
}

/** Bystanders without rows. */
export function emptyBystanders(): Bystanders {
  return { sessions: new Map(), stragglers: new Map(), events: [] };
}

/** A shard without rows. */
export function emptyStored(frontBytesMax = 32 * 1024): StoredShared {
  const sections = sectionNames.map((name) => [name, { front: new Map(), frontBytes: 0, stored: 0 }]);
  return {
    $tablet: { version: 0, base: undefined, changes: new Map() },
    frontBytesMax,
    sections: Object.fromEntries(sections) as StoredShared['sections'],
    expiry: { until: 0, keys: [], pages: 0, lastPage: 0 },
    inboxSizes: new Map(),
    counters: { tick: 0, lastLetter: 0, eventCount: 0, eventBytes: 0, receiptBytes: 0, states: 0 },
    totals: emptyTotals(),
    ...emptyBystanders(),
  };
}
