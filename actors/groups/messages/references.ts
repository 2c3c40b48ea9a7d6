/**
 * Refs to groups and to single members of groups, and how refs of all kinds travel inside messages.
 *
 * nact takes all of them for ordinary refs. Its `dispatch` asks the system that the ref names to find the actor, and the library extends
 * the `find` of that system.
 *
 * A message may contain refs. A ref to a group leads its receiver to the same group. A ref to any other actor travels as the incarnation
 * of its node and the actor's path there. Other nodes turn it into a remote ref. The actor's own node turns it back into the actor's
 * ref.
 */
import { Nobody, type ActorPath } from 'nact';
import type { MemberInfo } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import { isJoined } from '../../../lib/member-phase.js';
import { ownerOfGroup } from '../../../lib/shard-names.js';
import { codecOf } from '../../storage/codec/codec.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import { noRefs, type RefCodec } from '../../storage/codec/wire-format.js';
import { sendTo, type SendTarget } from '../types/composing.js';
import type { Member as ViewMember } from '../types/views.js';
import { NotAMember, NotDecodable, NotInDomain } from '../errors/errors.js';
import { hosts, memberBehind, remoteType } from '../host/registry.js';
import { tell, type Host } from '../host/host.js';
import { outside, pathLike, pathOf, refWith, type NactActor, type NactRef } from '../host/nact/nact-internals.js';
import { deadLetter, reach, RemoteRef, temporaryRef, type RemoteTarget } from './remote.js';
import { dispatchFromOutside, type OutsideGroup } from './requesting.js';

/** How long a node tries to deliver a message to a group, in milliseconds. The domain needs less time to exclude a dead member. */
const timeoutDefault = 30_000;

/** A ref to a group, or to one member of it. Its fields are those that nact expects of a ref. */
class GroupsRef {
  declare readonly path: ActorPath;
  readonly system: { readonly name: string };

  constructor(
    readonly type: 'groups-member' | 'groups-group',
    host: Host,
    readonly group: string,
    /** The node id of the member, or the group's name. */
    readonly name: string,
  ) {
    this.system = host.system.reference.system;
    pathModel = host.system.reference.path;
    Object.defineProperty(this, 'path', lazyPath);
  }
}

/** A ref to a group, with the codec and the timeout of messages from outside the group. */
class OutsideRef extends GroupsRef {
  constructor(
    host: Host,
    group: string,
    readonly codec?: Codec,
    readonly timeout?: number,
  ) {
    super('groups-group', host, group, group);
  }
}

/** A ref to a keyed actor. Its shard's group gets the pair of key and message: see sharding/shard/. */
export class KeyedRef extends OutsideRef implements SendTarget<unknown> {
  constructor(
    host: Host,
    group: string,
    readonly key: string,
  ) {
    super(host, group);
  }

  [sendTo](message: unknown): { readonly group: string; readonly message: unknown } {
    return { group: this.group, message: [this.key, message] };
  }
}

/** A ref to a keyed actor, with the methods that code on top of the actors, such as objects, gives it. */
export function keyedRef(host: Host, group: string, key: string): KeyedRef {
  const route = host.shards.routes.get(group);
  const refClass = route ? route.refClass : host.extensions.find(EarlyRefs)?.refClass;
  return new ((refClass ?? KeyedRef) as typeof KeyedRef)(host, group, key);
}

/** The class of the keyed refs whose actors a node has not spawned. It is an extension of the node. */
class EarlyRefs {
  constructor(readonly refClass: typeof KeyedRef) {}
}

/**
 * Lets `answer` supply the properties of keyed refs whose actors this node has not spawned yet: see
 * `FullEnvironment.onEarlyRef`.
 */
export function extendEarlyRefs(
  host: Host,
  answer: (property: string | symbol, actors: string, isSpawned: () => boolean) => unknown,
): void {
  const get = (base: object, property: string | symbol, ref: KeyedRef): unknown => {
    if (property in base || !Object.hasOwn(ref, 'group')) return Reflect.get(base, property, ref);
    const route = host.shards.routes.get(ref.group);
    if (!route) return answer(property, ownerOfGroup(ref.group), () => host.shards.routes.has(ref.group));
    return Reflect.get(((route.refClass ?? KeyedRef) as typeof KeyedRef).prototype, property, ref);
  };
  class EarlyRef extends KeyedRef {}
  // only what a ref lacks reaches the proxy
  Object.setPrototypeOf(EarlyRef.prototype, new Proxy(Object.create(KeyedRef.prototype) as object, { get }));
  host.extensions.set(EarlyRefs, new EarlyRefs(EarlyRef));
}

/** The method by which a ref without a system answers `read`. */
export const readItself = Symbol('readItself');

/** The ref itself if it is a keyed one. */
export function keyedBehind(ref: object): KeyedRef | undefined {
  return ref instanceof KeyedRef ? ref : undefined;
}

