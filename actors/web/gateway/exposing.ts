/** Checks what a program lists, and gives objects, actors and maps one form. Nothing else can be reached. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { filter, firstValueFrom, map, Observable, throwError, timeout } from 'rxjs';
import { events, type GroupEvent, type GroupRef, InvalidOption, NotAMember, read } from '../../groups/api/index.js';
import {
  callAs,
  type Caller,
  type CollectionDefinition,
  emitted,
  type MethodsOf,
  type ObjectIndex,
  type Objects,
  type RowOf,
  type SpawnedObjects,
  type User,
  watchRange,
} from '../../objects/index.js';
import { type Sharded, watchEntry } from '../../sharding/index.js';
import type { ShardedMap, SharedMap } from '../../toolkit/index.js';
import { checkChoice, checkFunction, checkOptions, invalid } from '../../groups/errors/checks.js';
import { type CallTitle, titleOfCall } from '../../objects/model/failing.js';
import type { Any, Inferred } from '../../objects/model/inferring.js';
import { isLackOfReplica } from '../../groups/errors/lacks-replica.js';
import type { Mistaken, OnlyKnown, Picked } from './mistakes.js';
import { Problem, quoted } from './problem.js';
import type { QueryRules, QuerySignatures } from './queries/types.js';
import { checkListedErrors, typeErrorsAt } from './refusals.js';
import type {
  CollectionRules,
  Exposed,
  Listing,
  MethodRules,
  PresenceRules,
  ShownRows,
  Signatures,
  WatchRules,
} from './rules.js';
import { type MethodNames, type Named, namesOf } from '../../objects/model/method-names.js';

/** Where the states of keys come from. */
export interface Source {
  readonly hasKeys: boolean;
  /** True if `changes` gives the states. Otherwise it only says when to read. */
  readonly pushes: boolean;
  /** True if each state comes as `watchEntry` gives it. */
  readonly givesEntries?: boolean;
  changes(key: string): Observable<unknown>;
  /** Gives `f` the present state. Resolves with its result when no crash can take that state back. */
  read<Result>(key: string, f: (state: unknown) => Result): Promise<Result>;
}

/**
 * A user's test may call a rule without `exists`, but a gateway always passes it.
 *
 * @inline
 */
type Watching<State, View> = Pick<WatchRules<State, View>, 'allow'> & {
  /** Picks what a user may read and watch: see {@link WatchRules.watch}. */
  readonly watch?: ((state: State, user: User, key: string, exists: boolean) => View) | undefined;
};

type Method = Omit<MethodRules<[]>, 'input'> & { readonly input: readonly StandardSchemaV1[] };
type NamedQuery = QueryRules<Record<string, () => unknown>, StandardSchemaV1>;
type Rules = WatchRules<unknown, unknown> & {
  readonly errors?: boolean | undefined;
  readonly methods?: Record<string, Method> | undefined;
  readonly events?: ((event: unknown, user: User, key: string) => unknown) | undefined;
  readonly presence?: PresenceRules<unknown, unknown, unknown> | undefined;
  readonly collections?: Record<string, CollectionRules<never, unknown, unknown>> | undefined;
  readonly queries?: Record<string, NamedQuery> | undefined;
};
type AnyObjects = SpawnedObjects<
  unknown,
  Record<string, (ctx: never, ...args: unknown[]) => unknown>,
  unknown,
  Record<string, CollectionDefinition>,
  Record<string, () => unknown>
>;

/**
 * The collections whose ranges clients may watch.
 *
 * @inline
 */
type RangeListing<Collections, State> = {
  readonly [Name in keyof Collections]?: RangeRules<RowOf<Collections[Name]>[0], RowOf<Collections[Name]>[1], State>;
};

/**
 * A user's test may call a rule without the state, but a gateway always passes it.
 *
 * @inline
 */
type RangeRules<Key, Value, State> = {
  [Rule in keyof CollectionRules<Key, Value>]: Rule extends 'watch'
    ? (value: Value, user: User, key: string, rowKey: Key, state: State) => unknown
    : CollectionRules<Key, Value>[Rule];
};

/** One entry of `expose`. */
export class Exposure {
  readonly methods: ReadonlyMap<string, Method>;
  readonly queries: ReadonlyMap<string, NamedQuery>;
  #named: Named | undefined;

  constructor(
    readonly target: unknown,
    readonly source: Source,
    readonly rules: Rules,
  ) {
    this.methods = new Map(Object.entries(rules.methods ?? {}));
    this.queries = new Map(Object.entries(rules.queries ?? {}));
  }

