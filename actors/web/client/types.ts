/** A client as its users see it. Its types come from the server's type alone. */
import type { GatewayError } from './errors.js';

declare global {
  /** As RxJS declares it. */
  interface SymbolConstructor {
    readonly observable: symbol;
  }
}

/**
 * A value after its way through JSON.
 *
 * @example
 * ```ts
 * const bid: Json<{ at: Date; tags: Set<string> }> = { at: '2026-01-01T00:00:00.000Z', tags: ['new'] };
 * ```
 */
export type Json<T> = T extends Uint8Array | ArrayBuffer | DataView | bigint
  ? string
  : T extends ArrayBufferView & Iterable<infer Item>
    ? Json<Item>[]
    : T extends Record<'toJSON', () => infer Plain>
      ? Plain
      : T extends ReadonlyMap<infer Key, infer Value>
        ? [Json<Key>, Json<Value>][]
        : T extends ReadonlySet<infer Value>
          ? Json<Value>[]
          : T extends object
            ? { [Name in keyof T]: Json<T[Name]> }
            : T;

/**
 * A value that changes. RxJS's `from` takes it, and so does `useSyncExternalStore(live.subscribe, live.get)`.
 *
 * @example
 * ```ts
 * import { from } from 'rxjs';
 * const doubled = (price: Live<number>) => from(price).pipe(map((n) => 2 * n));
 * ```
 */
export interface Live<Value> {
  /** The last value; undefined until the newest listener has one. Throws once the gateway has refused the subscription. */
  readonly get: () => Value | undefined;
  /** Calls the listener at once and after each change, until the result is called. After a refusal it gets undefined. */
  readonly subscribe: (listener: (value: Value | undefined) => void) => () => void;
  /** For RxJS and its like. */
  readonly [Symbol.observable]: () => {
    /** Gives the observer each value. */
    subscribe: (observer: { next?: (value: Value) => void }) => Record<'unsubscribe', () => void>;
  };
}

/**
 * The state of a client's stream. It is `idle` while nothing is watched.
 *
 * @example
 * ```ts
 * const show = ({ state, server = 'a server' }: ClientStatus) => (state === 'live' ? `live at ${server}` : state);
 * ```
 */
export interface ClientStatus {
  readonly state: 'idle' | 'connecting' | 'live' | 'reconnecting' | 'closed';
  /** The `name` of the gateway, while the stream is live. */
  readonly server?: string | undefined;
  /** Why subscriptions wait, if the client knows. With the code `unauthenticated`, renew the token. */
  readonly error?: GatewayError | undefined;
}

/**
 * What {@link emitted} gives. Each event after the `start` comes, unless a `gap` stands in its place.
 *
 * @example
 * ```ts
 * const needsHistory = (item: Heard<string>) => item.kind !== 'event';
 * ```
 */
export type Heard<Event> = { readonly kind: 'event'; readonly event: Event } | { readonly kind: 'start' | 'gap' };

/**
 * The other pages at an object. An `id` stands for one client of one user.
 *
 * @example
 * ```ts
 * const typists = (others: Presence<string, boolean>) => others.get()?.filter(({ value }) => value);
 * ```
 */
export interface Presence<User, Value, Input = Value> extends Live<
  readonly { readonly id: string; readonly user: User; readonly value: Value }[]
> {
  /** Changes this page's value. Of quick changes, the others may see only the last. */
  readonly set: (value: Input) => Promise<void>;
}

/**
 * The call of a method that streams. After a `restart`, forget the values so far. After a `gap`, values are missing.
 *
 * @example
 * ```ts
 * async function show(call: StreamingCall<string, number>) {
 *   for await (const item of call) console.log(item.kind === 'value' ? item.value : item.kind);
 *   console.log(await call);
 * }
 * ```
 */
export type StreamingCall<Value, Result> = Promise<Result> &
  AsyncIterable<{ readonly kind: 'value'; readonly value: Value } | { readonly kind: 'restart' | 'gap' }>;

/**
 * How to read and watch one state.
 *
 * @example
 * ```ts
 * const follow = (price: Watchable<number>) => price.watch(console.log);
 * ```
 */
export interface Watchable<Value> {
  /** The present value. */
  read(): Promise<Value>;
  /** The value as it changes. The same key gives the same object, and it subscribes only while it has listeners. */
  watch(): Live<Value>;
  /** Calls `next` with the present value and later ones, until the result is called or the signal aborts. */
  watch(next: (value: Value) => void, error?: (error: unknown) => void): () => void;
}

/**
 * Some neighbouring rows of a collection. `from` and `to` include their keys, `after` and `before` do not.
 *
 * @example
 * ```ts
 * const older: WatchedRange<number> = { before: 120, reverse: true, limit: 50 };
 * ```
 */
export type WatchedRange<Key> = {
  readonly [Bound in 'after' | 'before' | 'from' | 'to' | 'prefix']?:
    | (Key extends readonly unknown[] ? Readonly<Partial<Key | Json<Key>>> : Key | Json<Key>)
    | undefined;
} & { readonly reverse?: boolean | undefined; readonly limit?: number | undefined };

/**
 * Which page of a query a client wants. The server derives the range.
 *
 * @example
 * ```ts
 * const lamps: QueryOptions<string> = { input: 'lamp', limit: 20 };
 * ```
 */
