/** `spawnObjects`: puts a process's calls, its replicas and its coordinators on keyed actors. */
import type { Ref } from 'nact';
import { map, Observable } from 'rxjs';
import { type Environment, environment, type Previous } from '../groups/api/index.js';
import { extensionsOf } from '../groups/api/extensions.js';
import { tabletsOf } from '../groups/api/tablets.js';
import { checkFunction, checkName, checkOptions, invalid } from '../groups/errors/checks.js';
import { type CallTitle, titleOfCall } from './model/failing.js';
import { spawnLayered } from '../sharding/spawn.js';
import { watchRowsAt } from './client/ranges.js';
import type { ShardClient } from './client/shard-client.js';
import { indexOf } from './indexes/handle.js';
import { clientOf, ObjectLayer, Registry, type Stored } from './layer.js';
import { censusClient, offerCensus } from './migrate.js';
import type { RowOf, RowRange } from './model/collection-types.js';
import { type Code, limitsIn, ObjectType } from './model/definition.js';
import { forUser, titleOfMethod } from './model/describing.js';
import { directoryOf } from './model/directory.js';
import type { Listener, Listening } from './model/event-types.js';
import type { Emitted, ObjectDefinition, ObjectProps, ObjectRef, SpawnedObjects } from './model/types.js';
import { type RowStore, rowStore } from './replica/rows/rows.js';
import { TabletStore } from './replica/stored/store.js';
import { awaitTypesOfRefs } from './run/early-refs.js';
import { removeAt } from './run/removing.js';
import { offerImport } from './serving/import-actions.js';
import { idleUpgradeOf } from './serving/stranded.js';
import { witnessSwitch } from './transactions/sides.js';

const shardProps =
  'shards replicas replica spreadBy durable snapshotEvery waitForHolders moves rebalanceAfter label switchWhen'.split(
    ' ',
  );

/**
 * Spawns one object for each key. A few of the processes that make this call keep its state, and one of them runs its
 * methods. Throws `InvalidOption`, `DuplicateMember` and `NotInDomain`.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * console.log(await spawnObjects(system, counter, 'counters').of('tea').add(5));
 * ```
 */
export function spawnObjects<
  State,
  Methods extends object,
  Event,
  Collections = unknown,
  Indexes = unknown,
  Unique = unknown,
>(
  parent: Ref<never>,
  definition: ObjectDefinition<State, Methods, Event, Collections, Indexes, Unique>,
  name: string,
  props: ObjectProps = {},
): SpawnedObjects<State, Methods, Event, Collections, Indexes & Unique> {
  const env = environment(environment(parent).system);
  checkOptions('spawnObjects', props, [...shardProps, 'storedAs', ...Object.keys(limitsIn({}))]);
  const { storedAs = name } = props;
  if (storedAs !== name) checkName('storedAs', storedAs);
  const registry = extensionsOf(env).get(Registry, () => {
    awaitTypesOfRefs(env);
    return new Registry();
  });
  const known = registry.layers;
  const layer =
    (env.reload && known.get(storedAs)) ||
    new ObjectLayer(env, new ObjectType(env, storedAs, name), registry, storeFor(env, props));
  const earlier = { ...layer.type };
  layer.type.load(definition, props);
  const f = layer.receive.bind(layer);
  const versionOf = ({
    version = 0,
    previous,
  }: Code): Omit<Previous<never>, 'f'> & { previous?: Previous<never> | undefined } => ({
    version,
    previous: previous && { f, immutable: true, ...versionOf(previous) },
  });
  const given = Object.fromEntries(Object.entries(props).filter(([prop]) => shardProps.includes(prop)));
  const { version, previous } = versionOf(definition);
  try {
    const own = { version, previous, packed: true, immutable: true, compare: false };
    layer.actors = spawnLayered<Stored, unknown>(parent, f, storedAs, { ...given, ...own }, layer);
  } catch (error) {
    // a reload that is refused changes nothing
    Object.assign(layer.type, earlier);
    throw error;
  }
  if (known.get(storedAs) !== layer) {
    known.set(storedAs, layer);
    Object.defineProperty(layer.actors, 'index', { value: (index: string) => indexOf(layer, index) });
    const title: CallTitle = (key, method = '', user) => titleOfMethod(layer.type, key, method) + forUser(user);
    Object.defineProperty(layer.actors, titleOfCall, { value: title });
    Object.defineProperty(layer.actors, censusClient, { value: layer });
    layer.port.whenEnded(offerImport(layer));
    layer.port.whenEnded(offerCensus(layer));
    layer.port.whenEnded(env.onLeave(() => layer.finished()));
    layer.port.whenEnded(() => known.get(storedAs) === layer && known.delete(storedAs));
  }
  const isRunning = (): boolean => known.get(storedAs) === layer;
  layer.upgradeCheck.begin(isRunning);
  void witnessSwitch(layer, layer.actors, isRunning);
  const mistake = idleUpgradeOf(layer.type);
  if (mistake) env.error(`idle upgrade ${storedAs}`, mistake);
  directoryOf(env).add(storedAs, layer.type.versions, layer.actors, isRunning);
  return layer.actors as unknown as SpawnedObjects<State, Methods, Event, Collections, Indexes & Unique>;
}

