/**
 * Compares, unites and bounds the version vectors that say what has gone into states (see host/replica/merging.ts). In
 * doubt a state counts as not contained, so it is merged. A *mark* is an entry whose key begins with `~`: a hash that
 * stands for a delivery order, or for a whole merged state.
 */
import { createHash } from 'node:crypto';
import { ancestorsMax } from '../../../../lib/limits.js';
import type { MergedContents } from '../../host/replica/merging.js';

/** A short key for a text of any length. */
export function keyOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 16);
}

const isMark = (key: string): boolean => key.startsWith('~');

/** A mark that stands for all ordinary entries. It is the same at all members of a component. */
function markOfAll(contents: MergedContents): string {
  const entries = [...contents].filter(([key]) => !isMark(key));
  return `~${keyOf(entries.map(String).sort().join())}`;
}

/** Raises an entry, and makes it the youngest. */
export function raise(contents: MergedContents, key: string, number: number): void {
  const highest = Math.max(number, contents.get(key) ?? 0);
  contents.delete(key);
  contents.set(key, highest);
}

/**
 * Adds the contents of a merged state. It also adds a mark for that state as a whole, which outlasts the single
 * entries.
 */
export function unite(own: MergedContents, other: MergedContents): void {
  for (const [key, number] of other) raise(own, key, number);
  raise(own, markOfAll(other), 0);
}

/**
 * If there are too many entries, replaces the oldest by one hash of them. Only a state that had them all has that hash.
 */
export function shorten(contents: MergedContents): void {
  if (contents.size <= ancestorsMax) return;
  const oldest = [...contents].slice(0, -ancestorsMax / 2);
  for (const [key] of oldest) contents.delete(key);
  raise(contents, keyOf(oldest.join()), 1);
}

/** True if everything that has gone into `other` has gone into `own`. */
export function contains(own: MergedContents, other: MergedContents): boolean {
  const isMerged = own.has(markOfAll(other));
  return [...other].every(([key, number]) =>
    isMark(key) ? number === 0 || own.has(key) : isMerged || (own.get(key) ?? 0) >= number,
  );
}