/** The path of any system. nact does not export the class of paths, so it is taken from here. */
let pathModel: ActorPath;
const paths = new WeakMap<object, ActorPath>();

/**
 * Creates a ref's path on first use, since each view has a ref for each member and few are asked for their paths. It is
 * an own property, as in nact's refs, and uses only public fields, so that it works through a proxy.
 */
const lazyPath: PropertyDescriptor = {
  enumerable: true,
  get(this: GroupsRef): ActorPath {
    const { type, group, name, system } = this;
    const { key } = this as Partial<KeyedRef>;
    const parts = type === 'groups-member' ? [group, name] : key === undefined ? [group] : [group, key];
    const path = paths.get(this) ?? pathLike(pathModel, system.name, parts);
    paths.set(this, path);
    return path;
  },
};

/** Returns a function that makes the members of a view as users see them. Each has a ref that reaches it. */
export function memberMaker(host: Host, group: string): (info: MemberInfo) => ViewMember {
  return (info) =>
    Object.freeze({
      name: info.name,
      id: info.id,
      ref: outside<unknown>(new GroupsRef('groups-member', host, group, info.id)),
    });
}

/** A ref to a group, for nodes that need not have a member of it. */
export function refToGroup(host: Host, group: string, codec?: Codec, timeout?: number): NactRef {
  return new OutsideRef(host, group, codec, timeout);
}

/** The group behind a ref that `groupRef` made or that came in a message; undefined for any other ref. Throws {@link NotInDomain}. */
export function outsideOf(ref: object): OutsideGroup | undefined {
  if (!(ref instanceof OutsideRef)) return undefined;
  const { system, group, codec, timeout } = ref;
  const host = hosts.get(system.name);
  if (!host) throw new NotInDomain(`system '${system.name}' has left its domain: '${group}' cannot be reached`);
  return {
    host,
    group,
    codec: codecOf(codec, host.refs),
    timeout: timeout ?? timeoutDefault,
    renewal: timeout === undefined ? timeoutDefault : undefined,
    key: keyedBehind(ref)?.key,
    route: host.shards.routes.get(group),
  };
}

/**
 * The name of the group behind a ref of any kind; undefined if it is no group of the host's domain. The answer does not
 * depend on whether this node has a member of the group.
 */
export function groupBehind(host: Host, ref: unknown): string | undefined {
  if (typeof ref !== 'object' || ref === null) return undefined;
  const member = ref instanceof OutsideRef || !isRef(ref) ? undefined : memberBehind(ref);
  if (member) return member.host.options.domain === host.options.domain ? member.group : undefined;
  return ref instanceof OutsideRef && refusal(host, ref) === undefined ? ref.group : undefined;
}

/** True for the ref of a single actor, member or query, in this process or another. */
export function isActor(ref: unknown): ref is NactRef {
  if (typeof ref !== 'object' || ref === null || !isRef(ref)) return false;
  return !(ref instanceof OutsideRef) && (ref as NactRef).type !== 'system' && !memberBehind(ref);
}

/** Extends the system's `find` to members, groups, and actors of other nodes. */
export function patchFind(host: Host): void {
  const { system } = host;
  const find = system.find.bind(system);
  system.find = (ref) => {
    if (ref instanceof GroupsRef) return target(ref);
    return ref instanceof RemoteRef ? reach(host, ref) : find(ref);
  };
}

/**
 * The error for a `query` through such a ref. It is a {@link NotAMember} with another text, as this node may well be a
 * member.
 */
function cannotQuery(ref: GroupsRef): NotAMember {
  const { group, name, type } = ref;
  const why = `query cannot reach ${name}; use dispatch, or ask for replies`;
  const outside = keyedBehind(ref) ? 'a keyed ref' : 'a groupRef';
  const kind = type === 'groups-member' ? `a member of '${group}' in a view` : outside;
  return Object.assign(new NotAMember(group, why), { message: `${why}: this ref is ${kind}, not an actor` });
}

/** Returns what `find` gives nact for a ref to a group or a member: an object with the functions that nact calls on an actor. */
function target(ref: GroupsRef): object | undefined {
  const host = hosts.get(ref.system.name);
  if (!host) return undefined;
  const reject = () => Promise.reject(cannotQuery(ref));
  const stop = () => host.log.warn(`stop: ${ref.name} is not an actor of this node`, { group: ref.group });
  const outside = outsideOf(ref);
  if (outside) return { dispatch: (message: unknown) => dispatchFromOutside(outside, message), query: reject, stop };
  const member = host.members.get(ref.group);
  const dispatch = (message: unknown) => {
    if (member && isJoined(member)) {
      const payload = member.codec.encode(message);
      tell(host, { kind: 'direct', group: ref.group, to: ref.name as NodeId, payload });
    } else {
      deadLetter(
        host,
        'a message',
        ref.name,
        `only members of '${ref.group}' reach each other, and this node has none`,
      );
    }
  };
  return { dispatch, query: reject, stop };
}

