/**
 * Heartbeat exemptions (E13): where the oldest node relays signs of life, which nodes still need each other's
 * heartbeats.
 *
 * The oldest node and each other one always watch each other. Any other two *exempt* each other from heartbeats for as
 * long as they hear the oldest. An exemption does not expire: heartbeats would make a busy machine busier, until
 * nothing could renew it. It ends for one of three reasons:
 *
 * - A report or an alarm names the exempt node. That node has stalled then, and sends heartbeats when it resumes.
 * - This node suspects the oldest. It sends *alarms*, to which all respond with heartbeats. Their silence counts only
 *   after a timeout, within which they have heard an alarm.
 * - A configuration change ends relaying, or removes the oldest. A node that has voted for the change sends heartbeats
 *   until it learns it. The change needs that vote (D14).
 *
 * Invariant: once the silence of a running node counts at another, it sends that one a packet each heartbeat. Confirmed
 * deaths rest on that (`deaths.ts`).
 */
import type { Millis, NodeId } from '../ids.js';
import { pollsUnnamedMax } from '../limits.js';
import { wake, type Control } from './control.js';
import { confirmsDeaths } from './quorum.js';
import { nodeOf, type Config } from './configuration.js';

/** Follows a new configuration. It is *relayed* if it has many nodes, all of one machine. */
export function followInExemptions({ id, options, relay }: Control, config: Config): void {
  const { nodes, number } = config;
  relay.succeededBy = null;
  if (nodes.length <= options.relayAbove || !confirmsDeaths(config)) {
    relay.since = null;
  } else if (relay.since === null) {
    relay.since = number;
    // nodes in earlier configurations do not watch a newcomer
    relay.isKnown = nodeOf(config, id)?.joined === number;
  }
}

/** True if nodes relay, and the answers of this one arrive. That shows that unicast datagrams usually get through. */
export function isRelaying({ relay }: Control): boolean {
  return relay.since !== null && relay.unnamed < pollsUnnamedMax;
}

/** True if no node expects heartbeats of this one, as long as the oldest gets its answers. */
export function isExempt(m: Control, now: Millis): boolean {
  const { relay, config } = m;
  if (relay.since === null || config === null || m.phase.kind !== 'member' || config.nodes[0]?.id === m.id)
    return false;
  if (now < relay.wantedUntil || !isRelaying(m) || mayEndExemptions(m, config, now)) return false;
  const { since } = relay;
  relay.isKnown ||= config.nodes.every(
    ({ id, incarnation, joined }) => id === m.id || Math.max(joined, m.peers.get(incarnation)?.number ?? 0) >= since,
  );
  return relay.isKnown;
}

/** True if this node has voted for a change after which others may watch it. They may learn the change long before. */
function mayEndExemptions({ instance, options, relay }: Control, { nodes }: Config, now: Millis): boolean {
  const changes = instance.acceptor.accepted?.configChange.changes;
  if (changes === undefined) return false;
  const gone = changes.flatMap((change) => (change.kind === 'leave' || change.kind === 'exclude' ? [change.node] : []));
  if (nodes.length - gone.length <= options.relayAbove) return true;
  // the heartbeats of all would hold up a takeover, so its new watchers wait for them
  return gone.some((id) => id === nodes[0]?.id) && now >= (relay.succeededBy ??= now + options.heartbeat);
}

/** Another node may be watching this one, which sends heartbeats for a timeout. */
export function noteWanted(m: Control, now: Millis): void {
  m.relay.wantedUntil = now + m.options.timeout;
  if (m.relay.since !== null) wake(m, now);
}

/** Says for each node whether its silence counts, and from when on. */
export function reviewExemptions(m: Control, { nodes }: Config, now: Millis): void {
  const { heartbeat, timeout } = m.options;
  const [oldest] = nodes;
  const isRelayed = m.relay.since !== null && oldest?.id !== m.id;
  const isAlarmed = isRelayed && missesOldest(m);
  for (const node of nodes) {
    const peer = node.id === m.id ? undefined : m.peers.get(node.incarnation);
    if (peer === undefined) continue;
    const isAccused = now < peer.accusedUntil || isReported(m, node.id);
    if (isRelayed && !isAlarmed && node !== oldest && !isAccused) peer.exemptUntil = Infinity;
    else if (isAccused) peer.exemptUntil = -Infinity;
    else if (peer.exemptUntil === Infinity) peer.exemptUntil = now + heartbeat + (isAlarmed ? timeout : heartbeat);
  }
}

function isReported({ suspects, suspicion: { reports } }: Control, id: NodeId): boolean {
  if (reports.size > 0) for (const report of reports.values()) if (report.has(id)) return true;
  return suspects.has(id);
}

/** True if this node suspects the oldest. */
export function missesOldest({ config, suspects }: Control): boolean {
  const oldest = config?.nodes[0];
  return oldest !== undefined && suspects.has(oldest.id);
}
