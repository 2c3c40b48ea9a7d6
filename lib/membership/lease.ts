/**
 * Leases: a node knows for a moment, without a message, that the domain has not gone on without it (N1 to N5).
 *
 * A node has a lease while *every* other node of its configuration has granted one. So any proposer knows when the lease
 * ends at the latest: with its own grant. It proposes an exclusion only after that, and grants nothing more. No quorum
 * has to be counted. A write needs all members too, so a lease is there about whenever writes are possible.
 *
 * Invariant: while a node has a lease, no configuration without it is decided, unless the node has asked to leave.
 *
 * This assumes that the nodes' clocks run at about the same rate. A holder counts from before its request, and a grantor
 * from after it. A frozen process finds its lease run out. The monotonic clock stops while a machine sleeps, so a step
 * of the wall clock voids the lease. `npm run verify -- explore --lease` tries the rules in every order of events.
 */
import type { Millis } from '../ids.js';
import { leaseMillis, leaseShareTrusted, leaseWantedFor, leaseRequestsPerLease } from '../limits.js';
import { isLarge, nodeByIncarnation, nodeOf } from './configuration.js';
import type { Config, ConfigChange, NodeInfo } from './configuration.js';
import { unicast, isMember, multicast, signalsOf, wake, type Control } from './control.js';
import { domainTag } from './domain-ids.js';
import type { LeaseMessage } from './messages.js';
import type { Sender } from './outputs.js';

/** True if this node has a lease at this time. */
export function hasLease(m: Control, now: Millis): boolean {
  if (!isMember(m) || m.leavingSince !== null || !allowsLeases(m, m.config)) return false;
  for (const node of m.config.nodes) if (node.id !== m.id && now >= signalsOf(m, node).leasedUntil) return false;
  return true;
}

/** Keeps this node's lease renewed for a while. True if that needs an earlier tick than was due. */
export function wantLease(m: Control, now: Millis): boolean {
  const isNew = now >= m.lease.wantedUntil;
  m.lease.wantedUntil = now + leaseWantedFor;
  if (isNew) wake(m, now);
  return isNew;
}

/**
 * Among many nodes the grants would cost too much. The process of a vacant seat may propose in a recovery round (Q2),
 * although it is in no configuration and so has granted nothing.
 */
function allowsLeases({ lease }: Control, config: Config): boolean {
  return lease.closedIn !== config.number && !isLarge(config) && (config.roster?.vacant.length ?? 0) === 0;
}

/** How long a holder counts a grant. A new lineage waits for no grant, only for a timeout of silence. */
function trustedMillis({ nodes }: Config): Millis {
  const timeouts = nodes.map(({ timeout }) => timeout);
  return leaseShareTrusted * Math.min(leaseMillis, Math.min(...timeouts) / 2);
}

/** Asks for a lease if that is due. The request also serves as a heartbeat. */
export function renewLease(m: Control, now: Millis): void {
  const { lease } = m;
  if (now >= lease.wantedUntil || !isMember(m) || m.config.nodes.length === 1 || !allowsLeases(m, m.config)) return;
  if (now >= lease.askAt) {
    const { id, number } = m.config;
    multicast(m, { kind: 'lease-request', domain: id, number, askedAt: Math.floor(now) }, now);
    lease.askAt = now + trustedMillis(m.config) / leaseShareTrusted / leaseRequestsPerLease;
  }
  wake(m, lease.askAt);
}

/** Takes in a request for a lease, or a grant. */
export function receiveLease(m: Control, from: Sender, message: LeaseMessage, now: Millis): void {
  if (!isMember(m) || message.domain !== m.config.id) return;
  const node = nodeByIncarnation(m.config, from.incarnation);
  if (node === undefined) return;
  const peer = signalsOf(m, node);
  const { domain, askedAt } = message;
  if (message.kind === 'lease-grant') {
    if (askedAt > m.lease.voidedAt && askedAt <= now)
      peer.leasedUntil = Math.max(peer.leasedUntil, askedAt + trustedMillis(m.config));
    return;
  }
  // a node that is behind may not know of a newcomer, whose grant it needs too
  if (message.number < m.config.number || !allowsLeases(m, m.config)) return;
  if (now < m.lease.withheldUntil || m.suspects.size > 0 || !m.suspicion.quorate) return;
  peer.grantedUntil = now + leaseMillis;
  unicast(m, node, { kind: 'lease-grant', domain, askedAt });
}

/** More time may have passed than this node's clock shows. So its grants and its open requests count no more. */
export function voidLease(m: Control, now: Millis): void {
  m.lease.voidedAt = now;
  for (const peer of m.peers.values()) peer.leasedUntil = -Infinity;
}

/** This node gets a vote from now on. Others may have leases that it knows nothing of. */
export function noteNewVote({ lease }: Control, now: Millis): void {
  lease.blindUntil = now + leaseMillis;
}

/** True if this node must not propose a change yet, as it might break a lease. It withholds its grants meanwhile. */
export function awaitsLeases(m: Control, config: Config, configChange: ConfigChange, now: Millis): boolean {
  const until = Math.max(...endangeredBy(m, config, configChange).map((node) => leaseEndOf(m, config, node)));
  if (now >= until) return false;
  m.lease.withheldUntil = until + leaseMillis;
  wake(m, until);
  return true;
}

/** This node proposes a change. Any later ballot of this configuration may decide it, so leases end here for good. */
export function noteProposal(m: Control, config: Config, configChange: ConfigChange): void {
  if (endangeredBy(m, config, configChange).length > 0) m.lease.closedIn = config.number;
}

/**
 * The nodes whose leases a change could break. Only the operating system can prove a death: a refused connection may
 * come from a firewall.
 */
function endangeredBy(m: Control, config: Config, { changes }: ConfigChange): readonly NodeInfo[] {
  return changes.flatMap((change) => {
    const node = change.kind === 'exclude' && !change.dead ? nodeOf(config, change.node) : undefined;
    return node && m.peers.get(node.incarnation)?.death === undefined ? [node] : [];
  });
}

/** When a node's lease ends at the latest. One that does not know of this node needs no grant of it. */
function leaseEndOf(m: Control, config: Config, node: NodeInfo): Millis {
  if (node.id === m.id) return -Infinity;
  const peer = m.peers.get(node.incarnation);
  const joined = nodeOf(config, m.id)?.joined ?? Infinity;
  const knowsMe = node.joined >= joined || (peer?.tag === domainTag(config.id) && peer.number >= joined);
  return Math.max(peer?.grantedUntil ?? -Infinity, knowsMe ? -Infinity : m.lease.blindUntil);
}
