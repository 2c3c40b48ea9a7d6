/**
 * A replica's inboxes, timers and failed letters.
 *
 * Invariant: a letter that ends takes its journal along.
 */
import type { KeyedContext } from '../../sharding/index.js';
import { deleteJournal } from './journals.js';
import type { BoxName, EffectOf, FailedLetter, Letter, LetterEffect, Slot } from './records/shard.js';
import { isDead, moveBackReference } from './rows/back-references.js';
import { noteRetry } from './rows/derived.js';
import type { Rows } from './rows/rows.js';

function dropJournal(rows: Rows, letter: Letter | undefined): void {
  if (letter?.journal !== undefined) deleteJournal(rows, letter.journal);
}

/** Ends the letter in a slot, and the failed timer of that name. The slot itself stays. */
function vacate(rows: Rows, box: BoxName, key: string, slot: Slot): void {
  dropJournal(rows, rows[box].get(key, slot));
  const failed = rows.named.get(key, slot);
  if (failed) discardFailed(rows, failed.id);
}

/** The effect that ends a letter. A repeating timer makes way for its first tick after `now`. */
export function endOf(box: BoxName, slot: Slot, { call, repeat }: Letter, now: number): LetterEffect {
  if (!repeat) return { kind: 'take', box, slot };
  const [every, since] = repeat;
  const at = since + every * (1 + Math.floor(Math.max(0, now - since) / every));
  return { kind: 'after', at, call, name: String(slot), every };
}

/** Applies `after`. */
export function setTimer(rows: Rows, { at, call, name, every }: EffectOf<'after'>, ctx: KeyedContext): void {
  const once = { id: ctx.stamp(), call, source: null, at, failures: 0 };
  const letter: Letter = every ? { ...once, repeat: [every, at] } : once;
  if (name === undefined) return rows.timers.add(ctx.key, letter.id, letter);
  vacate(rows, 'timers', ctx.key, name);
  rows.timers.put(ctx.key, name, letter);
}

/** Applies `take`. */
export function endLetter(rows: Rows, { box, slot }: EffectOf<'take'>, key: string): void {
  vacate(rows, box, key, slot);
  rows[box].delete(key, slot);
}

/** Applies `fail`. */
export function failLetter(rows: Rows, effect: EffectOf<'fail'>, { key, time }: KeyedContext): void {
  const { box, slot, why, retryAt, name, lead } = effect;
  const letter = rows[box].get(key, slot);
  if (!letter) return;
  if (retryAt !== undefined) {
    const postponed = { ...letter, at: retryAt, failures: letter.failures + 1 };
    rows[box].put(key, slot, postponed);
    return noteRetry(rows.derived, { box, key, slot, letter: postponed, why });
  }
  rows.failed.put(letter.id, { ...letter, at: time, key, why, ...(name && { name }), ...(lead && { lead }) });
  moveBackReference(rows, undefined, lead, String(letter.id));
  if (name) rows.named.put(key, name, letter);
  rows[box].delete(key, slot);
}

/** Ends all timers of a key. */
export function removeTimers(rows: Rows, key: string): void {
  for (const [, { id }] of rows.named.range(key)) discardFailed(rows, id);
  for (const [slot, letter] of rows.timers.range(key)) {
    dropJournal(rows, letter);
    rows.timers.delete(key, slot);
  }
}

/** True if a letter waits or has failed. */
export function hasLetter({ failed, inboxes, timers }: Rows, key: string, id: number): boolean {
  if (failed.get(id) ?? inboxes.get(key, id)) return true;
  return [...timers.range(key)].some(([, timer]) => timer.id === id);
}

function takeFailed(rows: Rows, id: number): FailedLetter | undefined {
  const letter = rows.failed.get(id);
  rows.failed.delete(id);
  moveBackReference(rows, letter?.lead);
  if (letter?.name !== undefined) rows.named.delete(letter.key, letter.name);
  return letter;
}

/** Ends a failed letter. False if there is none. */
export function discardFailed(rows: Rows, id: number): boolean {
  const letter = takeFailed(rows, id);
  dropJournal(rows, letter);
  return letter !== undefined;
}

/** Lets a failed letter run again, afresh if it gets a new generation. False if there is none, or its object was removed. */
export function retryFailed(rows: Rows, id: number, newGeneration: number | undefined): boolean {
  if (isDead(rows, rows.failed.get(id)?.lead)) return false;
  const failed = takeFailed(rows, id);
  if (!failed) return false;
  const { key, call, failures, name, journal } = failed;
  const generation = newGeneration ?? failed.generation;
  const kept = { ...(journal && { journal, retriedAt: failures + 1 }), ...(generation && { generation }) };
  const letter = { id, call, source: null, at: 0, failures: failures + 1, ...kept };
  if (name === undefined) rows.inboxes.put(key, id, letter);
  else rows.timers.put(key, name, letter);
  rows.counters.lastLetter = Math.max(rows.counters.lastLetter, id);
  return true;
}
