/** Spawns a member of a group: an ordinary nact actor, but `dispatch`, `stop` and `reset` act on the group. */
import { inspect } from 'node:util';
import { type Ref, spawn } from 'nact';
import { firstPhase } from '../../../lib/member-phase.js';
import { type GroupOrder, type GroupSettings, sameSettings } from '../../../lib/membership/configuration.js';
import { codecOf } from '../../storage/codec/codec.js';
import type { Behavior, Versioning } from '../host/member-parts/behavior.js';
import { isPromise } from '../host/callbacks/calls.js';
import type { Host } from '../host/host.js';
import { createMember, type LocalMember } from '../host/local-member.js';
import { actorLogger } from '../host/logging/logging.js';
import { Replica } from '../host/replica/replica.js';
import { inside, type NactActor, outside } from '../host/nact/nact-internals.js';
import { checkKeys, checkedFlag, optional, isFunction } from '../host/options/options.js';
import { hostOf, logFieldsOf, registerMember } from '../host/registry.js';
import { asPlacement, asShard, nameClash } from '../host/node-parts/shard-route.js';
import { refToGroup } from '../messages/references.js';
import { outboxOf } from '../messages/sending.js';
import { mayReply } from '../messages/unanswered.js';
import { DuplicateMember, InvalidOption, NotAMember } from '../errors/errors.js';
import type { ReplicatedFunc } from '../types/composing.js';
import type { GroupRef } from '../types/group-ref.js';
import type { CommonProps, Earlier, GroupFunc, MemberProps, ReplicatedProps } from '../types/props.js';
import { initialState } from './calling/initial-state.js';
import { join } from './lifecycle/lifecycle.js';
import { patchActor, wrapAncestors } from './nact-actor.js';
import { watchPace } from './lifecycle/slow-members.js';
import { livingMember, Reloads, replaceCode } from './reloading.js';
import { beginsUndefined } from './calling/undefined-result.js';
import { keepState } from './lifecycle/supervision.js';
import { mergingFor } from './merging/settings.js';
import { upgraded, type Version, versionsIn } from '../host/callbacks/versioning.js';
import { rolloutOf } from './versions/rollout.js';
import { keepsOnDisk } from '../host/options/durability.js';
import { onHold } from './composing/hold-deadlines.js';
import { transient } from './transient.js';
import { synchronous } from '../host/runtime/unawaited.js';
import { CallHistory } from '../host/member-parts/call-history.js';
import { MemberLife } from '../host/member-parts/life.js';
import { localPropsOf } from '../host/member-parts/props.js';

const groupOrders: readonly GroupOrder[] = ['fifo', 'causal', 'total'];

type Code = readonly [f: Behavior['f'], props: AnyProps];
const reloads = { replicated: new Reloads<Code>(), plain: new Reloads<Code>() };

/**
 * Spawns a member of a group whose state is replicated. The group uses total order unless `props.order` says otherwise,
 * and a joining member gets the state from another one. The actor has the name of the group. A node can have one member
 * of each group. A script gets no member, but the result of {@link groupRef}.
 *
 * Throws {@link DuplicateMember}, {@link NotInDomain} if the system was not started with `groups`,
 * {@link InvalidOption} for a group that is missing from the node's option `groups`, and nact's own errors.
 *
 * @example
 * ```ts
 * const stock = spawnReplicated(
 *   system,
 *   (state: Stock, { sku, n }: Change) => ({ ...state, [sku]: (state[sku] ?? 0) + n }),
 *   'stock',
 *   { initialState: {} as Stock },
 * );
 * ```
 */
export function spawnReplicated<State, Msg, Answer = unknown>(
  parent: Ref<never>,
  f: ReplicatedFunc<State, Msg, Answer>,
  name: string,
  props: ReplicatedProps<NoInfer<State>, NoInfer<Msg>> = {},
): GroupRef<Msg, State, Answer> {
  return spawnGroup('replicated', parent, f as Behavior['f'], name, props as AnyProps);
}

/**
 * Spawns a plain member of a group: it has a state of its own, and gets none from the others. In all else it is like
 * {@link spawnReplicated}.
 *
 * @example
 * ```ts
 * const room = spawnMember(system, (said: number, { text }: Line, ctx) => {
 *   console.log(`${ctx.from.name}: ${text}`);
 *   return said + 1;
 * }, 'room', { initialState: 0 });
 * ```
 */
