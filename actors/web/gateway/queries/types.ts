/** Named queries as their users see them. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { IndexKey, KeyStart, RowKey, User } from '../../../objects/index.js';

/**
 * The part of an index that a query shows. No bound may be undefined, since a slip would then widen the range.
 *
 * @example
 * ```ts
 * const newestOf = (buyer: string): QueryRange<[string, Date]> => ({ prefix: [buyer], reverse: true });
 * ```
 */
export interface QueryRange<Key = RowKey> {
  /** Only arrays that begin with these items. */
  readonly prefix?: Key extends readonly unknown[] ? KeyStart<Key> : never;
  /** Only strings that begin with this text. It is for searches, not for ids: `ann` also finds `anna`. */
  readonly startsWith?: Key extends string ? string : never;
  /** Only higher keys. */
  readonly after?: KeyStart<Key>;
  /** Only lower keys. */
  readonly before?: KeyStart<Key>;
  /** Only this key and higher ones. */
  readonly from?: KeyStart<Key>;
  /** Only this key and lower ones. */
  readonly to?: KeyStart<Key>;
  /** Lets the range be the whole index. Without it, it needs a bound that is not empty. */
  readonly all?: boolean | undefined;
  /** The highest key first. */
  readonly reverse?: boolean | undefined;
}

/**
 * A list that clients may read and watch. Each item passes the objects' `allow` and `watch`.
 *
 * @example
 * ```ts
 * type Indexes = { byBuyer: (order: { buyer: string; at: Date }) => [string, Date] };
 * const mine: QueryRules<Indexes> = { index: 'byBuyer', range: (user) => ({ prefix: [user.id], reverse: true }) };
 * ```
 */
export type QueryRules<Indexes, Schema = unknown> = {
  /** A Standard Schema for what clients pass. Default: they pass nothing. */
  readonly input?: Schema & StandardSchemaV1;
  /** The most items in a page, and their number unless a client asks for fewer. Default 100. */
  readonly limitMax?: number | undefined;
} & {
  [Name in keyof Indexes]: {
    readonly index: Name;
    /** Derives the range from the user and the checked input. With `false` it refuses the user. */
    readonly range: (
      user: User,
      input: Schema extends StandardSchemaV1 ? StandardSchemaV1.InferOutput<Schema> : undefined,
    ) => QueryRange<IndexKey<Indexes[Name]>> | false | Promise<QueryRange<IndexKey<Indexes[Name]>> | false>;
  };
}[keyof Indexes];

/**
 * What clients pass to the listed queries, and what they see of each item.
 *
 * @example
 * ```ts
 * const price: QuerySignatures<{ cheapest: unknown }, number | null>['cheapest']['value'] = 5;
 * ```
 */
export type QuerySignatures<Schemas, View> = {
  readonly [Name in keyof Schemas]: {
    readonly input: Schemas[Name] extends StandardSchemaV1 ? StandardSchemaV1.InferInput<Schemas[Name]> : undefined;
    readonly value: Exclude<View, false | null | void>;
  };
};
