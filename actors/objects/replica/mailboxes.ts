/**
 * A replica's inboxes, timers and failed letters.
 *
 * Invariants: no box is empty. A letter that ends takes its journal along.
 */
import type { KeyedContext } from '../../sharding/index.js';
import type { Box, BoxName, EffectOf, Letter, LetterEffect, Shared, Slot } from './records.js';

/** For a box that a coordinator has searched: none of its letters is due before this time. It is not replicated. */
export const quietUntil = new WeakMap<Box, number>();

/** Puts a letter into a key's box. One that replaces another keeps its place in the order. */
export function put(boxes: Map<string, Box>, key: string, letter: Letter, slot: Slot = letter.id): void {
  const box = boxes.get(key) ?? new Map<Slot, Letter>();
  boxes.set(key, box.set(slot, letter));
  if (letter.at < (quietUntil.get(box) ?? -Infinity)) quietUntil.set(box, letter.at);
}

/** Takes a letter out of a key's box, and leaves its journal. */
export function take(boxes: Map<string, Box> | undefined, key: string, slot: Slot): void {
  const box = boxes?.get(key);
  if (box?.delete(slot) && box.size === 0) boxes?.delete(key);
}

function dropJournal(shared: Shared, letter: Letter | undefined): void {
  if (letter?.journal !== undefined) shared.journals?.delete(letter.journal);
}

/** Ends the letter in a slot, and the failed timer of that name. The slot itself stays. */
function vacate(shared: Shared, box: BoxName, key: string, slot: Slot): void {
  dropJournal(shared, shared[box].get(key)?.get(slot));
  const failed = shared.named?.get(key)?.get(slot);
  if (failed) discardFailed(shared, failed.id);
}

/** The effect that ends a letter. A repeating timer makes way for its first tick after `now`. */
export function endOf(box: BoxName, slot: Slot, { call, repeat }: Letter, now: number): LetterEffect {
  if (!repeat) return { kind: 'take', box, slot };
  const [every, since] = repeat;
  const at = since + every * (1 + Math.floor(Math.max(0, now - since) / every));
  return { kind: 'after', at, call, name: String(slot), every };
}

/** Applies `after`. */
export function setTimer(shared: Shared, { at, call, name, every }: EffectOf<'after'>, ctx: KeyedContext): void {
  const letter = { id: ctx.stamp(), call, source: null, at, failures: 0 };
  if (name !== undefined) vacate(shared, 'timers', ctx.key, name);
  put(shared.timers, ctx.key, every ? { ...letter, repeat: [every, at] } : letter, name);
}

/** Applies `take`. */
export function endLetter(shared: Shared, { box, slot }: EffectOf<'take'>, key: string): void {
  vacate(shared, box, key, slot);
  take(shared[box], key, slot);
}

/** Applies `fail`. */
export function failLetter(shared: Shared, effect: EffectOf<'fail'>, { key, time }: KeyedContext): void {
  const { box, slot, why, retryAt, name } = effect;
  const letter = shared[box].get(key)?.get(slot);
  if (!letter) return;
  if (retryAt !== undefined)
    return put(shared[box], key, { ...letter, at: retryAt, failures: letter.failures + 1 }, slot);
  shared.failed.set(letter.id, { ...letter, at: time, key, why, ...(name && { name }) });
  if (name) {
    shared.named ??= new Map();
    put(shared.named, key, letter, name);
  }
  take(shared[box], key, slot);
}

/** Ends all timers of a key. */
export function removeTimers(shared: Shared, key: string): void {
  for (const { id } of shared.named?.get(key)?.values() ?? []) discardFailed(shared, id);
  for (const letter of shared.timers.get(key)?.values() ?? []) dropJournal(shared, letter);
  shared.timers.delete(key);
}

/** True if a letter waits or has failed. */
export function hasLetter({ failed, inboxes, timers }: Shared, key: string, id: number): boolean {
  if (failed.has(id) || inboxes.get(key)?.has(id)) return true;
  return [...(timers.get(key)?.values() ?? [])].some((timer) => timer.id === id);
}

function takeFailed(shared: Shared, id: number): ReturnType<Shared['failed']['get']> {
  const letter = shared.failed.get(id);
  shared.failed.delete(id);
  if (letter?.name !== undefined) take(shared.named, letter.key, letter.name);
  return letter;
}

/** Ends a failed letter. False if there is none. */
export function discardFailed(shared: Shared, id: number): boolean {
  const letter = takeFailed(shared, id);
  dropJournal(shared, letter);
  return letter !== undefined;
}

/** Lets a failed letter run again, afresh if it gets a new generation. False if there is none. */
export function retryFailed(shared: Shared, id: number, newGeneration: number | undefined): boolean {
  const failed = takeFailed(shared, id);
  if (!failed) return false;
  const { key, call, failures, name, journal } = failed;
  const generation = newGeneration ?? failed.generation;
  const kept = { ...(journal && { journal, retriedAt: failures + 1 }), ...(generation && { generation }) };
  const letter = { id, call, source: null, at: 0, failures: failures + 1, ...kept };
  put(name === undefined ? shared.inboxes : shared.timers, key, letter, name);
  shared.lastLetter = Math.max(shared.lastLetter, id);
  return true;
}
