/**
 * A replica's journals.
 *
 * Invariants: only its own run ends an open journal. A failed one ends with its letter, with its memo, or at its tick.
 */
import type { Codec } from '../../groups/api/index.js';
import type { KeyedContext } from '../../sharding/index.js';
import { assertNever, must } from '../model/assert.js';
import type { JournalEffect, JournalRecord, JournalRow } from './records/journals.js';
import type { EffectOf } from './records/shard.js';
import { moveBackReference } from './rows/back-references.js';
import type { Rows } from './rows/rows.js';
import { isWithheld, withholdEntry } from './withheld.js';

/** Applies one part of a commit. */
export function applyToJournals(codec: Codec, rows: Rows, effect: JournalEffect, ctx: KeyedContext): void {
  switch (effect.kind) {
    case 'journal-open':
      return open(rows, effect, ctx.key);
    case 'journal-entry':
      return putEntry(codec, rows, effect);
    case 'journal-fail':
      return fail(rows, effect);
    case 'journal-orphan':
      return keepAsFailed(rows, effect, ctx);
    case 'journal-close':
      return close(rows, effect.id);
    case 'straggler':
      return rows.stragglers.put(effect.id, { ...effect.straggler, key: ctx.key });
    case 'straggler-end':
      if (rows.stragglers.get(effect.id)?.ticket === effect.ticket) rows.stragglers.delete(effect.id);
      return;
    default:
      return assertNever(effect);
  }
}

function open(rows: Rows, { id, head, dropped }: EffectOf<'journal-open'>, key: string): void {
  const before = rows.journals.get(id);
  moveBackReference(rows, before?.lead);
  for (const name of dropped) rows.entries.delete(id, name);
  // a restored log may end before the retry has written its entries again
  const journal = { key, head, orphan: before?.orphan, ...(before?.isErased && { isErased: true }) };
  if (head.source.kind !== 'letter') return rows.journals.put(id, adopt(rows, journal));
  rows.journals.put(id, journal);
  const { box, slot } = head.source;
  const letter = must(rows[box].get(key, slot), 'a letter stays in its box while it runs');
  rows[box].put(key, slot, { ...letter, journal: id });
}

function putEntry(codec: Codec, rows: Rows, { id, entry }: EffectOf<'journal-entry'>): void {
  const journal = must(rows.journals.get(id), 'an entry follows the opening of its journal');
  if (isWithheld(journal)) withholdEntry(codec, rows, id, journal, entry);
  else rows.entries.put(id, entry.name, entry);
}

function fail(rows: Rows, { id, failure, ticks, lead }: EffectOf<'journal-fail'>): void {
  const before = rows.journals.get(id);
  // an operator may have removed an orphan just before its caller has come back
  if (!before) return;
  const journal = lead === undefined ? before : { ...before, lead };
  moveBackReference(rows, before.lead, journal.lead);
  if (ticks === undefined) rows.journals.put(id, { ...journal, failure });
  else rows.journals.put(id, { ...adopt(rows, journal), failure, until: rows.counters.tick + ticks });
}

function keepAsFailed(rows: Rows, { id, why, lead }: EffectOf<'journal-orphan'>, ctx: KeyedContext): void {
  const journal = must(rows.journals.get(id), 'an orphan has a journal');
  const letter = { id: ctx.stamp(), call: journal.head.call, source: null, at: ctx.time, failures: 0 };
  rows.failed.put(letter.id, { ...letter, key: journal.key, why, journal: id, ...(lead && { lead }) });
  moveBackReference(rows, undefined, lead, String(letter.id));
  rows.journals.put(id, { ...journal, orphan: letter.id });
}

function close(rows: Rows, id: string): void {
  const journal = rows.journals.get(id);
  if (journal) adopt(rows, journal);
  deleteJournal(rows, id);
}

/** An orphan that has a caller again needs no operator. Ends its letter, and returns the journal without that. */
function adopt(rows: Rows, journal: JournalRow): JournalRow {
  if (journal.orphan === undefined) return journal;
  const { failed, inboxes } = rows;
  moveBackReference(rows, failed.get(journal.orphan)?.lead);
  if (failed.get(journal.orphan)) failed.delete(journal.orphan);
  else inboxes.delete(journal.key, journal.orphan);
  return { ...journal, orphan: undefined };
}

/** Removes a journal and its entries. */
export function deleteJournal(rows: Rows, id: string): void {
  const { journals, entries } = rows;
  moveBackReference(rows, journals.get(id)?.lead);
  for (const [name] of entries.range(id)) entries.delete(id, name);
  journals.delete(id);
}

/** Ends the journal of an inner call whose memo has ended, unless that call runs again just now. */
export function dropFailedJournal(rows: Rows, id: string): void {
  if (rows.journals.get(id)?.failure) deleteJournal(rows, id);
}

/** Ends the failed journals whose time is up. */
export function expireJournals(rows: Rows, tick: number): void {
  for (const { name } of rows.derived.indexes.journals.upTo(tick, undefined, rows.sweepMax)) deleteJournal(rows, name);
}

/** A journal with its entries. */
export function journalIn({ journals, entries }: Rows, id: string): JournalRecord | undefined {
  const journal = journals.size > 0 ? journals.get(id) : undefined;
  return journal && { ...journal, entries: new Map(entries.range(id)) };
}

/** True if this journal may still repeat an inner call. */
export function hasJournal({ journals, stragglers }: Rows, id: string): boolean {
  return journals.get(id) !== undefined || [...stragglers.range()].some(([, { journal }]) => journal === id);
}
