/** `spawnSharded`: spawns this node's member of the placement, wires up its shards, and makes the object that users hold. */
import type { Ref } from 'nact';
import { distinctUntilChanged, filter, map, startWith, Subject } from 'rxjs';
import type { LocalMember } from '../groups/host/local-member.js';
import { outside } from '../groups/host/nact/nact-internals.js';
import { hostOf, memberOf } from '../groups/host/registry.js';
import { addressesOf } from '../../lib/shard-names.js';
import { asShard, nameClash } from '../groups/host/node-parts/shard-route.js';
import { beginRefetch } from '../groups/member/lifecycle/lifecycle.js';
import { Reloads } from '../groups/member/reloading.js';
import { reloadMember, spawnReplicated } from '../groups/member/spawn.js';
import { multicast } from '../groups/api/members.js';
import { reviewLanes } from '../groups/messages/lanes.js';
import { KeyedRef, keyedRef, refToGroup } from '../groups/messages/references.js';
import { onLeave } from '../groups/node/finishing.js';
import { DuplicateMember, GroupFull, InvalidOption } from '../groups/errors/errors.js';
import type { GroupRef } from '../groups/types/group-ref.js';
import { transferRows } from './fetching/transfers.js';
import { checkedKey } from './keys.js';
import type { ShardLayer } from './layer.js';
import { watchKeys } from './node/key-checks.js';
import { KeyMeter } from './node/key-meter.js';
import { offerActors, offerShards } from './node/operating.js';
import { Reconciler } from './node/reconciling.js';
import { query, Route } from './node/routes.js';
import { LocalShard } from './node/local-shard.js';
import { currentPlacement, knownPlacement, labelOf, partOf, shardFor, type Sharding } from './node/sharding.js';
import { takeSlowCall, timed } from './node/slow-keys.js';
import { shardedStatus } from './node/status.js';
import { giveUp, handOver, untilReady } from './node/waiting.js';
import { applyToPlacement, misdirected, placementProps } from './placement/actor.js';
import { placementOf, tablesOf } from './placement/describing.js';
import { type Settings, settingsOf } from './settings.js';
import type { KeysReply } from '../groups/host/replica/key-listings.js';
import { shardFunction, type Watch } from './shard/shard.js';
import type { ShardCommand } from './shard/state.js';
import { traced } from './tracing.js';
import type { KeyedFunc, SpawnedSharded, ShardedProps } from './types.js';
import { Rollout } from '../groups/member/versions/rollout.js';
import { type ShardVersion, shardVersions, upgradeShard } from './shard/versions.js';
import { noteKey } from '../groups/member/comparing/recording.js';
import { memberOfCall } from '../groups/member/calling/context.js';
import type { NodeId } from '../../lib/ids.js';
import type { Request } from '../groups/types/props.js';
import { Services } from './serving/services.js';
import { foundingState } from './node/founding.js';
import { splitGroup } from './node/splits.js';
import { Growth } from './node/growth.js';
import { TouchedKeys } from './shard/touched-keys.js';

const reloads = new Reloads<Settings>();

/**
 * Spawns one actor for each key. The keys are divided into shards, and each shard lives in a few of the processes that
 * make this call. An actor begins with its first message, and ends with `ctx.remove()`. Shards move by themselves when
 * processes come and go.
 *
 * Throws {@link InvalidOption}, `DuplicateMember` and `NotInDomain`.
 *
 * @example
 * ```ts
 * const carts = spawnSharded(system, (skus: string[], sku: string) => [...skus, sku], 'carts', { initialState: [] });
 * dispatch(carts.of('ann'), 'tea');
 * console.log(await read(carts.of('ann'), (skus) => skus.length));
 * ```
 */
export function spawnSharded<State, Msg, Answer = unknown>(
  parent: Ref<never>,
  f: KeyedFunc<State, Msg, Answer>,
  name: string,
  props: ShardedProps<NoInfer<State>> = {},
): SpawnedSharded<Msg, State, Answer> {
  return spawnLayered(parent, f, name, props, undefined);
}