export function spawnMember<State, Msg, Answer = unknown>(
  parent: Ref<never>,
  f: GroupFunc<State, Msg, Answer>,
  name: string,
  props: MemberProps<NoInfer<State>, NoInfer<Msg>> = {},
): GroupRef<Msg, State, Answer> {
  return spawnGroup('plain', parent, f as Behavior['f'], name, props as AnyProps);
}

type AnyProps = CommonProps<unknown, unknown> &
  Omit<ReplicatedProps<unknown, unknown>, keyof CommonProps<unknown, unknown> | keyof Loose> &
  Loose;
/** Props that differ between the two kinds of members, or whose types only the user knows. */
interface Loose {
  readonly [asShard]?: Omit<Versioning, 'behaviors'> & {
    readonly versions: readonly Version<AnyProps>[];
    readonly hasCoordinator: boolean;
    readonly hasStore: boolean;
  };
  readonly onDirect?: (state: unknown, msg: unknown, ctx: unknown) => unknown;
  readonly restore?: (snapshot: unknown, earlier: Earlier<unknown, unknown>) => unknown;
}

/** A group's name is also that of its actor, so these are the names that nact allows. */
const groupName = /^[\w$.+!*'(),-]+$/;

/** The props of both kinds of members. The type checker refuses a prop of the other kind. */
const propNames = Object.keys({
  initialState: 1,
  initialStateFunc: 1,
  order: 1,
  onView: 1,
  onCrash: 1,
  afterStop: 1,
  shutdownAfter: 1,
  queueLengthMax: 1,
  whileWedged: 1,
  codec: 1,
  accept: 1,
  onDirect: 1,
  immutable: 1,
  snapshot: 1,
  summary: 1,
  deadline: 1,
  isEmpty: 1,
  setAside: 1,
  waitForHolders: 1,
  restore: 1,
  onTransfer: 1,
  digests: 1,
  durable: 1,
  snapshotEvery: 1,
  whenCut: 1,
  merge: 1,
  digest: 1,
  version: 1,
  previous: 1,
  switchWhen: 1,
  compare: 1,
} satisfies Record<keyof ReplicatedProps<unknown, unknown> | keyof MemberProps<unknown, unknown>, 1>);

function spawnGroup(
  kind: GroupSettings['kind'],
  parent: Ref<never>,
  f: Behavior['f'],
  group: string,
  given: AnyProps,
): Ref<unknown> {
  const host = hostOf(parent);
  if (typeof f !== 'function') throw new InvalidOption(`the actor of '${group}' needs a function, not ${typeof f}`);
  checkProps(group, given);
  // every caller of sharded actors follows their placement, which is no data of the user's
  if (host.options.isScript && kind === 'replicated' && !(asPlacement in given))
    return outside(refToGroup(host, group, given.codec));
  const props = { ...given, durable: isDurable(host, kind, given) };
  const order = props.order ?? 'total';
  const reserved = host.shards.routes.get(group)?.f;
  if (!reserved) host.shards.routes.delete(group);
  else if (reserved !== f) throw new InvalidOption(nameClash(group));
  const claimed = host.options.groups;
  if (claimed?.includes(group) === false && !host.shards.routes.has(group))
    throw new InvalidOption(`groups({ groups }) says that this node enters only ${claimed.join(', ')}: add '${group}'`);
  if (!host.life.isActive) {
    throw host.life.diskFailure ?? new NotAMember(group, 'the system has left its domain');
  }
  const merging = mergingFor(host, kind, group, props);
  checkDurable(host, kind, group, given);
  const queueLengthMax = queueLengthMaxOf(host, props);
  const versions = versioningOf(kind, f, group, props);
  const isOfUser = !(asPlacement in props || asShard in props);
  const reloaded = isOfUser && reloads[kind].reload(host, parent, group, props, [f, props]);
  if (reloaded) return outside(reloaded.ref);
  const earlier = host.members.get(group);
  const living = livingMember(host, group);
  if (living) throw new DuplicateMember(group, String(living.ref.path));

  const onCrash = props.onCrash ?? (kind === 'replicated' ? keepState : undefined);
  const ref = inside(
    spawn(parent, doNothing, group, {
      ...(onCrash ? { onCrash: onCrash as never } : {}),
      afterStop: (props.afterStop || doNothing) as never,
      ...(props.shutdownAfter === undefined ? {} : { shutdownAfter: props.shutdownAfter }),
    }),
  );
  const actor = host.system.find(ref) as NactActor;
  const codec = codecOf(props.codec, host.refs);
  const behavior = behaviorOf(kind, f, props);
  const mode = merging ? 'partitionable' : asPlacement in props ? 'sharded' : props.durable && 'durable';
  const settings = shared({
    kind,
    order,
    codec: codec.name,
    ...(mode && { mode }),
    ...(props[asShard]?.hasCoordinator && { hasCoordinator: true }),
  });
  const state = kind === 'plain' ? initialState({ behavior, settings, actor }) : undefined;
  // the member reports the error when it takes its first view; this only avoids an unhandled rejection
  if (isPromise(state)) void state.then(undefined, () => undefined);
  const member = createMember({
    host,
    group,
    actor,
    ref: actor.reference,
    log: actor.log ?? actorLogger(host.log, logFieldsOf, ref),
    settings,
    props: localPropsOf(props, settings, queueLengthMax),
    codec,
    isDurable: props.durable,
    merging,
    behavior,
    versions,
    calls: new CallHistory(props[asShard]?.hasStore === true),
    phase: firstPhase(kind === 'plain' && !isPromise(state)),
    life: new MemberLife(actor, props.waitForHolders ?? true),
    replica: new Replica(props.codec !== undefined, state),
    outbox: outboxOf(host, group, props.durable),
  });
  member.calls.noteCode(behavior);
  if (isOfUser) host.members.role.noteMember(group, kind);
  registerMember(member);
  patchActor(actor);
  wrapAncestors(member);
  watchPace(member);
  if (versions && !props[asShard]) rolloutOf(member, props.switchWhen === 'told');
  if (isOfUser) reloads[kind].add(member, props, (code) => reloadMember(member, ...code));
  host.members.incidents.clearSkipped(group);
  if (earlier) host.members.addSuccessor(member);
  else join(member);
  return outside(ref);
}

/** Gives a running member the functions of a later spawn: see reloading.ts. */
export function reloadMember(member: LocalMember, f: Behavior['f'], props: AnyProps): void {
  const { settings, group, actor, merging } = member;
  const { kind } = settings;
  // the node's own actor has the default of plain actors
  const onCrash = props.onCrash ?? (kind === 'replicated' ? keepState : member.host.actor.onCrash);
  Object.assign(actor, { onCrash, afterStop: props.afterStop || doNothing });
  if (merging) Object.assign(merging, { merge: props.merge });
  const behavior = behaviorOf(kind, f, props);
  member.calls.noteCode(behavior);
  replaceCode(member, { behavior, versions: versioningOf(kind, f, group, props) });
}

/** Throws {@link InvalidOption} for a wrong name, or a prop of the wrong type. */
function checkProps(group: string, props: AnyProps): void {
  checkKeys(`the actor of '${group}'`, props, propNames);
  const order = props.order ?? 'total';
  if (!groupOrders.includes(order))
    throw new InvalidOption(`order must be one of ${groupOrders.join(', ')}, not ${String(order)}`);
  const { digests = 0, whileWedged } = props;
  if (whileWedged !== undefined && whileWedged !== 'refuse' && whileWedged !== 'queue')
    throw new InvalidOption(`whileWedged must be 'refuse' or 'queue', not ${String(whileWedged)}`);
  if (!Number.isSafeInteger(digests) || digests < 0 || (digests > 0 && order !== 'total')) {
    throw new InvalidOption(
      `digests must be a whole number of positions, in a group in total order, not ${digests} in order '${order}'`,
    );
  }
  if (typeof group !== 'string' || group === '')
    throw new InvalidOption("a member of a group needs a name: the group's");
  if (!groupName.test(group))
    throw new InvalidOption(`${inspect(group)} cannot name a group: use only a-z, A-Z, 0-9 and $-_.+!*'(),`);
  if (props.waitForHolders !== undefined) checkedFlag('waitForHolders', props.waitForHolders);
  for (const name of ['isEmpty', 'setAside', 'deadline'] as const)
    optional(name, props[name], isFunction, 'a function of the state');
  optional('summary', props.summary, isFunction, 'a function that returns tables');
}

/** A log holds one history of one common state, in one order. Other groups stay in memory by default. */
function isDurable({ options }: Host, kind: GroupSettings['kind'], props: AnyProps): boolean {
  const { durable, order = 'total', whenCut } = props;
  const suitsDisk = kind === 'replicated' && order === 'total' && whenCut !== 'both';
  return keepsOnDisk(durable, { hasDirectory: options.directory !== undefined, suitsDisk });
}

/** Throws {@link InvalidOption} unless the props about the disk can be followed. */
function checkDurable(host: Host, kind: GroupSettings['kind'], group: string, props: AnyProps): void {
  const { durable = isDurable(host, kind, props), snapshotEvery, order = 'total' } = props;
  if (typeof durable !== 'boolean') throw new InvalidOption(`durable must be true or false, not ${inspect(durable)}`);
  if (snapshotEvery !== undefined && !(Number.isSafeInteger(snapshotEvery) && snapshotEvery > 0))
    throw new InvalidOption(`snapshotEvery must be a whole number of messages from 1, not ${inspect(snapshotEvery)}`);
  if (snapshotEvery !== undefined && props.durable === undefined && !durable)
    throw new InvalidOption(
      `snapshotEvery needs a durable actor, and '${group}' keeps nothing on disk: that takes a directory, ` +
        "spawnReplicated, order: 'total' and whenCut: 'majority'",
    );
  if (!durable) return;
  if (kind !== 'replicated') throw new InvalidOption(`'${group}' can be durable only with spawnReplicated`);
  if (order !== 'total') throw new InvalidOption(`a durable group needs the order 'total', not '${order}'`);
  if (host.options.directory === undefined)
    throw new InvalidOption(
      `'${group}' is durable, so its node needs a directory: groups({ domain, directory: '/srv/shop/data' })`,
    );
}

/** How many multicasts of the member may wait to be sent. */
function queueLengthMaxOf({ options }: Host, { queueLengthMax }: AnyProps): number {
  const limit = queueLengthMax ?? options.queueLengthMax;
  if (Number(limit) >= 0) return Math.min(limit, options.queueLengthMax);
  throw new InvalidOption(`queueLengthMax must be a number of multicasts, not ${inspect(limit)}`);
}

function behaviorOf(kind: GroupSettings['kind'], f: Behavior['f'], props: AnyProps): Behavior {
  return {
    f,
    onView: props.onView as Behavior['onView'],
    onDirect: props.onDirect,
    snapshot: synchronous(props.snapshot),
    restore: props.restore,
    summary: synchronous(props.summary),
    digest: synchronous(props.digest),
    deadline: synchronous(props.deadline),
    onHold: Reflect.get(props, onHold) as Behavior['onHold'],
    isTransient: Reflect.get(props, transient) === true,
    isEmpty: synchronous(props.isEmpty),
    setAside: synchronous(props.setAside),
    accept: props.accept,
    onTransfer: props.onTransfer,
    immutable: props.immutable,
    isSupervised: Boolean(props.onCrash),
    mayReply: mayReply(f),
    mayBeUndefined: kind === 'plain' || beginsUndefined(f, props),
    initialState: props.initialState,
    initialStateFunc: props.initialStateFunc as Behavior['initialStateFunc'],
  };
}

const ownProps = {
  stated: [['onView'], ['snapshot'], ['restore'], ['deadline'], ['digest'], ['immutable']],
  inherited: ['initialState', 'initialStateFunc', 'onDirect', 'summary', 'isEmpty', 'setAside', 'accept'],
};

/** Undefined if the props state no version. Throws {@link InvalidOption}. */
function versioningOf(
  kind: GroupSettings['kind'],
  f: Behavior['f'],
  group: string,
  props: AnyProps,
): Versioning | undefined {
  const shard = props[asShard];
  const all = shard?.versions ?? versionsIn(group, f, props, ownProps);
  const { version, order = 'total', whenCut } = props;
  if (version === undefined) return undefined;
  if (kind !== 'replicated' || order !== 'total' || whenCut === 'both')
    throw new InvalidOption(
      `'${group}' can have a version only with spawnReplicated, order: 'total' and whenCut: 'majority'`,
    );
  return {
    behaviors: new Map(all.map((each) => [each.version, behaviorOf(kind, each.f as Behavior['f'], each)])),
    earlier: shard?.earlier,
    first: shard?.first ?? (() => version),
    upgrade: shard?.upgrade ?? ((state, from, to) => upgraded(all, state, group, from, to)),
  };
}

let lastSettings: GroupSettings | undefined;

/** Groups that are spawned in a row with equal settings share one object, which the core encodes once. */
function shared(settings: GroupSettings): GroupSettings {
  if (!lastSettings || !sameSettings(lastSettings, settings) || lastSettings.hasCoordinator !== settings.hasCoordinator)
    lastSettings = settings;
  return lastSettings;
}

/** nact itself gets no message for a member: the run loop feeds it. One such function serves all actors. */
function doNothing(): void {}
