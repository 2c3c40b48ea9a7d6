/** `watchQuery` and `readQuery`: the pages of a gateway's named queries. */
import { bodyOf } from './json.js';
import { placeOf } from './place.js';
import type { Live, QueryOptions, QueryPage, Shortened } from './types.js';

/**
 * A page of a query, as it changes. Equal options give the same object.
 *
 * @example
 * ```ts
 * import { watchQuery } from 'nact-groups/client';
 * const follow = (orders: { '~queries': { mine: { input: undefined; value: number } } }) =>
 *   watchQuery(orders, 'mine', { limit: 20 }, ({ items }) => console.log(items));
 * ```
 */
export function watchQuery<
  Queries extends Record<Name, Record<'input' | 'value', unknown>>,
  Name extends keyof Queries,
>(
  objects: { readonly '~queries': Queries },
  name: Name,
  ...options: Shortened<[QueryOptions<Queries[Name]['input']>]>
): Live<QueryPage<Queries[Name]['value']>>;
/** Calls `next` with the present page and later ones, until the result is called. */
export function watchQuery<
  Queries extends Record<Name, Record<'input' | 'value', unknown>>,
  Name extends keyof Queries,
>(
  objects: { readonly '~queries': Queries },
  name: Name,
  options: QueryOptions<Queries[Name]['input']>,
  next: (page: QueryPage<Queries[Name]['value']>) => void,
  error?: (error: unknown) => void,
): () => void;
export function watchQuery(
  objects: unknown,
  name: unknown,
  options?: unknown,
  next?: (page: never) => void,
  error?: (error: unknown) => void,
): unknown {
  return placeOf(objects).observe(`:query:${encodeURIComponent(bodyOf([name, options]))}`, next, error);
}

/**
 * The present page of a query. For the next, pass its `cursor` with the same input.
 *
 * @example
 * ```ts
 * import { readQuery } from 'nact-groups/client';
 * const older = (orders: { '~queries': { mine: { input: undefined; value: number } } }, cursor: string) =>
 *   readQuery(orders, 'mine', { cursor });
 * ```
 */
export function readQuery<Queries extends Record<Name, Record<'input' | 'value', unknown>>, Name extends keyof Queries>(
  objects: { readonly '~queries': Queries },
  name: Name,
  ...options: Shortened<[QueryOptions<Queries[Name]['input']>, AbortSignal | undefined]>
): Promise<QueryPage<Queries[Name]['value']>>;
export function readQuery(objects: unknown, name: unknown, options?: unknown, signal?: AbortSignal): unknown {
  return placeOf(objects).ask(':query', [name, options], signal);
}
