/** How the indexes and totals follow from the rows. Every implementation of rows reports its changes here. */
import { sizeOf } from '../../../storage/codec/packed.js';
import { numberedCallsMark } from '../../../legacy/memos.js';
import type { JournalRow } from '../records/journals.js';
import type { BoxName, KeptMemo, Letter, Slot } from '../records/shard.js';
import type { Derived, IndexName, Retry, TimeIndex, Totals } from './rows.js';

/** A shard shows so many letters that keep failing. When one of them ends, the next that fails takes its place. */
const retriesMax = 5;

/** Notes that a row has come, gone or been replaced. `name` is its owner, or else its id. */
export type Rule<Row> = (
  derived: Derived,
  name: string,
  before: Row | undefined,
  after: Row | undefined,
  id?: Slot,
) => void;

/** The totals without any rows. */
export function emptyTotals(): Totals {
  return {
    inboxes: { count: 0, bytes: 0 },
    timers: { count: 0, bytes: 0 },
    failed: { count: 0, bytes: 0 },
    highestLetter: 0,
    hasNumberedCalls: false,
  };
}

/** Makes each index. */
export function indexesOf(make: (name: IndexName) => TimeIndex): Derived['indexes'] {
  return {
    inboxes: make('inboxes'),
    timers: make('timers'),
    memos: make('memos'),
    neededMemos: make('neededMemos'),
    openJournals: make('openJournals'),
    journals: make('journals'),
    receipts: make('receipts'),
    clients: make('clients'),
  };
}

/** A row without a time has no mark. */
function indexed<Row>(index: IndexName, timeOf: (row: Row) => number | undefined): Rule<Row> {
  return ({ indexes }, name, before, after, id) => {
    const from = before === undefined ? undefined : timeOf(before);
    const to = after === undefined ? undefined : timeOf(after);
    if (from === to) return;
    if (from !== undefined) indexes[index].remove(from, name, id);
    if (to !== undefined) indexes[index].add(to, name, id);
  };
}

function counted(table: BoxName | 'failed'): Rule<Letter> {
  return ({ totals }, _, before, after) => {
    totals[table].count += (after ? 1 : 0) - (before ? 1 : 0);
    totals[table].bytes += sizeOf(after?.call ?? '') - sizeOf(before?.call ?? '');
  };
}

function announced(box: BoxName): Rule<Letter> {
  return ({ totals, onLetter }, key, before, letter) => {
    // a key that is put off must not be forgotten with the mark of its first letter
    if (before) onLetter?.(box, key, before.at);
    if (!letter) return;
    totals.highestLetter = Math.max(totals.highestLetter, letter.id);
    onLetter?.(box, key, letter.at);
  };
}

/** Notes a letter's failure. A single one is not worth showing: the next attempt follows at once. */
export function noteRetry(derived: Derived, retry: Retry): void {
  const { id, failures } = retry.letter;
  if (failures < 2) return;
  derived.retries ??= new Map();
  if (derived.retries.has(id) || derived.retries.size < retriesMax) derived.retries.set(id, retry);
}

const forgetRetry: Rule<Letter> = ({ retries }, _, before, after) => {
  if (before && before.id !== after?.id) retries?.delete(before.id);
};

function all<Row>(...parts: Rule<Row>[]): Rule<Row> {
  return (derived, name, before, after, id) => {
    for (const part of parts) part(derived, name, before, after, id);
  };
}

const dueTime = ({ at }: Letter): number => at;
const lastTick = ({ until }: { readonly until?: number | undefined }): number | undefined => until;

/** The rules of the tables that have any. */
export const rules = {
  inboxes: all(indexed('inboxes', dueTime), counted('inboxes'), announced('inboxes'), forgetRetry),
  timers: all(indexed('timers', dueTime), counted('timers'), announced('timers'), forgetRetry),
  failed: counted('failed'),
  memos: all<KeptMemo>(
    indexed('memos', ({ root, until }) => (root === undefined ? until : undefined)),
    indexed('neededMemos', ({ root, until }) => (root === undefined ? undefined : until)),
    ({ totals }, id, _, memo) => {
      if (id === numberedCallsMark) totals.hasNumberedCalls = memo !== undefined;
    },
  ),
  journals: all<JournalRow>(
    indexed('openJournals', ({ failure }) => (failure ? undefined : 0)),
    indexed('journals', lastTick),
  ),
  receipts: indexed('receipts', lastTick),
  clients: indexed('clients', lastTick),
};
