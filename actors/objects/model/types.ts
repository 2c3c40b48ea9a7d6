/** Objects as their users see them. */
import type { Ref } from 'nact';
import type { GroupRef, SendTarget, TimerOptions } from '../../groups/api/index.js';
import type { Sharded, ShardedProps, SpawnedSharded } from '../../sharding/index.js';
import type { Collection, RowOf } from './collection-types.js';
import type { IndexKey, ObjectIndex } from './index-types.js';

declare const typesOf: unique symbol;

/**
 * The arguments of a method, without its context.
 *
 * @example
 * ```ts
 * const args: ArgsOf<(ctx: never, sku: string) => void> = ['tea'];
 * ```
 */
export type ArgsOf<Method> = Method extends (ctx: never, ...args: infer Args) => void ? Args : never;

/**
 * An object's methods as `ctx.send` and `ctx.after` give them: they run later, and return nothing.
 *
 * @example
 * ```ts
 * const pay = (wallet: Posts<{ pay(ctx: never, n: number): boolean }>): void => wallet.pay(5);
 * ```
 */
export type Posts<Methods> = { readonly [Name in keyof Methods]: (...args: ArgsOf<Methods[Name]>) => void };

/**
 * What the caller of a streaming method reads. After `restart`, forget the values so far: they may be of another run. A `gap`
 * says that values may be missing here.
 *
 * @example
 * ```ts
 * const add = (text: string, item: Progress<string>) =>
 *   item.kind === 'restart' ? '' : text + (item.kind === 'gap' ? '…' : item.value);
 * ```
 */
export type Progress<Value> =
  | { readonly kind: 'value'; readonly value: Value }
  | { readonly kind: 'restart' }
  | { readonly kind: 'gap' };

/**
 * The function that gives a streaming method's iterator, or `unknown`. Every result matches, since a test that could
 * fail would leave the type of a generic result open.
 *
 * @inline
 */
type IterationOf<Method> = (
  Method extends (...args: never) => infer Result ? () => Awaited<Result> : unknown
) extends () => { [Symbol.asyncIterator]: infer Iteration } | NonNullable<unknown> | null | undefined | void
  ? Iteration
  : unknown;

/**
 * The values that a method yields. `never` for a method that does not stream.
 *
 * @example
 * ```ts
 * const word: ProgressOf<(ctx: never) => AsyncGenerator<string, number>> = 'tea';
 * ```
 */
export type ProgressOf<Method> = IterationOf<Method> extends () => AsyncIterator<infer Value, unknown> ? Value : never;

/**
 * An object's methods as their callers see them. The call of a streaming method is also async iterable.
 *
 * @example
 * ```ts
 * const pay = (wallet: Results<{ pay(ctx: never, n: number): boolean }>): Promise<boolean> => wallet.pay(5);
 * ```
 */
export type Results<Methods> = {
  readonly [Name in keyof Methods]: (
    ...args: ArgsOf<Methods[Name]>
  ) => IterationOf<Methods[Name]> extends () => AsyncIterator<infer Value, infer Result>
    ? Promise<Result> & AsyncIterable<Progress<Value>>
    : Promise<Methods[Name] extends (...args: never) => infer Result ? Awaited<Result> : never>;
};

/**
 * The ref to any object with these methods.
 *
 * @example
 * ```ts
 * const pay = (wallet: MethodsOf<{ pay(ctx: never): void }>) => callAs(wallet, { user: { id: 'ann' } }).pay();
 * ```
 */
export interface MethodsOf<Methods> {
  readonly [typesOf]: { readonly methods: Methods };
}

/**
 * Somebody for whom a call is made. Give it more fields with `declare module 'nact-groups/objects'`.
 *
 * @example
 * ```ts
 * const ann: User = { id: 'ann' };
 * ```
 */
export interface User {
  readonly id: string;
}

/**
 * Options of {@link callAs}.
 *
 * @example
 * ```ts
 * const caller: Caller = { user: { id: 'ann' }, idempotencyKey: 'order 17' };
 * ```
 */