  /** Throws a {@link Problem} unless this is a key here, and the user may use it. Only `true` allows. */
  async admit(user: User, key: string | undefined, method?: Method): Promise<string> {
    if (this.source.hasKeys ? key === undefined || key.length > keyLengthMax : key !== undefined)
      throw new Problem(
        'bad-request',
        this.source.hasKeys ? `give a key of up to ${keyLengthMax} characters` : 'give no key',
      );
    for (const allow of [this.rules.allow, method?.allow])
      if (allow && (await allow(user, key ?? '')) !== true)
        throw new Problem('forbidden', `you may not do this with ${quoted(key ?? '')}`);
    return key ?? '';
  }

  /** What a user may see of what the source has given. */
  viewOf(given: unknown, user: User, key: string): unknown {
    const { source, rules } = this;
    if (!source.givesEntries) return rules.watch?.(given, user, key, !source.hasKeys || given !== undefined);
    const { state, exists } = given as { state: unknown; exists: boolean };
    return rules.watch?.(state, user, key, exists);
  }

  /** The name under which objects were spawned. */
  get spawnedAs(): string {
    return (this.target as { readonly name: string }).name;
  }

  /** Undefined unless it lists methods. */
  get names(): MethodNames | undefined {
    if (this.methods.size > 0) this.#named ??= this.objectAt('') as Named;
    return this.#named?.[namesOf]?.();
  }

  /** Only objects have methods, events or a presence. */
  objectAt(key: string): ReturnType<AnyObjects['of']> {
    return (this.target as AnyObjects).of(key);
  }

  /** An object, and perhaps a method and its user, for the log. Undefined for other sources, whose keys may be secrets. */
  titleOf(...call: Parameters<CallTitle>): string | undefined {
    return (this.target as { readonly [titleOfCall]?: CallTitle })[titleOfCall]?.(...call);
  }

  /** Only objects have indexes. Throws `InvalidOption`. */
  indexAt(name: string): ObjectIndex<unknown, unknown> {
    return (this.target as AnyObjects).index(name);
  }

  /** The errors of a method that clients may see. */
  errorsOf({ errors = [] }: Method): NonNullable<Method['errors']> {
    return this.rules.errors ? [...errors, ...typeErrorsAt(this.objectAt(''))] : errors;
  }

  /** Calls a listed method. */
  call(key: string, name: string, args: readonly unknown[], caller: Caller): Promise<unknown> {
    return (callAs(this.objectAt(key), caller)[name] as (...args: unknown[]) => Promise<unknown>)(...args);
  }
}

/** The characters of a key. */
export const keyLengthMax = 4096;
/** A holder reads each watched range again when its object changes. */
const limitMaxMost = 5000;
/** The longest wait of a read, in milliseconds. */
export const readMillis = 10_000;
/** A watched actor is read at least this often, in milliseconds: no event tells of an upgrade, or of a function that threw. */
const rereadMillis = 1000;

/**
 * Lists what clients may do with objects, keyed actors, a map or a replicated actor. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => ({ n: 0, secret: 7 }), methods: { up: (ctx) => ++ctx.state.n } });
 * expose(spawnObjects(system, counter, 'counters'), { watch: ({ n }) => n, methods: { up: { input: [] } } });
 * ```
 */
export function expose<Methods>(
  // no call fits, but a mistaken one gets the first signature's result: so its clients get no errors of their own
  objects: Objects<unknown, Methods>,
  mistaken: never,
): Mistaken<Methods>;
/** The value of each key can be read and watched. */
export function expose<Value, View>(
  map: SharedMap<Value> | ShardedMap<Value>,
  rules: Watching<Value | undefined, View>,
): Exposed<true, View>;
/** The state of each key can be read and watched. */
export function expose<State, View>(actors: Sharded<never, State>, rules: Watching<State, View>): Exposed<true, View>;
/** Objects can also be called, and have events, a presence, collections and queries. */
export function expose<
  State,
  Methods,
  Event,
  const Listed extends Listing<Methods> = Record<never, never>,
  View = never,
  Shown = never,
  Input = never,
  Value = never,
  Who = never,
  Collections = unknown,
  Ranges extends RangeListing<Collections, State> = Record<never, never>,
  Indexes = unknown,
  Schemas = unknown,
  MethodNames extends string = string,
  RangeNames extends string = string,