const types = ['actor', 'temp', 'system', 'nobody', 'groups-member', 'groups-group', remoteType];

function isRef(value: object): boolean {
  const ref = value as Partial<NactRef>;
  return typeof ref.type === 'string' && types.includes(ref.type) && typeof ref.system === 'object';
}

/** Packs refs into messages of this host, and unpacks them from messages to it. */
export function refCodec(host: Host): RefCodec {
  return {
    isRef,
    refusal: (ref) => refusal(host, ref as NactRef),
    pack: (ref) => pack(host, ref as NactRef),
    unpack: (packed) => unpack(host, packed),
  };
}

/** Packs refs of any system in this process that is in a domain. Cannot unpack them. */
export const anyRefs: RefCodec = {
  ...noRefs,
  isRef,
  refusal: (ref) => {
    const { type, system } = ref as NactRef;
    return type === 'nobody' || hosts.has(system.name) ? undefined : 'its system is in no domain';
  },
  pack: (ref) => pack(undefined, ref as NactRef),
};

/**
 * The host of the system that a ref names. A host finds itself here even after its system has stopped, because its members may still be
 * running.
 */
function ownerOf(host: Host | undefined, ref: NactRef): Host | undefined {
  return ref.system.name === host?.system.name ? host : hosts.get(ref.system.name);
}

/** Why other nodes could not use this ref; undefined if they can. */
function refusal(host: Host, ref: NactRef): string | undefined {
  if (ref.type === 'nobody') return undefined;
  const owner = ownerOf(host, ref);
  if (owner?.options.domain === host.options.domain) return undefined;
  const where = owner ? `domain '${owner.options.domain}'` : 'no domain';
  return `it is a ref of system '${ref.system.name}', which is in ${where}: nodes of '${host.options.domain}' cannot reach it`;
}

function pack(host: Host | undefined, ref: NactRef): unknown {
  if (ref instanceof KeyedRef) return ['keyed', ref.group, ref.key];
  if (ref instanceof GroupsRef)
    return ref.type === 'groups-member' ? ['member', ref.group, ref.name] : ['group', ref.group];
  if (ref instanceof RemoteRef) return packed(ref.node, ref.place);
  const owner = ownerOf(host, ref);
  if (!owner || ref.type === 'nobody') return ['nobody'];
  const node = owner.incarnation.id;
  if (ref.type === 'temp') return packed(node, { kind: 'temp', id: ref.id as number });
  if (ref.type === 'system') return packed(node, { kind: 'system' });
  const member = memberBehind(ref);
  return member ? ['group', member.group] : packed(node, { kind: 'actor', parts: ref.path.parts });
}

/** The packed form of a ref to an actor. All nodes make the same one, so that replicas whose states contain the ref are equal. */
function packed(node: NodeId, place: RemoteTarget): unknown {
  if (place.kind === 'system') return [place.kind, node];
  return [place.kind, node, place.kind === 'actor' ? place.parts : place.id];
}

function unpack(host: Host, packed: unknown): unknown {
  const [kind, name, rest] = Array.isArray(packed) ? (packed as unknown[]) : [];
  if (kind === 'nobody') return new Nobody();
  if (typeof name !== 'string') throw new NotDecodable('malformed ref');
  if (kind === 'group') return host.members.get(name)?.ref ?? refToGroup(host, name);
  if (kind === 'keyed' && typeof rest === 'string') return keyedRef(host, name, rest);
  if (kind === 'member' && typeof rest === 'string') return new GroupsRef('groups-member', host, name, rest);
  const place = placeOf(kind, rest);
  if (!place || !/^[^#]+#\d+$/.test(name)) throw new NotDecodable('malformed ref');
  return name === host.incarnation.id ? own(host, place) : new RemoteRef(host, name as NodeId, place);
}

function placeOf(kind: unknown, rest: unknown): RemoteTarget | undefined {
  if (kind === 'system') return { kind };
  if (kind === 'temp') return typeof rest === 'number' ? { kind, id: rest } : undefined;
  if (kind !== 'actor' || !Array.isArray(rest) || rest.length === 0) return undefined;
  return rest.every((part) => typeof part === 'string') ? { kind, parts: rest } : undefined;
}

/** The ref to an actor of this node, from a message that brought it back. If the actor lives, this is the actor's own ref. */
function own(host: Host, place: RemoteTarget): NactRef {
  const { system } = host;
  if (place.kind === 'system') return system.reference;
  if (place.kind === 'temp') return temporaryRef(host, place.id);
  const { parts } = place;
  const path = pathOf(system, system.name, parts);
  const ref = refWith(system, { type: 'actor', name: parts.at(-1) as string, path });
  return (system.find(ref) as NactActor | undefined)?.reference ?? ref;
}