export interface Caller {
  /** The method gets a copy as `ctx.user`. Of an instance it gets the `id`, and what `toJSON` returns or else the fields and getters. */
  readonly user?: User | undefined;
  /** A repetition with this key, user and object gives the first result, if that call has committed within `rememberFor`. */
  readonly idempotencyKey?: string | undefined;
  /** What a repetition must have in common with the first call. Default: the method and the arguments. */
  readonly fingerprint?: string | undefined;
  /** Says that an earlier try may still arrive. This one is then remembered even if it throws or changes nothing. */
  readonly isRepetition?: boolean | undefined;
  /** For a repetition that may be another user's: it gets the answer of an earlier try, or fails with `conflict`. */
  readonly onlyRecalls?: boolean | undefined;
  /** The text by which a gateway's client numbers this call, and closes earlier ones. Any other text has no effect. */
  readonly serial?: string | undefined;
  /** Gets the progress of a streaming method, all of it before the result. */
  readonly onProgress?: ((item: Progress<unknown>, cursor: string) => void) | undefined;
  /** For a repetition: the last cursor that `onProgress` has had. Any other text leads to a `restart`. */
  readonly progressAfter?: string | undefined;
}

/**
 * Stands for a value that each system or test provides: see {@link service}.
 *
 * @example
 * ```ts
 * const taxRate: Service<number> = service('tax rate');
 * ```
 */
export interface Service<Value> {
  readonly serviceName: string;
  /** Only carries the type. */
  readonly [typesOf]?: [Value];
}

/**
 * The first argument of each method. State, rows, sends, timers and events take effect together when the method returns.
 *
 * @example
 * ```ts
 * const visit = (ctx: ObjectContext<{ visits: number }>) => `${ctx.key} has had ${++ctx.state.visits} visits`;
 * ```
 */
export interface ObjectContext<State, Event = never, Collections = unknown> {
  /** A private copy. Change it in place, or assign another. */
  state: State;
  /** The object's rows, by the names in its definition. */
  readonly collections: {
    readonly [Name in keyof Collections]: Collection<RowOf<Collections[Name]>[0], RowOf<Collections[Name]>[1]>;
  };
  readonly key: string;
  /** Whether the object was stored when this call began. It is from its first change until `remove`. */
  readonly exists: boolean;
  /** Names this call, send or timer. It is the same if the method runs again, so it suits as an idempotency key. */
  readonly id: string;
  /** Who calls, by a gateway or `callAs`. An inner call has the user of its caller. Sends and timers have none. */
  readonly user: User | undefined;
  /** Aborts when this run can no longer commit: at its time limit, or when another process takes over. */
  readonly signal: AbortSignal;
  /** The objects that this system has spawned from a definition, or from one that has it as `previous`. */
  readonly objects: <Other, Methods, Emits, Rows = unknown, Indexes = unknown, Unique = unknown>(
    definition: ObjectDefinition<Other, Methods, Emits, Rows, Indexes, Unique>,
  ) => Pick<SpawnedObjects<Other, Methods, Emits, Rows, Indexes & Unique>, 'of' | 'index' | 'count' | 'keys'>;
  /** The value that `provide` has given a service in this system. */
  readonly use: <Value>(service: Service<Value>) => Value;
  /** Runs a method of another object later, once. `this` stands for this object. Other targets take a message. */
  readonly send: {
    <Methods>(to: MethodsOf<Methods>): Posts<Methods>;
    <Methods>(self: Methods): Posts<Methods>;
    <Sent>(to: Ref<Sent> | SendTarget<Sent>, message: NoInfer<Sent>): void;
  };
  /** Runs a method of `this` object after so many milliseconds: once, or with `every` until it is cancelled. */
  readonly after: <Methods>(millis: number, self: Methods, options?: TimerOptions) => Posts<Methods>;
  /** Removes the pending timer with this name, if there is one. */
  readonly cancel: (name: string) => void;
  /** Gives an event to the subscribers of `emitted`. */
  readonly emit: (event: Event) => void;
  /** Removes the state, all rows and all timers when the method returns, also new ones. The next call begins with a new state. */
  readonly remove: () => void;
  /** Resolves when no crash can take back the state with which this run began. Await it before you act on that state. */
  readonly confirmed: () => Promise<void>;
  /**
   * Runs an outside action, and journals its result or error. A later run gets a copy of that instead. If the outcome is
   * unknown, the action runs again with the same `id`: pass that on as an idempotency key. Steps in different branches need
   * different names. The action must change no object.
   */
  readonly step: <Result>(name: string, action: (id: string) => Result) => Promise<Awaited<Result>>;
  /**
   * A step whose action reports progress: `const text = yield* ctx.stream('ask', (report: (word: string) => void) => ...)`.
   * Only the result is journaled, so build the state from that. A later run that gets it gives its reader a `gap`.
   */
  readonly stream: <Value, Result>(
    name: string,
    action: (report: (value: Value) => void, id: string) => Result,
  ) => AsyncGenerator<Value, Awaited<Result>>;
  /** `throw ctx.afresh(error)` says that the method has undone its inner calls and steps. A retry makes them all anew. */
  readonly afresh: <Thrown>(error: Thrown) => Thrown;
}

