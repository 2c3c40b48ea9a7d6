/** Finds the host or the member that a ref belongs to. */
import { lacksReplica } from '../errors/lacks-replica.js';
import { NotAMember, NotInDomain, NotLocal } from '../errors/errors.js';
import { claimSystem, otherCopy } from './nact/copies.js';
import type { Host } from './host.js';
import type { LocalMember } from './local-member.js';
import { inside, type NactRef } from './nact/nact-internals.js';

/** The running systems that are in a domain, by the name of the nact system. */
export const hosts = new Map<string, Host>();

/** The `type` of refs to actors of other nodes. */
export const remoteType = 'groups-remote';

const hostsByRef = new WeakMap<object, Host>();

const membersByRef = new WeakMap<object, LocalMember>();

/** Makes a host known, so that {@link hostOf} finds it. */
export function registerHost(host: Host): void {
  hosts.set(host.system.name, host);
  claimSystem(host.system.name);
  hostsByRef.set(host.system.reference, host);
}

/** Makes a member known, so that {@link memberOf} finds it. */
export function registerMember(member: LocalMember): void {
  membersByRef.set(member.ref, member);
}

/** The host behind the ref of a system or of one of its actors. Throws {@link NotInDomain}, {@link NotLocal}. */
export function hostOf(ref: object): Host {
  if (inside(ref).type === remoteType) throw new NotLocal(String(inside(ref).path));
  const host = hostsByRef.get(ref) ?? membersByRef.get(ref)?.host ?? hosts.get(inside(ref).system.name);
  if (!host) {
    throw new NotInDomain(
      otherCopy(inside(ref).system.name) ??
        `system '${inside(ref).system.name}' is in no domain: start it with start(groups({ domain })), and make this call before you stop it`,
    );
  }
  return host;
}

/** The member behind a group's ref. Throws {@link NotAMember}. */
export function memberOf(ref: object): LocalMember {
  const member = memberBehind(ref);
  if (member) return member;
  // it may be a tool, or any other object
  const { name = 'that value', system, type }: Partial<NactRef> = inside(ref);
  if (type === 'groups-group' && hosts.get(system?.name ?? '')?.options.isScript)
    throw new NotAMember(name, lacksReplica('use dispatch, multicast or ask'));
  throw new NotAMember(
    name,
    (system && otherCopy(system.name)) ?? 'pass a ref that spawnReplicated or spawnMember returned',
  );
}

/** The member behind a ref; undefined if the ref belongs to anything else. */
export function memberBehind(ref: object): LocalMember | undefined {
  return membersByRef.get(ref) ?? memberAt(inside(ref));
}

/** Finds a member by the path in a ref. This works for copies of a ref too. The actor has the name of its group. */
function memberAt(ref: NactRef): LocalMember | undefined {
  if (ref.type !== 'actor') return undefined;
  const member = hosts.get(ref.system.name)?.members.get(ref.name);
  return member && member.ref.path.parts.join('/') === ref.path.parts.join('/') ? member : undefined;
}

/** The fields of a log line that say which actor wrote it. */
export function logFieldsOf(ref: NactRef): object {
  const member = memberBehind(ref);
  return { actor: String(ref.path), ...(member && { group: member.group, view: member.replica.viewInfo?.id }) };
}

/**
 * Logs a line about what other nodes do to a member of this node. Such lines are rate-limited: see
 * logging/log-limit.ts.
 */
export function noteOf(
  { host, group, ref }: LocalMember,
  level: 'error' | 'warn',
  kind: string,
  message: string,
): void {
  host.notes.note(level, `${kind} ${group}`, message, logFieldsOf(ref));
}