>(
  objects: Objects<State, Methods, Event, Collections, Indexes>,
  rules: Watching<State, Picked<View>> & {
    readonly methods?:
      | (Inferred<Listed> &
          Listing<Methods> &
          OnlyKnown<MethodNames, NoInfer<object extends Methods ? Any : Methods>, 'method', MethodRules<Any[]>>)
      | undefined;
    /** Lets clients see each class in the definition's `errors`, with its fields, as if all methods listed it. Default false. */
    readonly errors?: boolean | undefined;
    /** Picks what a user gets of an event: `true` for all of it, `false` or nothing for none. It must not await anything. */
    readonly events?: ((event: Event, user: User, key: string) => Picked<Shown>) | undefined;
    /** Lets the pages at a key see each other. */
    readonly presence?: PresenceRules<Input, Value, Picked<Who>> | undefined;
    /** The collections whose ranges clients may watch. */
    readonly collections?:
      | (Inferred<Ranges> &
          NoInfer<RangeListing<Collections, State>> &
          OnlyKnown<RangeNames, Collections, 'collection', CollectionRules<Any, Any>>)
      | undefined;
    /** The lists that clients may read and watch. They leave out each object for which `watch` gives `false` or nothing. */
    readonly queries?: { readonly [Name in keyof Schemas]: QueryRules<NoInfer<Indexes>, Schemas[Name]> } | undefined;
  },
): Exposed<
  true,
  View,
  Signatures<Methods, Listed>,
  // the detour keeps the place of this call from suggesting a rule that it lacks
  Shown extends infer Each ? (Each extends true ? Event : Exclude<Each, false | null | void>) : never,
  [Who] extends [never] ? never : { input: Input; value: Value; user: Who },
  ShownRows<Collections, Ranges>,
  QuerySignatures<Schemas, View>
>;
/** The state can be read and watched. This process needs a replica. */
export function expose<State, View, Of = unknown>(
  actor: GroupRef<never, State> | (GroupRef<never, State> & { readonly of: Of }),
  // or objects would fit here too, and lose the type of their state
  rules: Watching<State, View> & {
    readonly methods?: undefined;
    readonly collections?: undefined;
    readonly queries?: undefined;
  },
  // the compiler reports the last signature of the right length, which for objects must be their own
  ...none: [Of] extends [(key: string) => MethodsOf<unknown>] ? [never] : []
): Exposed<false, View>;
export function expose(target: unknown, given: object): unknown {
  checkOptions('expose', given, [
    'allow',
    'watch',
    'methods',
    'errors',
    'events',
    'presence',
    'collections',
    'queries',
  ]);
  const rules = given as Rules;
  for (const name of ['allow', 'watch', 'events'] as const)
    if (rules[name] !== undefined) checkFunction(name, rules[name]);
  checkChoice('errors of expose', rules.errors ?? false);
  const exposure = new Exposure(target, sourceOf(target), rules);
  if (rules.collections !== undefined) checkCollections(exposure, rules.collections);
  if (rules.queries !== undefined) checkQueries(exposure, rules.queries);
  if (rules.events || rules.presence !== undefined) checkLive(exposure);
  else if (!rules.watch && !rules.collections && exposure.methods.size === 0)
    throw new InvalidOption('expose needs watch, or some methods, or events, or a presence, or collections');
  for (const [name, method] of exposure.methods) checkMethod(target, name, method);
  return exposure;
}

function isSchema(given: Partial<StandardSchemaV1> | undefined): boolean {
  return typeof given?.['~standard']?.validate === 'function';
}

function checkLive(exposure: Exposure): void {
  const { presence } = exposure.rules;
  try {
    emitted(exposure.objectAt(''));
  } catch {
    throw new InvalidOption('only the result of spawnObjects can be exposed with events or a presence');
  }
  if (presence === undefined) return;
  checkOptions('presence', presence, ['input', 'user']);
  if (!isSchema(presence.input)) throw invalid('presence.input', 'a Standard Schema for the value', presence.input);
  checkFunction('presence.user', presence.user);
}

function checkCollections(exposure: Exposure, collections: NonNullable<Rules['collections']>): void {
  if (typeof collections !== 'object' || collections === null || Array.isArray(collections))
    throw invalid('collections', 'an object such as { lines: { watch: () => true } }', collections);
  if (!(exposure.target as Partial<AnyObjects>).of)
    throw new InvalidOption('only the result of spawnObjects can be exposed with collections');
  for (const [name, rules] of Object.entries(collections)) {
    watchRange(exposure.objectAt(''), name);
    checkOptions(`the collection '${name}'`, rules, ['watch', 'key', 'limitMax']);
    const { key, limitMax } = rules;
    checkFunction(`watch of '${name}'`, rules.watch);
    if (key !== undefined && !isSchema(key)) throw invalid(`key of '${name}'`, 'a Standard Schema', key);
    checkLimit(name, limitMax);
  }
}

