/** The rules of `expose`, and the types that they give to clients. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { ArgsOf, ProgressOf, Results, RowOf, User } from '../../objects/index.js';

/**
 * What clients may see of a state.
 *
 * @example
 * ```ts
 * const rules: WatchRules<{ price: number; cost: number }, number> = { watch: ({ price }) => price };
 * ```
 */
export interface WatchRules<State, View> {
  /**
   * Says whether a user may use a key at all. A gateway that signs users in demands it: `() => true` lets every user in.
   * Only a public gateway needs none.
   */
  readonly allow?: ((user: User, key: string) => boolean | Promise<boolean>) | undefined;
  /**
   * Picks what a user may read and watch. It must neither change the state nor await anything. Default: nothing.
   * `exists` is false for a key that is not stored, or no longer.
   */
  readonly watch?: ((state: State, user: User, key: string, exists?: boolean) => View) | undefined;
}

/**
 * What the pages at a key see of each other.
 *
 * @example
 * ```ts
 * import { z } from 'zod';
 * const typing: PresenceRules<boolean, boolean, string> = { input: z.boolean(), user: ({ id }) => id };
 * ```
 */
export interface PresenceRules<Input, Value, Shown> {
  /** A Standard Schema for the value that each page sets. Its JSON may have 1,024 bytes. */
  readonly input: StandardSchemaV1<Input, Value>;
  /** Picks what the others see of a page's user. */
  readonly user: (user: User, key: string) => Shown | Promise<Shown>;
}

/**
 * What clients may see of a collection.
 *
 * @example
 * ```ts
 * const own: CollectionRules<number, { by: string }> = { watch: (order, user) => order.by === user.id };
 * ```
 */
export type CollectionRules<Key, Value, State = never> = {
  /**
   * Picks what a user gets of a row: `true` for all of it, `false` or nothing for none. It must not await anything. A function
   * that declares all five parameters gets the state of the row's object, and runs again whenever that changes.
   */
  readonly watch: (value: Value, user: User, key: string, rowKey: Key, state?: State) => unknown;
  /** A Standard Schema for the bounds and prefixes that clients give. Keys with dates need one, since JSON has none. */
  readonly key?: StandardSchemaV1 | undefined;
  /** The rows in one range, hidden ones too. Default 100. */
  readonly limitMax?: number | undefined;
} & ([Key] extends [string | number | readonly (string | number)[]] ? unknown : { readonly key: StandardSchemaV1 });

/**
 * The rows of the listed collections, as their rules show them.
 *
 * @example
 * ```ts
 * type Lines = ShownRows<{ lines: CollectionDefinition<number, string> }, { lines: { watch: () => true } }>;
 * const row: Lines['lines'] = [1, 'hello'];
 * ```
 */
export type ShownRows<Collections, Listed> = {
  readonly [Name in keyof Listed & keyof Collections]: [
    key: RowOf<Collections[Name]>[0],
    value: Listed[Name] extends Readonly<Record<'watch', (...args: never) => infer Shown>>
      ? Shown extends true
        ? RowOf<Collections[Name]>[1]
        : Exclude<Shown, false | null | void>
      : never,
  ];
};

/**
 * How clients may call a method.
 *
 * @example
 * ```ts
 * const close: MethodRules<[]> = { input: [], allow: (user) => user.id === 'ann', errors: ['RangeError'] };
 * ```
 */
export interface MethodRules<Args extends readonly unknown[]> {
  /** A Standard Schema for each argument, such as one of zod or valibot. */
  readonly input: Readonly<{ [Index in keyof Args]: StandardSchemaV1<unknown, Args[Index]> }>;
  /** Says whether a user may call it. The `allow` of the objects must agree too. */
  readonly allow?: ((user: User, key: string) => boolean | Promise<boolean>) | undefined;
  /** The errors that clients may see: a name releases the message, and a class also the fields. Any other goes to the log alone. */
  readonly errors?: readonly (string | { readonly prototype: Error; readonly name: string })[] | undefined;
}

/**
 * The methods that clients may call.
 *
 * @example
 * ```ts
 * const listed: Listing<{ close(ctx: never): void; audit(ctx: never): void }> = { close: { input: [] } };
 * ```
 */
export type Listing<Methods> = { readonly [Name in keyof Methods]?: MethodRules<ArgsOf<Methods[Name]>> };

/**
 * The arguments that clients give to the listed methods, and their results.
 *
 * @example
 * ```ts
 * const args: Signatures<{ close(ctx: never): void }, { close: { input: [] } }>['close']['args'] = [];
 * ```
 */
export type Signatures<Methods, Listed> = {
  readonly [Name in keyof Listed & keyof Methods]: {
    readonly args: Listed[Name] extends { readonly input: infer Input extends readonly StandardSchemaV1[] }
      ? { -readonly [Index in keyof Input]: StandardSchemaV1.InferInput<Input[Index]> }
      : never;
    readonly result: Awaited<ReturnType<Results<Methods>[Name]>>;
    readonly progress: [ProgressOf<Methods[Name]>] extends [never] ? [] : [ProgressOf<Methods[Name]>];
  };
};

/**
 * What {@link expose} returns. Its field only carries the types for clients.
 *
 * @example
 * ```ts
 * const all: Exposed<false, Stock> = expose(stock, { watch: (state) => state });
 * ```
 */
export interface Exposed<
  HasKeys extends boolean = boolean,
  View = unknown,
  Methods = object,
  // a bare `Exposed` stands for any; another has no events or presence unless it names them
  Event = boolean extends HasKeys ? unknown : never,
  Present = boolean extends HasKeys ? unknown : never,
  Rows = unknown,
  Queries = unknown,
> {
  readonly '~types': {
    readonly hasKeys: HasKeys;
    readonly view: View;
    readonly methods: Methods;
    readonly more?: {
      readonly event: Event;
      readonly presence: Present;
      readonly rows: Rows;
      readonly queries: Queries;
    };
  };
}
