/**
 * A replica's journals.
 *
 * Invariants: only its own run ends an open journal. A failed one ends with its letter, with its memo, or at its tick.
 */
import type { KeyedContext } from '../../sharding/index.js';
import { assertNever, must } from '../assert.js';
import type { Entry, JournalEffect, JournalRecord } from '../journal/records.js';
import { put, take } from './mailboxes.js';
import type { EffectOf, Shared } from './records.js';

/** Applies one part of a commit. */
export function applyToJournals(shared: Shared, effect: JournalEffect, ctx: KeyedContext): void {
  const journal = shared.journals?.get(effect.id);
  switch (effect.kind) {
    case 'journal-open':
      return open(shared, effect, ctx.key);
    case 'journal-entry':
      must(journal, 'an entry follows the opening of its journal').entries.set(effect.entry.name, effect.entry);
      return;
    case 'journal-fail':
      // an operator may have removed an orphan just before its caller has come back
      if (journal) fail(shared, journal, effect);
      return;
    case 'journal-orphan':
      return keepAsFailed(shared, must(journal, 'an orphan has a journal'), effect, ctx);
    case 'journal-close':
      if (journal) adopt(shared, journal);
      shared.journals?.delete(effect.id);
      return;
    case 'straggler':
      shared.stragglers ??= new Map();
      shared.stragglers.set(effect.id, { ...effect.straggler, key: ctx.key });
      return;
    case 'straggler-end':
      if (shared.stragglers?.get(effect.id)?.ticket === effect.ticket) shared.stragglers.delete(effect.id);
      return;
    default:
      return assertNever(effect);
  }
}

function open(shared: Shared, { id, head, dropped }: EffectOf<'journal-open'>, key: string): void {
  shared.journals ??= new Map();
  const { entries = new Map<string, Entry>(), orphan } = shared.journals.get(id) ?? {};
  const journal = { key, head, entries, orphan };
  for (const name of dropped) entries.delete(name);
  shared.journals.set(id, journal);
  if (head.source.kind !== 'letter') return adopt(shared, journal);
  const { box, slot } = head.source;
  const letter = must(shared[box].get(key)?.get(slot), 'a letter stays in its box while it runs');
  put(shared[box], key, { ...letter, journal: id }, slot);
}

function fail(shared: Shared, journal: JournalRecord, { failure, ticks }: EffectOf<'journal-fail'>): void {
  journal.failure = failure;
  if (ticks === undefined) return;
  journal.until = shared.tick + ticks;
  adopt(shared, journal);
}

function keepAsFailed(
  shared: Shared,
  journal: JournalRecord,
  effect: EffectOf<'journal-orphan'>,
  ctx: KeyedContext,
): void {
  const letter = { id: ctx.stamp(), call: journal.head.call, source: null, at: ctx.time, failures: 0 };
  shared.failed.set(letter.id, { ...letter, key: journal.key, why: effect.why, journal: effect.id });
  journal.orphan = letter.id;
}

/** An orphan that has a caller again needs no operator. */
function adopt(shared: Shared, journal: JournalRecord): void {
  if (journal.orphan === undefined) return;
  shared.failed.delete(journal.orphan);
  take(shared.inboxes, journal.key, journal.orphan);
  journal.orphan = undefined;
}

/** Ends the journal of an inner call whose memo has ended, unless that call runs again just now. */
export function dropFailedJournal({ journals }: Shared, id: string): void {
  if (journals?.get(id)?.failure) journals.delete(id);
}

/** Ends the failed journals whose time is up. */
export function expireJournals({ journals, tick }: Shared): void {
  for (const [id, { until = Infinity }] of journals ?? []) if (until <= tick) journals?.delete(id);
}

/** True if this journal may still repeat an inner call. */
export function hasJournal({ journals, stragglers }: Shared, id: string): boolean {
  return journals?.has(id) === true || [...(stragglers?.values() ?? [])].some(({ journal }) => journal === id);
}
