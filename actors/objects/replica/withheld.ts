/**
 * A retry needs the receipt or the journal of its call, also after the object's removal. So the removal only
 * *withholds* their contents: it leaves a mark, and moves the rest to a row of `Rows.items` that no backup copies.
 *
 * Invariants: that row ends with its mark. The mark alone, as after a restore, keeps the call from running twice.
 */
import type { Codec } from '../../groups/api/index.js';
import { pack, sizeOf, unpack } from '../../storage/codec/packed.js';
import { dataIn, erasedAnswer, isError } from '../model/answer.js';
import { type Entry, type JournalRecord, type JournalRow, unseenAmong } from './records/journals.js';
import type { Receipt } from './records/receipts.js';
import { areas } from './rows/areas.js';
import { moveBackReference, tagOf } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';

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

/** Replaces a journal by its mark, and returns its size. A call that has undone its work can run from that alone. */
export function withholdJournal(codec: Codec, rows: Rows, id: string, journal: JournalRow): number {
  const { key, head, failure, orphan, until, isErased = false } = journal;
  const entries = new Map(rows.entries.range(id));
  const isUndone =
    !isErased && failure?.next === 'afresh' && unseenAmong([...entries.values()], head.attempt).length === 0;
  const contents = pack(codec, { key, head, failure, orphan, isErased, entries } satisfies JournalRecord);
  const lead = `${areas.withheld}j${id}`;
  for (const name of entries.keys()) rows.entries.delete(id, name);
  moveBackReference(rows, journal.lead);
  rows.items.put(lead, contents);
  rows.journals.put(id, {
    // after a restore it is a mark already
    key: head.call === '' ? key : tagOf(key),
    head: { ...head, call: '', initial: undefined },
    failure: failure && { answer: erasedAnswer, next: 'afresh' },
    until,
    lead,
    isErased: !isUndone,
  });
  return sizeOf(contents);
}

/** True for the mark of a journal. */
export function isWithheld({ lead }: JournalRow): boolean {
  return lead !== undefined && lead.startsWith(areas.withheld);
}

function laterKey(id: string, place: number): string {
  return `${areas.withheld}e${id} ${place}`;
}

/** Adds an entry to a withheld journal whose call runs. It gets a row of its own, since the journal may be large. */
export function withholdEntry(codec: Codec, rows: Rows, id: string, mark: JournalRow, entry: Entry): void {
  const { laterEntries = 0 } = mark;
  rows.items.put(laterKey(id, laterEntries), pack(codec, entry));
  rows.journals.put(id, { ...mark, laterEntries: laterEntries + 1 });
}

/** The journal that a mark stands for. Undefined for any other row, and after a restore. */
export function withheldJournal(
  codec: Codec,
  { items }: Rows,
  id: string,
  mark: JournalRow,
): JournalRecord | undefined {
  const contents = isWithheld(mark) ? items.get(mark.lead as string) : undefined;
  if (contents === undefined) return undefined;
  const { until, laterEntries = 0 } = mark;
  const journal = unpack(codec, contents) as JournalRecord;
  for (let place = 0; place < laterEntries; place++) {
    const packed = items.get(laterKey(id, place));
    // a dry run goes on, so that all rows are fetched together
    if (packed === undefined) continue;
    const entry = unpack(codec, packed) as Entry;
    journal.entries.set(entry.name, entry);
  }
  return { ...journal, until, hasOutlived: true };
}

/** The reverse of {@link withholdJournal}, for the time of one commit. */
export function putJournalBack(codec: Codec, rows: Rows, id: string, mark: JournalRow): void {
  const { entries, ...journal } = withheldJournal(codec, rows, id, mark) ?? { ...mark, entries: [] };
  moveBackReference(rows, mark.lead);
  for (let place = 0; place < (mark.laterEntries ?? 0); place++) rows.items.delete(laterKey(id, place));
  // an orphan's letter has gone with the removal
  rows.journals.put(id, { ...journal, orphan: undefined, lead: undefined });
  for (const [name, entry] of entries) rows.entries.put(id, name, entry);
}
