/**
 * Copies in memory: a group that has no member with its state resumes from the best state that is left (rule H3).
 *
 * An excluded member's actor keeps its state into the node's next incarnation. The member reports that copy when it
 * joins again. The coordinator makes the member with the best copy the bootstrapper, and waits while a holder that is
 * cut off may have a better one.
 *
 * Invariant: a copy holds every write that was confirmed while its node was in the domain. A write is confirmed only
 * when all members have received it, and a copy includes what its member had received and not yet delivered.
 */
import { nameOf, type NodeId } from '../ids.js';
import { flushRepeatMax, restartToldEvery } from '../limits.js';
import { bootstrapperOf } from '../membership/domain-ids.js';
import { adviceForGroup } from '../membership/force-advice.js';
import type { RecoveryWait } from '../membership/restart/presence.js';
import { holdersOf, isVolatile, unknownLast } from '../membership/roster.js';
import type { Config, Holder } from '../membership/configuration.js';
import { hasStoredShards } from '../membership/shards.js';
import type { Group } from '../state/group.js';
import { log, type Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';
import type { InstallRecord, MemoryCopy, FlushReport } from '../wire/flush-messages.js';

/** The copy that this member tells the coordinator of. */
export function copyToReport(node: Node, group: Group): Pick<FlushReport, 'copy'> {
  const copy = node.copies.size > 0 ? node.copies.get(group.name) : undefined;
  return copy && !copy.isOutdated ? { copy } : {};
}

/**
 * The holders that may have a state for which the group waits. The placement of durable shards waits for none, since their
 * logs tell all that it needs. A member that only calls may not know that they are durable, so the ledger decides.
 */
function holdersIn({ domain, membership }: Node, { name, settings, waitsForHolders }: Group): readonly Holder[] {
  if (!waitsForHolders || !isVolatile(settings)) return [];
  const holders = holdersOf(domain).filter(({ groups }) => groups.includes(name));
  return holders.length > 0 && hasStoredShards(membership.ledger.groupRecords, name) ? [] : holders;
}

/**
 * At the coordinator of a group that is not durable: amends an install that would bootstrap with the initial state, so
 * that the member with the best copy bootstraps. Null if the group has to wait.
 */
export function installFromCopies(
  node: Node,
  group: Group,
  target: AgreedView,
  record: InstallRecord,
  reports: ReadonlyMap<NodeId, FlushReport>,
): InstallRecord | null {
  const { domain } = node;
  if (record.bootstrapper === null || domain === null || !isVolatile(group.settings)) return record;
  const holders = holdersIn(node, group);
  const isReturning = domain.nodes.some((one) => target.ranks.has(one.id) && one.isReturning);
  if (holders.length === 0 && !isReturning) return record;
  if (reports.size < target.members.length) return null;
  const copies = target.members.map((member) => reports.get(member.node)?.copy);
  const compare = (a: MemoryCopy, b: MemoryCopy) => compareConfigs(domain, a, b) || a.position - b.position;
  const best = copies.reduce((one, other) => (other && (!one || compare(other, one) > 0) ? other : one));
  const isBack = (holder: Holder) => domain.nodes.some((one) => one.address === holder.address);
  if (holders.some((holder) => isBack(holder) || !best || !covers(domain, best, holder))) return null;
  if (best === undefined) return record;
  const bootstrapper = copies.indexOf(best);
  const transfers = copies.flatMap((_, joiner) =>
    joiner === bootstrapper ? [] : [{ joiner, donor: bootstrapper, view: target.id }],
  );
  return { ...record, bootstrapper, transfers };
}

type CopyPoint = Pick<MemoryCopy, 'bootstrapper' | 'last'>;

/** Positive if `a` is from a later configuration than `b`. The present lineage is last, whatever the clocks said. */
function compareConfigs({ id }: Config, a: CopyPoint, b: CopyPoint): number {
  const isOurs = ({ bootstrapper }: CopyPoint) => Number(bootstrapper === bootstrapperOf(id));
  return isOurs(a) - isOurs(b) || a.bootstrapper - b.bootstrapper || a.last - b.last;
}

/** True if a copy has every confirmed write that the holder has. */
function covers(domain: Config, copy: MemoryCopy, holder: Holder): boolean {
  return holder.last !== unknownLast && compareConfigs(domain, copy, holder) >= 0;
}

/** The holders for which a member without a state has waited for a while; null if there are none. */
export function holderWait(node: Node, group: Group): RecoveryWait | null {
  if (group.replica.kind === 'present' || (group.flush?.repeatDelay ?? 0) < flushRepeatMax) return null;
  const who = holdersIn(node, group).map(({ id }) => id);
  if (who.length === 0) return null;
  return {
    what: `the nodes that have the group's state and are cut off${adviceForGroup(node, 'that state')}; missing`,
    who,
  };
}

/** Says in the log, now and then, that a group waits for holders. */
export function tellHolderWait(node: Node, group: Group): void {
  const wait = node.now >= node.holdersToldAt + restartToldEvery ? holderWait(node, group) : null;
  if (wait === null) return;
  node.holdersToldAt = node.now;
  const names = wait.who.map(nameOf).join(', ');
  const line = `'${group.name}' waits for ${wait.what}: ${names}. Repair the network, or start them again on their directories or addresses, or run npx nact-groups force`;
  log(node, 'warn', line, { group: group.name });
}
