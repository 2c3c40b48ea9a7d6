/** Objects under test as their users see them. */
import type { RowOf } from '../objects/model/collection-types.js';
import type { IndexKey } from '../objects/model/index-types.js';
import type { Unfilled } from '../objects/model/inference.js';
import type { ObjectDefinition, ObjectProps, ObjectRef, Service } from '../objects/model/types.js';

/**
 * What the function of an index returns for an object that it lists.
 *
 * @inline
 */
type KeysGivenBy<Definition> = Definition extends ((...args: never) => infer Keys) | { by(...args: never): infer Keys }
  ? Exclude<Keys, undefined>
  : never;

/**
 * How an object under test begins, and its limits.
 *
 * @example
 * ```ts
 * const rich: TestObjectOptions<{ cents: number }> = { initialState: { cents: 1_000_000 } };
 * ```
 */
export interface TestObjectOptions<State, Collections = unknown, Unique = unknown> extends Pick<
  ObjectProps,
  'timeLimit' | 'stateBytesMax'
> {
  /** It may leave out what the schema or `defaults` fills. */
  readonly initialState?: State;
  readonly initialRows?: { readonly [Name in keyof Collections]?: Iterable<Readonly<RowOf<Collections[Name]>>> };
  /** What an earlier program has stored, in place of those two. The object reads it through `upgrade` and `defaults`. */
  readonly stored?: {
    readonly version: number;
    readonly state: unknown;
    readonly rows?: { readonly [Name in keyof Collections]?: Iterable<readonly [key: unknown, value: unknown]> };
  };
  /** By unique index: values of other objects. A method that gains one fails with `NotUnique`. */
  readonly taken?: { readonly [Name in keyof Unique]?: readonly IndexKey<Unique[Name]>[] };
}

/**
 * An object under test, and what it has committed. A `message` for an object is `[method, ...args]`.
 *
 * @example
 * ```ts
 * const isIdle = ({ timers, sends }: TestObject<unknown, object>) => timers.length + sends.length === 0;
 * ```
 */
export interface TestObject<State, Methods, Event = unknown, Collections = unknown> {
  /** Has the methods. Other objects under test can call it, also in an atomic method, and send to it. */
  readonly ref: ObjectRef<State, Methods, Event, Collections>;
  /** A copy of the state. */
  readonly state: State;
  /** All sends so far. Only `deliver` runs them. `rightsChanged` sends a user's id to `'gateways'`. */
  readonly sends: readonly { readonly to: unknown; readonly message: unknown }[];
  readonly events: readonly Event[];
  /** The pending timers, the next first. `dueIn` is in milliseconds. */
  readonly timers: readonly { readonly name: string | null; readonly dueIn: number; readonly message: unknown }[];
  /** Runs this object's timers of so many milliseconds. If one throws, it stays, and this rejects. */
  advance(millis: number): Promise<void>;
}

/**
 * What {@link testObject} returns. The objects that its methods name by `ctx.objects` come into being beside it.
 *
 * @example
 * ```ts
 * const wallet = defineObject({ state: () => 0, methods: { pay: (ctx, n: number) => (ctx.state -= n) } });
 * const fund = (order: ObjectUnderTest<unknown, object>) => order.other(wallet, 'ann', { initialState: 100 });
 * ```
 */
export interface ObjectUnderTest<
  State,
  Methods,
  Event = unknown,
  Collections = unknown,
  Indexes = unknown,
> extends TestObject<State, Methods, Event, Collections> {
  /** A copy of the rows of each collection, in their order. */
  readonly collections: { readonly [Name in keyof Collections]: RowOf<Collections[Name]>[] };
  /** Its key, or its `Set` of keys, in each index that lists it. An object that is not stored is in none. */
  readonly indexes: { readonly [Name in keyof Indexes]?: KeysGivenBy<Indexes[Name]> };
  /** Whether it is stored. */
  readonly exists: boolean;
  /** The object that `ctx.objects(definition).of(key)` reaches. Give options before anything else names it. */
  other<Other, Its, Emits, Rows = unknown, Orders = unknown, Unique = unknown, Defaults extends object = object>(
    this: void,
    definition: ObjectDefinition<Other, Its, Emits, Rows, Orders, Unique, Defaults>,
    key: string,
    options?: NoInfer<TestObjectOptions<Other | Unfilled<Other, Defaults>, Rows, Unique>>,
  ): ObjectUnderTest<Other, Its, Emits, Rows, Orders & Unique>;
  /** Gives all these objects a service, or the part of it that they use. */
  provide<Value>(
    this: void,
    service: Service<Value>,
    double: NoInfer<Value extends (...args: never) => unknown ? Value : Partial<Value>>,
  ): void;
  /** Puts doubles in the place of some methods of a type. */
  replace<Its>(
    this: void,
    definition: ObjectDefinition<unknown, Its, unknown>,
    methods: NoInfer<Partial<Its> & ThisType<Its>>,
  ): void;
  /**
   * Runs the sends among all these objects, and those that follow. One that throws stays, with its sender's later sends to
   * that object. The others run, and then this rejects with the first error.
   */
  deliver(this: void): Promise<void>;
}