export type QueryOptions<Input> =
  | ({
      /** Default: the query's `limitMax`. */
      readonly limit?: number | undefined;
      /** That of the page before. */
      readonly cursor?: string | undefined;
    } & (undefined extends Input ? { readonly input?: Input } : { readonly input: Input }))
  | (undefined extends Input ? undefined : never);

/**
 * Some objects in the order of an index, each as the rule `watch` shows it.
 *
 * @example
 * ```ts
 * const total = ({ items }: QueryPage<number>) => items.reduce((sum, { value }) => sum + value, 0);
 * ```
 */
export interface QueryPage<Value> {
  readonly items: { readonly key: string; readonly value: Json<Value> }[];
  /** Leads this user to the next page. Only the last page lacks it. */
  readonly cursor?: string;
  /** Set if it may lack an object that the server's code cannot take. */
  readonly isIncomplete?: true;
}

/**
 * Options of the calls, reads and subscriptions of one `of`.
 *
 * @example
 * ```ts
 * const quickly: CallOptions = { signal: AbortSignal.timeout(2000) };
 * ```
 */
export interface CallOptions {
  /** Ends the wait with the signal's reason. A call that is under way may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** Give it to repeat one call yourself, such as after a reload of the page. Default: a new one for each call. */
  readonly idempotencyKey?: string | undefined;
}

/**
 * Arguments whose last ones may be left out if they may be undefined.
 *
 * @example
 * ```ts
 * const args: Shortened<[number, string | undefined]> = [5];
 * ```
 */
export type Shortened<Args> = Args extends [...infer First, infer Last]
  ? Args | (undefined extends Last ? Shortened<First> : never)
  : Args;

/**
 * One exposed object, entry or actor.
 *
 * @example
 * ```ts
 * const bid = (vase: Remote<never, { bid: { args: [number]; result: boolean } }>) => vase.bid(10);
 * ```
 */
export type Remote<View, Methods, Event = never, Present = never, Rows = unknown> = ([Event] extends [never]
  ? unknown
  : { readonly '~events': Event }) &
  ([Present] extends [never] ? unknown : { readonly '~presence': Present }) &
  ([keyof Rows] extends [never] ? unknown : { readonly '~rows': Rows }) &
  ([View] extends [never]
    ? unknown
    : Watchable<Json<Exclude<View, undefined> | (undefined extends View ? null : never)>>) & {
    readonly [Name in keyof Methods]: Methods[Name] extends { args: infer Args; result: infer Result }
      ? (
          ...args: Extract<Shortened<Args>, unknown[]>
        ) => Methods[Name] extends { progress: [infer Value] }
          ? StreamingCall<Json<Value>, Json<Result>>
          : Promise<Json<Result>>
      : never;
  };

/**
 * A client of a gateway with this type.
 *
 * @example
 * ```ts
 * const isLive = (client: GatewayClient<{}>) => client.status.get()?.state === 'live';
 * ```
 */
export type GatewayClient<Gateway> = {
  readonly status: Live<ClientStatus>;
  /** Ends the stream, and rejects the open calls. */
  readonly close: () => void;
} & (Gateway extends { readonly '~api'?: infer Api }
  ? {
      readonly [Name in keyof Api]: Api[Name] extends {
        readonly '~types': {
          hasKeys: infer HasKeys;
          view: infer View;
          methods: infer Methods;
          more?: { event: infer Event; presence: infer Present; rows: infer Rows; queries: infer Queries };
        };
      }
        ? HasKeys extends true
          ? {
              /** The object, actor or entry with this key. */
              of: (key: string, options?: CallOptions) => Remote<View, Methods, Event, Present, Rows>;
            } & (keyof Queries extends never
              ? unknown
              : {
                  /** Only carries the types for {@link watchQuery} and {@link readQuery}. */
                  readonly '~queries': Queries;
                })
          : Remote<View, Methods, Event, Present>
        : never;
    }
  : unknown);

/**
 * Headers in any form that `fetch` takes.
 *
 * @example
 * ```ts
 * const headers: HeaderList = new Headers({ authorization: 'Bearer 4711' });
 * ```
 */
export type HeaderList = Record<string, string> | Headers | [name: string, value: string][];

/**
 * Options of {@link connect}.
 *
 * @example
 * ```ts
 * const options: ClientOptions = { headers: async () => ({ authorization: 'Bearer 4711' }) };
 * ```
 */
export interface ClientOptions {
  /** Headers for each request. A function is asked anew each time, so it can renew a token. */
  readonly headers?: HeaderList | (() => HeaderList | Promise<HeaderList>) | undefined;
  /** With `'include'` a browser also sends its cookies to a gateway at another site. Default `'same-origin'`. */
  readonly credentials?: 'omit' | 'same-origin' | 'include' | undefined;
  /** A call is repeated for so many milliseconds after its start or its last progress. Keep it below the objects' `rememberFor`. Default 60,000. */
  readonly timeout?: number | undefined;
  /** The classes for methods' errors, under the names that the definitions give them: `{ OutOfStock }`. */
  readonly errors?: Readonly<Record<string, { readonly prototype: Error }>> | undefined;
}
