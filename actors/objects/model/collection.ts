/** `collection`, and the check of a definition's collections. */
import { checkFunction, checkOptions, invalid } from '../../groups/errors/checks.js';
import type { CollectionDefinition, RowKey } from './collection-types.js';
import { checkDefaults } from './defaults.js';
import { checkSchema } from './schema.js';

/**
 * Declares ordered rows that each object of a type has beside its state. A commit ships only those that have changed.
 *
 * @example
 * ```ts
 * const room = defineObject({
 *   state: () => ({ count: 0 }),
 *   collections: { lines: collection<number, string>() },
 *   methods: { say: (ctx, text: string) => ctx.collections.lines.set(++ctx.state.count, text) },
 * });
 * ```
 */
export function collection<Key extends RowKey = RowKey, Value = unknown>(
  options: Pick<CollectionDefinition<Key, Value>, 'schema' | 'upgrade' | 'defaults'> = {},
): CollectionDefinition<Key, Value> {
  checkOptions('collection', options, ['schema', 'upgrade', 'defaults']);
  checkSchema(options);
  checkDefaults(options.defaults);
  if (options.upgrade !== undefined) checkFunction('upgrade', options.upgrade);
  return options;
}

/** Throws `InvalidOption`. */
export function checkCollections(collections: unknown = {}): void {
  if (typeof collections !== 'object' || collections === null || Array.isArray(collections))
    throw invalid('collections', 'an object such as { lines: collection() }', collections);
  for (const [name, each] of Object.entries(collections)) {
    if (!/^[\p{L}\p{N}_$-]{1,64}$/u.test(name))
      throw invalid("a collection's name", 'up to 64 letters and digits', name);
    if (typeof each !== 'object' || each === null || Symbol.iterator in each)
      throw invalid(`the collection '${name}'`, 'a result of collection()', each);
    collection(each as CollectionDefinition<RowKey>);
  }
}
