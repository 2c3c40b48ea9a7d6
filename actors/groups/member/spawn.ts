/** Spawns a member of a group: an ordinary nact actor, but `dispatch`, `stop` and `reset` act on the group. */
import { type Ref, spawn } from 'nact';
import { firstPhase } from '../../../lib/member-phase.js';
import { type GroupSettings, sameSettings } from '../../../lib/membership/configuration.js';
import { codecOf } from '../../storage/codec/codec.js';
import type { ReplicatedFunc } from '../types/composing.js';
import type { GroupRef } from '../types/group-ref.js';
import type { GroupFunc, MemberProps, ReplicatedProps } from '../types/props.js';
import { DuplicateMember, InvalidOption, NotAMember } from '../errors/errors.js';
import { isPromise } from '../host/callbacks/calls.js';
import type { Host } from '../host/host.js';
import { createMember, type LocalMember } from '../host/local-member.js';
import { actorLogger } from '../host/logging/logging.js';
import type { Behavior } from '../host/member-parts/behavior.js';
import { CallHistory } from '../host/member-parts/call-history.js';
import { MemberLife } from '../host/member-parts/life.js';
import { localPropsOf } from '../host/member-parts/props.js';
import { inside, type NactActor, type NactRef, outside } from '../host/nact/nact-internals.js';
import { asPlacement, asShard, nameClash } from '../host/node-parts/shard-route.js';
import { hostOf, logFieldsOf, registerMember } from '../host/registry.js';
import { Replica } from '../host/replica/replica.js';
import { refToGroup } from '../messages/references.js';
import { ownMulticastsOf } from '../messages/sending.js';
import { rolloutOf } from './versions/rollout.js';
import { initialState } from './calling/initial-state.js';
import { mergingFor } from './merging/settings.js';
import { join } from './lifecycle/lifecycle.js';
import { watchPace } from './lifecycle/slow-members.js';
import { keepState } from './lifecycle/supervision.js';
import { behaviorOf, versioningOf } from './behavior.js';
import { patchActor, wrapAncestors } from './nact-actor.js';
import { type AnyProps, checkDurable, checkProps, isDurable, queueLengthMaxOf } from './props.js';
import { livingMember, Reloads, replaceCode } from './reloading.js';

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

/**
 * Checks the arguments, and spawns the member. With the option `reload`, a running member gets the new code instead.
 */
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
  // a script gets only a ref, except to a placement: every caller of sharded actors needs that table of their shards
  if (host.options.isScript && kind === 'replicated' && !(asPlacement in given))
    return outside(refToGroup(host, group, given.codec));

  const props = { ...given, durable: isDurable(host, kind, given) };
  claimName(host, group, f);
  if (!host.life.isActive) throw host.life.diskFailure ?? new NotAMember(group, 'the system has left its domain');
  const merging = mergingFor(host, kind, group, props);
  checkDurable(host, kind, group, given);
  const queueLengthMax = queueLengthMaxOf(host, props);
  const versions = versioningOf(kind, f, group, props);

  const reloaded = isOfUser(props) && reloads[kind].reload(host, parent, group, props, [f, props]);
  if (reloaded) return outside(reloaded.ref);
  const earlier = host.members.get(group);
  const living = livingMember(host, group);
  if (living) throw new DuplicateMember(group, String(living.ref.path));

  const ref = spawnActor(kind, parent, group, props);
  const member = newMember(host, ref, { kind, f, group, props, merging, queueLengthMax, versions });
  installMember(member, props);
  if (earlier) host.members.addSuccessor(member);
  else join(member);
  return outside(ref);
}

/** False for the groups that implement sharded actors: their placement and their shards. */
function isOfUser(props: AnyProps): boolean {
  return !(asPlacement in props || asShard in props);
}

/** Throws {@link InvalidOption} if the name is reserved for a shard, or is missing from the node's option `groups`. */
function claimName({ shards, options }: Host, group: string, f: Behavior['f']): void {
  const reserved = shards.routes.get(group)?.f;
  if (!reserved) shards.routes.delete(group);
  else if (reserved !== f) throw new InvalidOption(nameClash(group));
  const claimed = options.groups;
  if (claimed?.includes(group) === false && !shards.routes.has(group))
    throw new InvalidOption(`groups({ groups }) says that this node enters only ${claimed.join(', ')}: add '${group}'`);
}

/** Spawns the nact actor that stands for the member in nact's tree. */
function spawnActor(kind: GroupSettings['kind'], parent: Ref<never>, group: string, props: AnyProps): NactRef {
  const onCrash = props.onCrash ?? (kind === 'replicated' ? keepState : undefined);
  return inside(
    spawn(parent, doNothing, group, {
      ...(onCrash ? { onCrash: onCrash as never } : {}),
      afterStop: (props.afterStop || doNothing) as never,
      ...(props.shutdownAfter === undefined ? {} : { shutdownAfter: props.shutdownAfter }),
    }),
  );
}

/** The checked arguments of a spawn. */
interface Checked extends Pick<LocalMember, 'group' | 'merging' | 'versions'> {
  readonly kind: GroupSettings['kind'];
  readonly f: Behavior['f'];
  readonly props: AnyProps & { readonly durable: boolean };
  readonly queueLengthMax: number;
}

/** Makes the member behind a new nact actor. */
function newMember(host: Host, ref: NactRef, checked: Checked): LocalMember {
  const { kind, f, group, props, merging, queueLengthMax, versions } = checked;
  const actor = host.system.find(ref) as NactActor;
  const codec = codecOf(props.codec, host.refs);
  const behavior = behaviorOf(kind, f, props);
  const mode = merging ? 'partitionable' : asPlacement in props ? 'sharded' : props.durable && 'durable';
  const settings = shared({
    kind,
    order: props.order ?? 'total',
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
    multicasts: ownMulticastsOf(host, group, props.durable),
  });
  member.calls.noteCode(behavior);
  return member;
}

/** Registers a new member with its node, hooks it into nact, and starts its background checks. */
function installMember(member: LocalMember, props: AnyProps): void {
  const { host, group, actor, versions } = member;
  const { kind } = member.settings;
  if (isOfUser(props)) host.members.role.noteMember(group, kind);
  registerMember(member);
  patchActor(actor);
  wrapAncestors(member);
  watchPace(member);
  if (versions && !props[asShard]) rolloutOf(member, props.switchWhen === 'told');
  if (isOfUser(props)) reloads[kind].add(member, props, (code) => reloadMember(member, ...code));
  host.members.incidents.clearSkipped(group);
}

/** Gives a running member the functions of a later spawn: see reloading.ts. */
export function reloadMember(member: LocalMember, f: Behavior['f'], props: AnyProps): void {
  const { settings, group, actor, merging } = member;
  const { kind } = settings;
  // a plain member's default is that of an ordinary actor, which the node's own actor has
  const onCrash = props.onCrash ?? (kind === 'replicated' ? keepState : member.host.actor.onCrash);
  Object.assign(actor, { onCrash, afterStop: props.afterStop || doNothing });
  if (merging) Object.assign(merging, { merge: props.merge });
  const behavior = behaviorOf(kind, f, props);
  member.calls.noteCode(behavior);
  replaceCode(member, { behavior, versions: versioningOf(kind, f, group, props) });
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
