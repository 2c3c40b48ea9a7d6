/**
 * A retry needs the receipt or the failed journal of its call, also after the object's removal. So the removal only
 * *withholds* their contents: it leaves a mark, and moves the rest to a row of `Rows.items` that no backup copies.
 *
 * Invariants: that row ends with its mark. The mark alone, as after a restore, keeps the call from running twice.
 */
import type { Codec } from '../../api/index.js';
import { pack, sizeOf, unpack } from '../../common/packing.js';
import { dataIn, erasedAnswer, isError } from '../answer.js';
import { areas } from '../collections/layout.js';
import { unseenAmong } from '../journal/plan.js';
import type { JournalRecord, JournalRow } from '../journal/records.js';
import type { Receipt } from '../receipts/records.js';
import type { Rows } from '../rows/rows.js';
import { isDead, moveLead, tagOf } from './leads.js';

/** Returns the mark to put in the receipt's place. It needs no load. */
export function withholdReceipt(
  { items }: Rows,
  holder: string,
  id: string,
  { digest, answer, until }: Receipt,
): Receipt {
  const lead = `${areas.withheld}r${id} ${tagOf(holder)}`;
  items.put(lead, dataIn(answer));
  return {
    digest,
    answer: erasedAnswer,
    until,
    lead,
    withheld: { isError: isError(answer), bytes: sizeOf(dataIn(answer)) },
  };
}

/** A receipt with its answer, if that is still there. */
export function wholeReceipt({ items }: Rows, receipt: Receipt): Receipt {
  const { withheld, lead } = receipt;
  const data = withheld && items.get(lead as string);
  return data === undefined ? receipt : { ...receipt, answer: [withheld?.isError ? 'error' : 'result', data] };
}

/** Replaces a failed journal by its mark, and returns its size. A call that has undone its work can run from that alone. */
export function withholdJournal(codec: Codec, rows: Rows, id: string, journal: JournalRow): number {
  const { key, head, failure, orphan, until, isErased = false } = journal;
  const entries = new Map(rows.entries.range(id));
  const isUndone =
    !isErased && failure?.next === 'afresh' && unseenAmong([...entries.values()], head.attempt).length === 0;
  const contents = pack(codec, { key, head, failure, orphan, isErased, entries } satisfies JournalRecord);
  const lead = `${areas.withheld}j${id}`;
  for (const name of entries.keys()) rows.entries.delete(id, name);
  moveLead(rows, journal.lead);
  rows.items.put(lead, contents);
  rows.journals.put(id, {
    key: tagOf(key),
    head: { ...head, call: '', initial: undefined },
    failure: { answer: erasedAnswer, next: 'afresh' },
    until,
    lead,
    isErased: !isUndone,
  });
  return sizeOf(contents);
}

/** The journal that a mark stands for. Undefined for any other row, and after a restore. */
export function withheldJournal(codec: Codec, { items }: Rows, { lead, until }: JournalRow): JournalRecord | undefined {
  const contents = lead?.startsWith(areas.withheld) ? items.get(lead) : undefined;
  return contents === undefined ? undefined : { ...(unpack(codec, contents) as JournalRecord), until };
}

/** True if this call's journal is from before a removal of its object. A letter outlasts that. */
export function isOfRemoved(rows: Rows, id: string): boolean {
  const journal = rows.journals.get(id);
  if (!journal) return false;
  const { isRevived, orphan, head } = journal;
  if (isRevived || journal.lead?.startsWith(areas.withheld)) return true;
  if (orphan === undefined && head.source.kind === 'letter') return false;
  const lead = (orphan === undefined ? journal : rows.failed.get(orphan))?.lead;
  return lead !== undefined && isDead(rows, lead);
}

/** Puts such a journal back, since its call goes on. */
export function reviveJournal(codec: Codec, rows: Rows, id: string): void {
  const row = rows.journals.get(id);
  if (!row || !isOfRemoved(rows, id)) return;
  if (!row.lead?.startsWith(areas.withheld)) return rows.journals.put(id, { ...row, isRevived: true });
  const whole = withheldJournal(codec, rows, row);
  if (!whole) return;
  const { entries, ...journal } = whole;
  moveLead(rows, row.lead);
  // an orphan's letter has gone with the removal
  rows.journals.put(id, { ...journal, orphan: undefined, isRevived: true });
  for (const [name, entry] of entries) rows.entries.put(id, name, entry);
}
