/** `watchRange`: some rows of an object's collection in a page. */
import { bodyOf } from './json.js';
import { placeOf } from './place.js';
import type { Json, Live, WatchedRange } from './types.js';

/**
 * The rows in a range of a collection, as they change. An equal range gives the same object.
 *
 * @example
 * ```ts
 * import { watchRange } from 'nact-groups/client';
 * const follow = (hall: Remote<never, {}, never, never, { lines: [number, string] }>) =>
 *   watchRange(hall, 'lines', { reverse: true, limit: 50 }).subscribe(console.log);
 * ```
 */
export function watchRange<Rows extends Record<Name, [unknown, unknown]>, Name extends keyof Rows>(
  ref: { readonly '~rows': Rows },
  name: Name,
  range?: WatchedRange<Rows[Name][0]>,
): Live<Json<Rows[Name]>[]>;
/** Calls `next` with the present rows and later ones, until the result is called or the ref's signal aborts. */
export function watchRange<Rows extends Record<Name, [unknown, unknown]>, Name extends keyof Rows>(
  ref: { readonly '~rows': Rows },
  name: Name,
  range: WatchedRange<Rows[Name][0]>,
  next: (rows: Json<Rows[Name]>[]) => void,
  error?: (error: unknown) => void,
): () => void;
export function watchRange(
  ref: unknown,
  name: unknown,
  range?: unknown,
  next?: (rows: never) => void,
  error?: (error: unknown) => void,
): unknown {
  return placeOf(ref).observe(`:rows:${encodeURIComponent(bodyOf([name, range]))}`, next, error);
}