/** {@link spawnSharded} with a layer, in which one holder of each shard does work for all. Objects are built so. */
export function spawnLayered<State, Msg, Answer = unknown>(
  parent: Ref<never>,
  f: KeyedFunc<State, Msg, Answer>,
  name: string,
  props: ShardedProps<NoInfer<State>>,
  layer: ShardLayer<NoInfer<State>> | undefined,
): SpawnedSharded<Msg, State, Answer> {
  const host = hostOf(parent);
  if (typeof f !== 'function') throw new InvalidOption(`the actors of '${name}' need a function, not ${typeof f}`);
  const settings = settingsOf(host, name, f as KeyedFunc<unknown, unknown>, props, layer);
  const given = { ...props, layer, durable: settings.isDurable };
  const reloaded = reloads.reload(host, parent, name, given, settings);
  if (reloaded) return outside(reloaded.ref) as SpawnedSharded<Msg, State, Answer>;
  for (const group of addressesOf(name, settings.shards)) {
    if (host.members.has(group) && !host.shards.routes.has(group)) throw new InvalidOption(nameClash(group));
  }
  // the placement of durable shards can be rebuilt from their logs, so it need not wait for a node that is cut off
  const waitForHolders = settings.waitsForHolders && !settings.isDurable;
  const apply: typeof applyToPlacement = (state, message, ctx) => {
    applyToPlacement(state, message, ctx);
    if (message.kind === 'report') sharding.reports += 1;
    if (message.kind === 'slow' && ctx.from.id !== host.incarnation.id)
      message.calls.forEach((call) => takeSlowCall(sharding, call));
    return state;
  };
  const onView: typeof placementProps.onView = (state, view, ctx) => {
    const hadHosts = state.hosts.size > 0;
    const next = placementProps.onView?.(state, view, ctx) as typeof state;
    // a script must not keep the placement alive: the next hosts would find their shards lost instead of starting anew
    if (host.options.isScript && !settings.isDurable && hadHosts && next.hosts.size === 0) beginRefetch(placement);
    return next;
  };
  const ref = spawnReplicated(parent, apply, name, { ...placementProps, onView, summary: tablesOf, waitForHolders });
  host.members.role.noteSpawn(settings.isHost);
  const placement = memberOf(ref);
  const sharding = createSharding(placement, settings, given);
  const properties = Object.entries(handleOf(sharding)).map(([key, value]) => [key, { value }] as const);
  return Object.defineProperties<object>(ref, Object.fromEntries(properties)) as SpawnedSharded<Msg, State, Answer>;
}

function createSharding(placement: LocalMember, settings: Settings, given: ShardedProps<unknown>): Sharding {
  const { host, actor } = placement;
  const { version, switchWhen, compare } = given;
  const { name, shards: length } = settings;
  const shards = addressesOf(name, length).map((address, number) => new LocalShard(number, address));
  const rollout = new Rollout(placement, {
    runs: settings.versions.map((each) => each.version),
    waitsForWord: settings.isHost && switchWhen === 'told',
    members: () => shards.flatMap(({ member }) => member ?? []),
    counts: (node) => knownPlacement(sharding)?.hosts.has(node) === true,
    isIncomplete: () =>
      knownPlacement(sharding)?.slots.some(({ holders, phase }) => holders.length === 0 && phase !== 'inside') ?? true,
    lacks: (needed) => reconciler.lacks(needed),
    holdsEarlier: settings.layer?.earlierVersions?.areHeld === true,
    onStandstill: () => sharding.wake(),
  });
  let services: Services | undefined;
  const ensureServices = (): Services => (services ??= new Services(sharding));
  const touched = new TouchedKeys();
  const watch: Watch = (ctx, shard, key, commit) => {
    services?.touch(memberOfCall(ctx).group, shard, key, commit);
    if (key === undefined) return sharding.wake();
    meter.count(key, ctx);
    noteKey(memberOfCall(ctx).replica.comparing, ctx.position, key);
    if (ctx.view.rank !== 0) return;
    growth?.noteChange(shard);
    if (!settings.layer) noteChanged(key);
  };
  const initialStateFunc = (ctx: { name: string }): ReturnType<typeof foundingState> =>
    foundingState(sharding, shards.find(({ group }) => group === ctx.name) as LocalShard);
  const self = (): Sharding => sharding;
  const code = (): Pick<Sharding, 'f' | 'props' | 'refClass'> => {
    const accept = settings.layer && (({ message }: Request) => admit(sharding, message));
    const plain = shardVersions(host.runtime, settings, touched, (f, own) =>
      traced(host, shardFunction(timed(f, self), own, watch, touched)),
    );
    const versions = plain.map((each) => ({ ...each, accept, initialStateFunc }));
    const { f, ...newest } = versions.at(-1) as ShardVersion;
    const upgrade = upgradeShard.bind(undefined, host.runtime, settings);
    const ofShard = {
      versions,
      upgrade,
      earlier: settings.layer?.earlierVersions,
      first: () => rollout.first(),
      hasCoordinator: settings.layer !== undefined,
      hasStore: settings.layer?.convert !== undefined,
    };
    const props = { ...newest, version, compare, [asShard]: ofShard };
    const refClass = settings.layer && class extends KeyedRef {};
    if (refClass) Object.assign(refClass.prototype, settings.layer?.methods);
    return { f: f as Sharding['f'], props, refClass };
  };
  const sharding: Sharding = {
    ...{ host, settings, placement, shards, ...code() },
    heads: [],
    rounds: new Subject(),
    wake: (millis) => reconciler.wake(millis),
    spend: (shard, millis) => growth?.spend(shard, millis),
    isDormant: (shard) => services?.isDormant(shard) === true,
    standstillAt: (node) => rollout.standstillAt(node),
    isLeaving: false,
    reports: 0,
    unreported: new Map(),
    notedRuns: new WeakMap(),
    end: undefined,
  };
  const growth = settings.isPacked ? new Growth(sharding) : undefined;
  const meter = new KeyMeter(sharding);
  const noteChanged = watchKeys(sharding);
  const reconciler = new Reconciler(sharding);
  for (const shard of shards) host.shards.routes.set(shard.group, new Route(sharding, shard, ensureServices));
  sharding.rounds.subscribe({ complete: onLeave(host, () => handOver(sharding)) });
  sharding.rounds.subscribe({ complete: offerShards(sharding) });
  sharding.rounds.subscribe({ complete: offerActors(sharding) });
  sharding.rounds.subscribe({ next: () => reviewLanes(host), complete: () => reviewLanes(host) });
  sharding.rounds.subscribe(() => rollout.poll());
  const receive = (from: NodeId, frame: never): void => ensureServices().connections.receive(from, frame);
  sharding.rounds.subscribe({ complete: host.shards.layers.listen(name, receive) });
  transferRows(sharding);
  const port = settings.layer && ensureServices();
  if (port) settings.layer?.attach?.(port);
  reloads.add(placement, given, (next) => {
    if (sharding.isLeaving) throw new DuplicateMember(settings.name, String(placement.ref.path));
    // a process that only calls keeps what it has learned from the hosts
    Object.assign(settings, next, { isDurable: settings.isDurable });
    const { f, props } = Object.assign(sharding, code());
    for (const { member } of shards) if (member) reloadMember(member, f as never, props as never);
    sharding.wake();
  });
  placement.extensions.set(Rollout, rollout);
  placement.sharded = shardedStatus(sharding);
  placement.life.handOver = async () => handOver(sharding);
  actor.dispatch = (message: unknown) => {
    throw misdirected(settings.name, message);
  };
  return sharding;
}