function storeFor(env: Environment, props: ObjectProps & { [rowStore]?: (env: Environment) => RowStore }): RowStore {
  return props[rowStore]?.(env) ?? new TabletStore(env.codec, tabletsOf(env.system));
}

/**
 * An object's confirmed events, each once and in order. Where some may be missing, a `gap` says so. A subscription
 * begins when it reaches the coordinator, and before any later call of this process.
 *
 * @example
 * ```ts
 * const room = defineObject({ state: () => 0, emits: '', methods: { say: (ctx, line: string) => ctx.emit(line) } });
 * emitted(spawnObjects(system, room, 'rooms').of('hall')).subscribe(console.log);
 * ```
 */
export function emitted<Event>(
  ref: Omit<ObjectRef<unknown, object, Event>, keyof Ref<never>>,
): Observable<Emitted<Event>> {
  const client = clientFor(ref, 'the argument of emitted');
  return new Observable((subscriber) => {
    client.subscriptions.subscribe(ref.key, subscriber);
    client.dial();
  });
}

/**
 * As {@link emitted}, with a cursor for each event. A listener in any process can resume behind a cursor: it gets the
 * events since then, or a gap. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const room = defineObject({ state: () => 0, emits: '', methods: { say: (ctx, line: string) => ctx.emit(line) } });
 * const hall = spawnObjects(system, room, 'rooms').of('hall');
 * const follow = (after?: string) => listen(hall, { after, next: console.log, end: console.error });
 * ```
 */
export function listen<Event>(
  ref: Omit<ObjectRef<unknown, object, Event>, keyof Ref<never>>,
  listener: Listener<Event>,
): Listening {
  const client = clientFor(ref, 'the first argument of listen');
  checkListener(listener);
  const listening = client.subscriptions.listen(ref.key, listener);
  client.dial();
  return listening;
}

/**
 * The present rows in a range of an object's collection, and then later ones, with the promises of `watch`. It fails with
 * `too-large` if they take more than a call's result may. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const room = defineObject({ state: () => 0, collections: { lines: collection<number, string>() }, methods: { f() {} } });
 * watchRange(spawnObjects(system, room, 'rooms').of('hall'), 'lines', { reverse: true, limit: 50 }).subscribe(console.log);
 * ```
 */
export function watchRange<Collections, Name extends keyof Collections & string>(
  ref: Omit<ObjectRef<unknown, object, unknown, Collections>, keyof Ref<never>>,
  name: Name,
  range?: RowRange<RowOf<Collections[Name]>[0]>,
): Observable<RowOf<Collections[Name]>[]> {
  const pages = watchRowsAt(clientFor(ref, 'the first argument of watchRange'), ref.key, name, range, false);
  return pages.pipe(map(({ rows }) => rows as RowOf<Collections[Name]>[]));
}

/**
 * Does what `ctx.remove()` does, but runs none of the object's code. So it works for one whose `upgrade` throws. Resolves
 * with whether the object was stored. A method cannot call it.
 *
 * @example
 * ```ts
 * const counter = defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
 * await removeObject(spawnObjects(system, counter, 'counters').of('tea'));
 * ```
 */
export async function removeObject(ref: Omit<ObjectRef<unknown, object>, keyof Ref<never>>): Promise<boolean> {
  return removeAt(clientFor(ref, 'the argument of removeObject'), ref.key);
}

/** The objects that a system has spawned. */
export function layersOf(system: Ref<never>): ObjectLayer[] {
  return [...(extensionsOf(environment(system)).find(Registry)?.layers.values() ?? [])];
}

function checkListener(listener: unknown): void {
  if (typeof listener !== 'object' || listener === null)
    throw invalid('a listener', 'an object with next and end', listener);
  const { after, start, next, end } = listener as Record<string, unknown>;
  if (after !== undefined && typeof after !== 'string') throw invalid('after', 'a cursor, which is a string', after);
  if (start !== undefined) checkFunction('start', start);
  checkFunction('next', next);
  checkFunction('end', end);
}

function clientFor(ref: { readonly key: string }, what: string): ShardClient {
  const client = (ref as { [clientOf]?: (key: string) => ShardClient } | undefined)?.[clientOf]?.(ref.key);
  if (!client) throw invalid(what, 'the ref of an object that this process has spawned', ref);
  return client;
}