function checkQueries(exposure: Exposure, queries: unknown): void {
  if (typeof queries !== 'object' || queries === null || Symbol.iterator in queries)
    throw invalid('queries', 'an object such as { mine: { index, range } }', queries);
  if (!(exposure.target as Partial<AnyObjects>).index)
    throw new InvalidOption('only the result of spawnObjects can be exposed with queries');
  if (!exposure.rules.watch)
    throw new InvalidOption('queries need the rule watch, which picks what users see of an item');
  for (const [name, rules] of exposure.queries) {
    if (!/^[\p{L}\p{N}_$-]{1,40}$/u.test(name)) throw invalid("a query's name", 'up to 40 letters and digits', name);
    checkOptions(`the query '${name}'`, rules, ['index', 'range', 'input', 'limitMax']);
    const { index, range, input, limitMax } = rules;
    exposure.indexAt(index);
    checkFunction(`range of '${name}'`, range);
    if (input !== undefined && !isSchema(input)) throw invalid(`input of '${name}'`, 'one Standard Schema', input);
    checkLimit(name, limitMax);
  }
}

function checkLimit(name: string, limitMax = 1): void {
  if (!Number.isInteger(limitMax) || limitMax < 1 || limitMax > limitMaxMost)
    throw invalid(`limitMax of '${name}'`, `a whole number from 1 to ${limitMaxMost}`, limitMax);
}

function checkMethod(target: unknown, name: string, method: Method): void {
  const ref = (target as Partial<Objects<unknown, object>>).of?.('') as Record<string, unknown> | undefined;
  // the methods of objects are all that the class of their refs has for itself
  if (!ref || !Object.keys(Object.getPrototypeOf(ref) as object).includes(name))
    throw new InvalidOption(`expose lists '${name}', which is no method of spawned objects`);
  if (name === 'read') throw new InvalidOption("clients need the name 'read' themselves: give the method another");
  checkOptions(`the method '${name}'`, method, ['input', 'allow', 'errors']);
  const { input, allow, errors } = method;
  if (!Array.isArray(input) || !input.every(isSchema))
    throw invalid(`input of '${name}'`, 'an array with a Standard Schema for each argument', input);
  if (allow !== undefined) checkFunction(`allow of '${name}'`, allow);
  checkListedErrors(ref, name, errors);
}

function sourceOf(target: unknown): Source {
  if (typeof target !== 'object' || target === null)
    throw invalid('the target of expose', 'objects, keyed actors, a map or a replicated actor', target);
  const some = target as Partial<Sharded<never> & SharedMap<unknown> & Pick<ShardedMap<unknown>, 'watch'>>;
  if (some.of) return { ...pushed((key) => watchEntry((target as Sharded<never>).of(key))), givesEntries: true };
  if (some.watch) return pushed((key) => (target as ShardedMap<unknown>).watch(key));
  if (some.changes) return ofMap(target as SharedMap<unknown>);
  if (some.fetch)
    throw new InvalidOption('a map with replica: false cannot be watched: give it a replica here, or shards');
  return ofActor(target);
}

/** A source whose changes are its states. */
export function pushed(changes: Source['changes']): Source {
  return {
    hasKeys: true,
    pushes: true,
    changes,
    read: (key, f) => firstValueFrom(changes(key).pipe(timeout(readMillis), map(f))),
  };
}

function ofMap(entries: SharedMap<unknown>): Source {
  return {
    hasKeys: true,
    pushes: false,
    changes: (key) => entries.changes.pipe(filter((change) => change.key === key)),
    read: async (key, f) => f((await entries.latest(key, { timeout: readMillis }))?.value),
  };
}

/** Emits whenever the actor's state may have changed. */
function changesOf(actor: GroupRef<never>): Observable<unknown> {
  // a linearizable read is a multicast, so its stability would set off the next read
  const news = eventsOf(actor).pipe(filter(({ kind }) => kind !== 'stable'));
  return new Observable((subscriber) => {
    const timer = setInterval(() => subscriber.next(undefined), rereadMillis).unref();
    subscriber.add(() => clearInterval(timer));
    return news.subscribe(subscriber);
  });
}

/** In a script, only a use of the exposed actor fails. */
function eventsOf(actor: GroupRef<never>): Observable<GroupEvent> {
  try {
    return events(actor);
  } catch (error) {
    if (error instanceof NotAMember && isLackOfReplica(error.why)) return throwError(() => error);
    throw error;
  }
}

function ofActor(actor: GroupRef<never>): Source {
  const changes = changesOf(actor);
  return {
    hasKeys: false,
    pushes: false,
    changes: () => changes,
    async read(_, f) {
      const [result] = await read(actor, (state) => [f(state)] as const, { linearizable: true });
      // the state may have had a multicast that no other member has yet
      return read(actor, () => [result] as const, { linearizable: true }).then(() => result);
    },
  };
}