/**
 * A state with the fields that `defaults` adds.
 *
 * @example
 * ```ts
 * const tea: WithDefaults<{ stock: number }, { tags: string[] }> = { stock: 1, tags: [] };
 * ```
 */
export type WithDefaults<State, Defaults> = [keyof Defaults] extends [never]
  ? State
  : State extends object
    ? Omit<Defaults, keyof State> & {
        [Name in keyof State]: Defaults extends Record<Name, infer Inner extends Record<string, unknown>>
          ? WithDefaults<State[Name], Inner>
          : State[Name];
      }
    : State;

/**
 * The code of a type of objects: see {@link defineObject}.
 *
 * @example
 * ```ts
 * const versionOf = ({ version = 0 }: ObjectDefinition<unknown, object>) => version;
 * ```
 */
export interface ObjectDefinition<
  State,
  Methods,
  Event = never,
  Collections = unknown,
  Indexes = unknown,
  Unique = unknown,
  Defaults extends object = object,
> {
  /** Makes the state of an object that has none. */
  readonly state: (object: { readonly key: string }) => State;
  readonly methods: Methods;
  /** The names of the methods that commit together with all their inner calls, or not at all. They may run more than once. */
  readonly atomic?: readonly string[] | undefined;
  /** Ordered rows beside the state: `{ lines: collection<number, Line>() }`. */
  readonly collections?: Collections;
  /** Orders in which all objects can be listed: `{ byBuyer: (state) => [state.buyer, state.at] }`. */
  readonly indexes?: Indexes;
  /** Indexes that refuse a second object with one key by `NotUnique`: `{ email: (state) => state.email }`. */
  readonly unique?: Unique;
  /** The classes that errors keep when they leave a method or a step, also those of inner calls: `{ OutOfStock }`. */
  readonly errors?: Readonly<Record<string, { readonly prototype: Error; readonly name: string }>> | undefined;
  /** Only gives the events a type: `emits: {} as Bid`. */
  readonly emits?: Event;
  /** New fields: `{ tags: [] as string[] }`. A state that lacks one gets a copy of this constant, also in nested objects. */
  readonly defaults?: Defaults | undefined;
  /** Renamed methods: `{ newName: 'oldName' }`, or a list with the oldest first. Keep it, since calls are stored under that name. */
  readonly formerly?: Readonly<Record<string, string | readonly string[]>> | undefined;
  /** Raise it when the state or a row gets another shape. Default 0. */
  readonly version?: number | undefined;
  /** Returns the present shape for a state of any earlier version. Each read may run it, so use no chance or clock. */
  readonly upgrade?:
    | ((state: never, from: { readonly key: string; readonly version: number }) => NoInfer<State>)
    | undefined;
  /** The definition that runs until all processes have this one. Only a rolling deploy needs it. */
  readonly previous?: ObjectDefinition<unknown, object, unknown> | undefined;
}

/**
 * The ref to one object, with its methods. As a nact ref it takes a method's name and arguments as its message.
 *
 * @example
 * ```ts
 * type Counter = ObjectRef<number, { add(ctx: never, n: number): number }>;
 * const addTwice = (counter: Counter) => (dispatch(counter, ['add', 1]), counter.add(1));
 * ```
 */
export type ObjectRef<State, Methods, Event = unknown, Collections = unknown> = Results<Methods> &
  GroupRef<{ [Name in keyof Methods]: readonly [Name, ...ArgsOf<Methods[Name]>] }[keyof Methods], State> & {
    readonly key: string;
    readonly [typesOf]: { readonly methods: Methods; readonly event: Event; readonly collections: Collections };
  };

