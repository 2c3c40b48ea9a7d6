/**
 * Takes the contents out of what a replica remembers of a removed object's calls.
 *
 * Invariant: whatever keeps a call from running twice stays.
 */
import type { Codec } from '../../groups/api/index.js';
import { erasedAnswer, hasContents } from '../model/answer.js';
import { eraseLastingReceipt, isLastingHolder } from './lasting-receipts.js';
import { discardFailed } from './mailboxes.js';
import { bytesOf } from './receipts.js';
import type { JournalRow } from './records/journals.js';
import { type EffectOf, type Slot, weightOf } from './records/shard.js';
import { areas } from './rows/areas.js';
import { asQuestion, moveBackReference, targetOf } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';
import { isWithheld, withholdJournal, withholdReceipt } from './withheld.js';

/** Erases the row of a back reference that has been deleted, and returns about its size. A dry run goes on without the row. */
export function followLead(codec: Codec, rows: Rows, lead: string, value: string): number {
  const { table, id } = targetOf(lead);
  if (table === 'r') return eraseReceipt(codec, rows, value.slice(1), id);
  if (table === 'f') return eraseLetter(codec, rows, Number(value.slice(1)), Number(id));
  if (table === 'm') {
    const memo = rows.memos.get(id);
    if (!memo) return 0;
    rows.memos.put(id, { ...memo, lead: asQuestion(lead) });
    moveBackReference(rows, undefined, asQuestion(lead));
    return weightOf(memo.answer);
  }
  const journal = rows.journals.get(id);
  return journal ? eraseJournal(codec, rows, id, journal) : 0;
}

/** Erases the journal of a call, and its letter if it is an orphan. A send stays in the failed list, since it is a message. */
export function eraseCall(codec: Codec, rows: Rows, id: string): void {
  const journal = rows.journals.get(id);
  if (!journal || isWithheld(journal)) return;
  const letterId = letterOf(journal);
  const letter = typeof letterId === 'number' ? rows.failed.get(letterId) : undefined;
  if (journal.orphan === undefined && (letter || journal.isErased))
    return void withholdJournal(codec, rows, id, journal);
  moveBackReference(rows, journal.lead);
  eraseJournal(codec, rows, id, journal);
  if (letter?.lead === undefined) return;
  moveBackReference(rows, letter.lead);
  followLead(codec, rows, letter.lead, `.${letter.id}`);
}

/** The slot of the letter with which a journal ends. One that its caller has adopted ends at a tick instead. */
function letterOf({ orphan, until, head: { source } }: JournalRow): Slot | undefined {
  return orphan ?? (source.kind === 'letter' && until === undefined ? source.slot : undefined);
}

/** A letter in the inbox outlasts the removal, and needs its journal. A failed one has the next back reference. */
function eraseJournal(codec: Codec, rows: Rows, id: string, journal: JournalRow): number {
  if (letterOf(journal) === undefined) return withholdJournal(codec, rows, id, journal);
  rows.journals.put(id, { ...journal, lead: undefined, hasOutlived: true });
  return weightOf(journal);
}

function eraseReceipt(codec: Codec, rows: Rows, holder: string, id: string): number {
  if (isLastingHolder(holder)) return eraseLastingReceipt(codec, rows, id);
  const receipt = rows.receipts.get(holder, id);
  if (!receipt) return 0;
  rows.receipts.put(holder, id, withholdReceipt(rows, holder, id, receipt));
  return bytesOf(receipt);
}

/** The caller of an orphan may come back within so many ticks. */
function eraseLetter(codec: Codec, rows: Rows, id: number, ticks: number): number {
  const letter = rows.failed.get(id);
  const journal = letter?.journal === undefined ? undefined : rows.journals.get(letter.journal);
  if (letter?.journal === undefined || journal?.orphan !== id) {
    discardFailed(rows, id);
    return weightOf(letter);
  }
  rows.failed.delete(id);
  return withholdJournal(codec, rows, letter.journal, { ...journal, until: rows.counters.tick + ticks });
}

/** The letters of an old log have no back references until their shard is stored. This looks for a key's among the oldest. */
export function eraseOldLetters(rows: Rows, key: string, most: number): void {
  if (rows.failed.size === 0 || rows.items.get(areas.noOldLetters) !== undefined) return;
  let hasOld = false;
  for (const [id, letter] of rows.failed.range()) {
    if (most-- === 0) break;
    if (letter.lead !== undefined) continue;
    hasOld = true;
    if (letter.key === key && letter.journal === undefined) discardFailed(rows, id);
  }
  if (!hasOld) rows.items.put(areas.noOldLetters, 0);
}

/** Erases a memo on which nobody depends, unless it has been replaced since that was asked. */
export function eraseMemo(rows: Rows, lead: string): void {
  const { id } = targetOf(lead);
  const memo = rows.memos.get(id);
  moveBackReference(rows, lead);
  if (memo?.lead === lead) rows.memos.put(id, { ...memo, answer: erasedAnswer, lead: undefined });
}

/** For a node that has left. */
export function eraseAnswers({ answers }: Rows, client: string): void {
  for (const [number, answer] of [...answers.range(client)])
    if (hasContents(answer)) answers.put(client, number, erasedAnswer);
}

/** Applies `forget-others`. */
export function forgetOthers({ sessions, answers }: Rows, { client, below, open }: EffectOf<'forget-others'>): void {
  for (const [number] of answers.range(client))
    if (number < below && !open.includes(number)) answers.delete(client, number);
  if (answers.sizeOf(client) === 0) sessions.delete(client);
}
