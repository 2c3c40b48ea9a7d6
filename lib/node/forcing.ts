/** Carries out `forceOn`. What the order gives up depends on what this node waits for. */
import { groupRecordOf } from '../durable/resuming.js';
import { holderWait } from '../group/copies.js';
import { force, misnamed } from '../membership/forcing.js';
import { foundersLacking } from '../membership/founding.js';
import { reconsider, release } from '../membership/requesting.js';
import { holdersOf } from '../membership/roster.js';
import { log, type Node } from '../state/node.js';

/**
 * Goes on with these nodes. A domain without a quorum is bootstrapped anew. One with a quorum gives up what its groups
 * wait for: more nodes, missing logs, and holders that are cut off.
 */
export function forceNode(node: Node, nodes: readonly string[]): void {
  const { membership: m, domain, now } = node;
  const groups = [...node.groups.values()];
  const withoutLogs = groups.filter(({ durability }) => durability?.obstacle);
  const awaited = new Set(groups.flatMap((group) => holderWait(node, group)?.who ?? []));
  const lacksNodes = !m.complete || (m.config !== null && foundersLacking(m.config) > 0);
  const isWaiting = lacksNodes || withoutLogs.length + awaited.size > 0;
  if (domain === null || !node.quorate || !isWaiting) return force(m, nodes, now);
  const names = domain.nodes.map(({ name }) => name);
  const why = misnamed(nodes, names);
  node.lastEffects.push(why === null ? { kind: 'forced' } : { kind: 'force-refused', why });
  if (why !== null) return;
  for (const group of withoutLogs) {
    m.ledger.groupRecords.set(group.name, { ...groupRecordOf(node, group), forcedAt: domain.number });
    log(node, 'error', 'an operator gives up the logs that are missing', { group: group.name });
  }
  for (const holder of holdersOf(domain).filter(({ id }) => awaited.has(id))) {
    release(m, holder, now);
    log(node, 'error', 'an operator gives up the states of a node that is cut off', { peer: holder.id });
  }
  if (!lacksNodes) return;
  m.complete = true;
  m.isForcedToFound = true;
  log(node, 'error', 'an operator lets the domain go on with too few nodes', { nodes: names.join(' ') });
  reconsider(m, null, now);
}