/** Throws {@link GroupFull} if the layer says that the message's key is full. */
function admit(sharding: Sharding, message: unknown): true {
  const [key, given] = Array.isArray(message) ? (message as unknown[]) : [];
  if (typeof key !== 'string') return true;
  const shard = shardFor(sharding, key);
  const shared = partOf(shard)?.shared;
  if (shared === undefined || !sharding.settings.layer?.isFull?.(shared, key, given)) return true;
  const why = `key '${labelOf(sharding, key)}' is full: try again later`;
  throw Object.assign(new GroupFull(shard.group, 0, 0), { message: why });
}

function momentOf({ replica: { viewInfo: view, position } }: LocalMember): string {
  return `${String(view?.domain)} ${String(view?.id)} ${position}`;
}

function handleOf(sharding: Sharding): Omit<SpawnedSharded<unknown>, keyof GroupRef<never>> {
  const { host, shards } = sharding;
  const clear = ({ group, number }: LocalShard): Promise<number> =>
    multicast(outside<ShardCommand>(refToGroup(host, group)), [null, 'clear', number]).delivered;
  return {
    of: (key) => outside(keyedRef(host, shardFor(sharding, checkedKey(key)).group, key)),
    shardOf: (key) => shardFor(sharding, checkedKey(key)).number,
    ready: () => untilReady(sharding),
    placement: sharding.rounds.pipe(
      startWith(undefined),
      map(() => (sharding.end ? undefined : currentPlacement(sharding))),
      filter((state) => state?.terms !== undefined),
      // most rounds find the state as it was
      distinctUntilChanged(
        (a, b) => a === b,
        () => momentOf(sharding.placement),
      ),
      map((state) => placementOf(state as NonNullable<typeof state>)),
      distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)),
    ),
    async count() {
      const counts = await Promise.all(shards.map((shard) => query(sharding, shard, [null, 'count', shard.number])));
      return (counts as number[]).reduce((sum, count) => sum + count, 0);
    },
    async *keys(prefix = '') {
      checkedKey(prefix, 'prefix');
      for (const shard of shards) {
        for (let page: KeysReply = [[], true]; page[1];) {
          page = (await query(sharding, shard, [
            null,
            'keys',
            page[0].at(-1) ?? null,
            prefix,
            shard.number,
          ])) as KeysReply;
          yield* page[0];
        }
      }
    },
    async clear() {
      const { layer, name } = sharding.settings;
      if (layer) throw new InvalidOption(`only the coordinators of '${name}' remove its keys: ask each key for that`);
      await Promise.all(shards.map(async (shard) => clear(shard)));
    },
    giveUp: (shard) => giveUp(sharding, shard),
    split: (shard) => splitGroup(sharding, shard),
  };
}
