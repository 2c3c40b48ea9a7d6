/** Collections as their users see them. */
import type { StandardSchemaV1 } from '@standard-schema/spec';

/**
 * The key of a row. Numbers come before dates, strings and arrays. Strings have the order of `<`, and arrays that of their items.
 *
 * @example
 * ```ts
 * const key: RowKey = ['ann', new Date(), 7];
 * ```
 */
export type RowKey = string | number | Date | readonly RowKey[];

/**
 * A key, or the first items of one that is an array. Those come before the key.
 *
 * @example
 * ```ts
 * const start: KeyStart<[user: string, at: Date]> = ['ann'];
 * ```
 */
export type KeyStart<Key> = Key extends readonly [...infer First, unknown]
  ? Readonly<Key> | (number extends Key['length'] ? First : KeyStart<First>)
  : Key;

/**
 * Some neighbouring rows. All bounds hold together, and mean the same in both directions.
 *
 * @example
 * ```ts
 * const older: RowRange<number> = { before: 120, reverse: true, limit: 50 };
 * ```
 */
export interface RowRange<Key = RowKey> {
  /** Only higher keys. */
  readonly after?: KeyStart<Key> | undefined;
  /** Only lower keys. */
  readonly before?: KeyStart<Key> | undefined;
  /** Only this key and higher ones. */
  readonly from?: KeyStart<Key> | undefined;
  /** Only this key and lower ones. */
  readonly to?: KeyStart<Key> | undefined;
  /** Only strings that begin with this text, or arrays that begin with these items. */
  readonly prefix?: (Key extends string ? string : Key extends readonly unknown[] ? KeyStart<Key> : never) | undefined;
  /** The highest key first. */
  readonly reverse?: boolean | undefined;
  /** The first so many, up to 10,000. Without it, a range of more than 10,000 rows fails with `too-large`. */
  readonly limit?: number | undefined;
}

/**
 * The ordered rows of one object, as a method sees them. It reads its own writes, and they commit with its state.
 *
 * @example
 * ```ts
 * const count = async (votes: Collection<string, number>, name: string) => votes.set(name, 1 + ((await votes.get(name)) ?? 0));
 * ```
 */
export interface Collection<Key, Value> {
  /** A copy of the value. Changing it changes no row. */
  get(this: void, key: Key): Promise<Value | undefined>;
  /** Stores a copy of the value, which may take `stateBytesMax`. */
  set(this: void, key: Key, value: Value): void;
  /** Removes the row, if there is one. */
  delete(this: void, key: Key): void;
  /** The rows of a range. It fails with `too-large` rather than leave any out. */
  list(this: void, range?: RowRange<Key>): Promise<[key: Key, value: Value][]>;
}

/**
 * Some fields of a value, and some of theirs.
 *
 * @inline
 */
type SomeOf<Value> = { readonly [Name in keyof Value]?: Partial<Value[Name]> };

/**
 * What `collection` returns.
 *
 * @example
 * ```ts
 * const lines: CollectionDefinition<number, string> = collection();
 * ```
 */
export interface CollectionDefinition<Key = unknown, Value = unknown> {
  /** Checks each row that is stored, and fills the defaults of new fields. It must be synchronous. */
  readonly schema?: StandardSchemaV1<unknown, Value> | undefined;
  /** Returns the present shape for a row that an earlier `version` of the object has written. Default: the row as it is. */
  upgrade?(this: void, value: never, from: { readonly key: Key; readonly version: number }): Value;
  /** Constants for the fields that a stored row lacks: `{ likes: 0 }`. */
  readonly defaults?: NoInfer<SomeOf<Value>> | undefined;
  /** Only carries the types. */
  readonly '~row'?: [key: Key, value: Value];
}

/**
 * The key and the value of a collection's rows.
 *
 * @example
 * ```ts
 * const row: RowOf<CollectionDefinition<number, string>> = [1, 'hello'];
 * ```
 */
export type RowOf<Definition> =
  Definition extends CollectionDefinition<infer Key, infer Value> ? [key: Key, value: Value] : never;
