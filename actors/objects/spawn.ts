/** `spawnObjects`: puts a process's calls, its replicas and its coordinators on keyed actors. */
import type { Ref } from 'nact';
import { Observable } from 'rxjs';
import { type Environment, environment, type Previous } from '../index.js';
import { type KeyedContext, type LayerPort, type Sharded, type ShardLayer, spawnSharded } from '../sharding/index.js';
import { checkOptions, invalid } from '../common/checks.js';
import type { Packed } from '../common/packing.js';
import { callFor } from './call-as.js';
import { Calls } from './calling.js';
import { Coordinator } from './coordinator.js';
import { FullKeys, inboxReserve, isFull } from './crowding.js';
import { type Code, Kind, limitsIn } from './definition.js';
import { Feed, type ToFeed } from './events.js';
import { Letters } from './letters.js';
import { Memos } from './memos.js';
import { Monitor } from './monitor.js';
import { Receipts } from './receipts.js';
import { commit, type Control, type Effect, emptyShared, type ObjectTerm, receive, type Shared } from './replica.js';
import { whyFull } from './run.js';
import { type CallMessage, Session } from './sessions.js';
import { sweeper } from './sweeping.js';
import type { Caller, Emitted, ObjectDefinition, ObjectProps, ObjectRef, Objects } from './types.js';

type Stored = Packed | undefined;

const shardProps =
  'shards replicas replica spreadBy durable snapshotEvery waitForHolders moves rebalanceAfter label switchWhen'.split(
    ' ',
  );

/** The method by which a ref gives its events. */
const listen = Symbol('listen');

/** The objects of one name in one process. */
class ObjectLayer implements ShardLayer<Stored, Shared, readonly Effect[]> {
  readonly shared = emptyShared;
  readonly monitor: Monitor;
  actors!: Sharded<unknown, Stored>;
  readonly #calls: Calls[] = [];
  #port!: LayerPort;

  constructor(
    private readonly env: Environment,
    readonly kind: Kind,
  ) {
    this.monitor = new Monitor(env.codec, this.#calls);
  }

  get methods(): NonNullable<ShardLayer<Stored>['methods']> {
    const callsOf = (key: string): Calls => this.#callsOf(key);
    const { kind } = this;
    const names = kind.versions.flatMap(({ methods }) => Object.keys(methods));
    const stub = (name: string) =>
      function (this: { key: string } | undefined, ...args: unknown[]): Promise<unknown> {
        if (this?.key === undefined)
          return Promise.reject(invalid(`this of '${name}'`, `its ref, as in ref.${name}()`, this));
        return callsOf(this.key).call(this.key, name, args);
      };
    return {
      ...Object.fromEntries(names.map((name) => [name, stub(name)])),
      [listen]: callsOf,
      [callFor](this: { key: string }, method: string, args: unknown[], caller: Caller) {
        return callsOf(this.key).call(this.key, method, args, caller);
      },
      [whyFull](this: { key: string }) {
        return callsOf(this.key).isFull(this.key) ? `the inbox of ${kind.title(this.key)} is full` : undefined;
      },
    };
  }

  attach(port: LayerPort): void {
    this.#port = port;
  }

  commit(state: Stored, effects: readonly Effect[], ctx: KeyedContext): Stored {
    const next = commit(this.env.codec, state, effects, ctx);
    for (const effect of effects)
      if (effect[0] === 'answer' && effect[1] === ctx.me.id)
        this.#calls[this.actors.shardOf(ctx.key)]?.overhear(effect);
    return next;
  }

  isFull(shared: Shared, key: string, message: unknown): boolean {
    const control = (message as Control | undefined)?.$object;
    return (control ?? 'send') === 'send' && isFull(this.kind, shared, key, control ? inboxReserve : 0);
  }

  present(state: Stored, key: string): unknown {
    return this.kind.stateIn(state, key);
  }

  coordinate(term: ObjectTerm): void {
    const coordinator = new Coordinator(this.env, this.kind, term, this.#port, (key) => this.actors.of(key));
    const [feed, memos, fullKeys] = [new Feed(coordinator), new Memos(coordinator), new FullKeys(this.kind, term)];
    const receipts = new Receipts(coordinator);
    this.monitor.add(coordinator, fullKeys);
    new Letters(coordinator, fullKeys, sweeper(coordinator));
    term.onConnection = (connection) => {
      const [session, stopInforming] = [
        new Session(coordinator, memos, receipts, connection),
        fullKeys.inform(connection),
      ];
      connection.onClose = () => (stopInforming(), feed.drop(connection));
      connection.onMessage = (cells) => {
        if (typeof cells[0] === 'number') session.take(cells as CallMessage);
        else if (cells[0] === 'release') memos.release(cells[1] as string);
        else if (cells[0] === 'rest') session.rest(cells[1] as number, cells[2] as number);
        else feed.take(connection, cells as ToFeed);
      };
    };
  }

  /** Resolves when this process's calls so far have ended. Undefined if they have. */
  finished(): Promise<unknown> | undefined {
    const open = this.#calls.flatMap((calls) => calls.finished() ?? []);
    return open.length > 0 ? Promise.all(open) : undefined;
  }

  #callsOf(key: string): Calls {
    const shard = this.actors.shardOf(key);
    return (this.#calls[shard] ??= new Calls(this.env, this.kind, this.#port, shard));
  }
}

/** The running layers of each system, by name. The option `reload` gives them new code. */
const layers = new WeakMap<Environment, Map<string, ObjectLayer>>();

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
export function spawnObjects<State, Methods extends object, Event>(
  parent: Ref<never>,
  definition: ObjectDefinition<State, Methods, Event>,
  name: string,
  props: ObjectProps = {},
): Objects<State, Methods, Event> {
  const env = environment(environment(parent).system);
  checkOptions('spawnObjects', props, [...shardProps, ...Object.keys(limitsIn({}))]);
  const known = layers.get(env) ?? new Map<string, ObjectLayer>();
  const layer = (env.reload && known.get(name)) || new ObjectLayer(env, new Kind(env, name));
  const earlier = { ...layer.kind };
  layer.kind.load(definition, props);
  const f = receive.bind(undefined, env.codec);
  const versionOf = ({
    version = 0,
    previous,
  }: Code): Omit<Previous<never>, 'f'> & { previous?: Previous<never> | undefined } => ({
    version,
    previous: previous && { f, ...versionOf(previous) },
  });
  const given = Object.fromEntries(Object.entries(props).filter(([prop]) => shardProps.includes(prop)));
  const { version, previous } = versionOf(definition);
  try {
    layer.actors = spawnSharded<Stored, unknown>(parent, f, name, {
      ...given,
      version,
      previous,
      layer,
      compare: false,
    });
  } catch (error) {
    // a reload that is refused changes nothing
    Object.assign(layer.kind, earlier);
    throw error;
  }
  if (known.get(name) !== layer) {
    layers.set(env, known.set(name, layer));
    const following = layer.actors.placement.subscribe();
    following.add(env.onLeave(() => layer.finished()));
    following.add(() => known.get(name) === layer && known.delete(name));
  }
  return layer.actors as unknown as Objects<State, Methods, Event>;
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
  const calls = (ref as { [listen]?: (key: string) => Calls } | undefined)?.[listen]?.(ref.key);
  if (!calls) throw invalid('the argument of emitted', 'the ref of an object that this process has spawned', ref);
  return new Observable((subscriber) => {
    calls.listening.subscribe(ref.key, subscriber);
    calls.dial();
  });
}