/**
 * The objects of one name.
 *
 * @example
 * ```ts
 * const stateOf = <State>(objects: Objects<State, object>, key: string) => read(objects.of(key), (state) => state);
 * ```
 */
export interface Objects<State, Methods, Event = unknown, Collections = unknown, Indexes = unknown>
  extends GroupRef<never>, Pick<Sharded<never>, 'shardOf' | 'ready' | 'placement' | 'count' | 'keys' | 'giveUp'> {
  readonly [typesOf]?: { readonly indexes: Indexes };
  /** The ref to the object with this key, a string of up to 4,096 characters. */
  of(key: string): ObjectRef<State, Methods, Event, Collections>;
}

/**
 * What {@link spawnObjects} returns.
 *
 * @example
 * ```ts
 * type Products = SpawnedObjects<number, object, never, unknown, { byPrice: (price: number) => number }>;
 * const cheapest = (products: Products) => products.index('byPrice').list({ limit: 10 });
 * ```
 */
export interface SpawnedObjects<State, Methods, Event = unknown, Collections = unknown, Indexes = unknown>
  extends Objects<State, Methods, Event, Collections, Indexes>, Pick<SpawnedSharded<never>, 'split'> {
  /** The current placement, once this process knows it, and later ones. */
  readonly placement: SpawnedSharded<never>['placement'];
  /** One of the definition's `indexes`, or a `unique` one. Throws `InvalidOption`. */
  index<Name extends keyof Indexes & string>(name: Name): ObjectIndex<IndexKey<Indexes[Name]>, State>;
}

/**
 * Props of {@link spawnObjects}: those of sharded actors, and the limits.
 *
 * @example
 * ```ts
 * const props: ObjectProps = { shards: 12, timeLimit: 60_000 };
 * ```
 */
export interface ObjectProps extends Omit<
  ShardedProps<never>,
  | 'initialState'
  | 'initialStateFunc'
  | 'restore'
  | 'digests'
  | 'packed'
  | 'immutable'
  | 'version'
  | 'previous'
  | 'compare'
> {
  /** The first name of a renamed type. Its data, refs and metrics keep that, and so does the command line. */
  readonly storedAs?: string | undefined;
  /** The time for one run of a method, in milliseconds. Default 10,000. */
  readonly timeLimit?: number | undefined;
  /** How long this process waits for a result, in milliseconds. Default: `timeLimit` and 20,000 more. */
  readonly timeout?: number | undefined;
  /** The size of an encoded state, and of each row of a collection. Default 2 MiB. */
  readonly stateBytesMax?: number | undefined;
  /** The calls that may wait for one key. Default 10,000. */
  readonly callsMax?: number | undefined;
  /** The sends that may wait for one key, and likewise its timers. Default 10,000. */
  readonly inboxMax?: number | undefined;
  /** After so many failures, a send or timer is kept as failed. Default 16, which takes about seven minutes. */
  readonly attempts?: number | undefined;
  /** So many sends and timers of one method run at a time in this process. Default 64. */
  readonly concurrency?: number | undefined;
  /** The size of one call's journal, with the answers of its inner calls, reads and steps. Default 64 MiB. */
  readonly journalBytesMax?: number | undefined;
  /**
   * A call with an idempotency key is remembered for at least so many milliseconds. Default: a day for a caller's own keys
   * at durable objects, and 300,000 for the keys that the client makes and for objects in memory.
   */
  readonly rememberFor?: number | undefined;
  /**
   * The room for those calls, in all shards of a process. Callers' own keys at durable objects have a room of their own, and
   * get at most a tenth of the disk. Default: no further limit for those, and 256 MiB for the others.
   */
  readonly rememberBytesMax?: number | undefined;
}

/**
 * An event of an object, or word that some may be missing here.
 *
 * @example
 * ```ts
 * const show = (each: Emitted<string>) => console.log(each.kind === 'gap' ? '…' : each.event);
 * ```
 */
export type Emitted<Event> = { readonly kind: 'event'; readonly event: Event } | { readonly kind: 'gap' };
