/**
 * Resuming: a durable group in which no member has the state installs no view until the right log is here.
 *
 * A member looks at its logs before it asks to join, and tells the coordinator of them in its report. The coordinator
 * makes the holder of the chosen log the bootstrapper. The other members get the state from the bootstrapper as joiners
 * do.
 */
import { must } from '../assert.js';
import { incarnationOf, nameOf, type DomainId, type NodeId } from '../ids.js';
import { inheritEvery, logsShownMax, restartToldEvery, resumeToldAfter, resumeToldLater } from '../limits.js';
import { lastResort } from '../membership/control.js';
import { adviceForGroup } from '../membership/force-advice.js';
import { emptyGroupRecord, type GroupRecord } from '../membership/restart/ledger.js';
import { hasFolder, membershipIn } from '../membership/configuration.js';
import { restartWait, startThem } from '../membership/restart/presence.js';
import type { Group } from '../state/group.js';
import type { Durability } from '../state/durability.js';
import { log, type Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';
import type { StateCopy, DurableInstall, Holdings, Obstacle } from '../wire/durable-messages.js';
import type { InstallRecord, FlushReport } from '../wire/flush-messages.js';
import { bestOf, choose, isRestored, type Choice } from './choosing.js';

/** A wait names so many nodes that have not opened the group. */
const unseenNamedMax = 4;

/** The past of a durable group, as this node's ledger has it. */
export function groupRecordOf(node: Node, group: Group): GroupRecord {
  return node.membership.ledger.groupRecords.get(group.name) ?? emptyGroupRecord;
}

function domainOf(node: Node): DomainId {
  return must(node.domain, 'the domain of a member').id;
}

/** Asks the host to look at the logs: when the node is in its domain, and again while the group cannot resume. */
export function askForLogs(node: Node, group: Group, durability: Durability): void {
  const { askedAt, obstacle } = durability;
  if (node.domain === null) return;
  if (askedAt !== null && (obstacle === null || node.now < askedAt + inheritEvery)) return;
  durability.askedAt = node.now;
  const { recovered, ledger } = node.membership;
  // the damaged votes may have known this group, so it must not begin from nothing
  if (recovered?.hasLostVotes) ledger.groupRecords.set(group.name, { ...groupRecordOf(node, group), isWhole: false });
  group.items.push({ kind: 'survey', domain: node.domain.id, isFirst: askedAt === null });
}

/** What this member has on disk, for its report. Null once it has the state. */
export function holdingsOf(node: Node, group: Group, { logs }: Durability): Holdings | null {
  if (logs === null || group.replica.kind === 'present') return null;
  const groupRecord = groupRecordOf(node, group);
  const domain = domainOf(node);
  const hasTravelled = logs.some((found) => found.domain !== null && found.domain !== domain);
  const copies = logs.flatMap(({ copy }) => (copy === null ? [] : [{ ...copy, hasTravelled }]));
  const incarnationsOf = (isDamaged: boolean) =>
    logs
      .filter((found) => found.isDamaged === isDamaged)
      // a restored log does not show how far its writer has come
      .filter(({ copy }) => !copy || !isRestored(copy) || copy.incarnation !== incarnationOf(copy.owner.node))
      .map(({ incarnation }) => incarnation)
      .sort((a, b) => a - b)
      .slice(-logsShownMax);
  return {
    incarnations: incarnationsOf(false),
    damaged: incarnationsOf(true),
    best: bestOf(copies, groupRecord, domain),
    hasPast: !groupRecord.isWhole,
    forcedAt: groupRecord.forcedAt,
  };
}

/**
 * At the coordinator: the install of a durable group, made from the one that a group in memory would get. Null if the
 * group has to wait; `durability.obstacle` then says why, unless it waits only for a moment.
 */
export function durableInstall(
  node: Node,
  group: Group,
  target: AgreedView,
  record: InstallRecord,
  reports: ReadonlyMap<NodeId, FlushReport>,
): InstallRecord | null {
  const held = target.members.map((member) => reports.get(member.node)?.holdings ?? null);
  const older = olderOf(target, held);
  if (record.bootstrapper === null) {
    const { history } = must(group.lastInstall?.durable, 'the history of the base view');
    return { ...record, durable: { history, resumed: null, older } };
  }
  const choice = choose(
    held.flatMap((one) => one ?? []),
    groupRecordOf(node, group),
    domainOf(node),
  );
  noteObstacle(node, group, choice.kind === 'wait' ? choice : null);
  if (choice.kind === 'wait' || isTooSoon(node, group, target, choice)) return null;
  const { copy, isForced } = choice;
  const bootstrapper = copy === null ? 0 : held.findIndex((one) => one?.best === copy);
  const transfers = target.members.flatMap((_, joiner) =>
    joiner === bootstrapper ? [] : [{ joiner, donor: bootstrapper, view: target.id }],
  );
  const before = copy?.history ?? { domain: domainOf(node), view: target.id, generation: 0, forced: 0 };
  // the logs that are given up may be any number of generations ahead, but none is ahead of the clock
  const givesUp = isForced || isRestored(copy);
  const generation = Math.max(before.generation + 1, givesUp ? Math.floor(node.wall + node.now) : 0);
  const history = {
    ...before,
    generation,
    forced: isForced ? generation : before.forced,
    resumedAt: copy?.end.position ?? 0,
  };
  return {
    ...record,
    bootstrapper,
    loud: isForced && copy === null,
    transfers,
    durable: { history, resumed: copy, older },
  };
}

/** The members that may go on from their own log. One that has left to fetch the state anew does not trust its log. */
function olderOf(target: AgreedView, held: readonly (Holdings | null)[]): DurableInstall['older'] {
  return target.members.flatMap(({ node }, rank) => {
    const copy: StateCopy | null = held[rank]?.best ?? null;
    return copy === null || copy.incarnation === incarnationOf(node)
      ? []
      : [{ node, incarnation: copy.incarnation, end: copy.end }];
  });
}

/** True while nodes that were started together may still bring a longer log. */
function isTooSoon(node: Node, group: Group, target: AgreedView, choice: Choice & { kind: 'begin' }): boolean {
  const nodes = node.domain?.nodes ?? [];
  const waited = node.now - (group.durability?.readySince ?? node.now);
  // no ledger tells whether an operator has given up a log of another lineage in favour of one that is about to come
  const isInherited = choice.copy !== null && choice.copy.end.domain !== node.domain?.id;
  if (!choice.isForced && !choice.mayBeBetter && !isInherited) return false;
  // most nodes never join a given shard, and a longer log of the same view has nothing more that was confirmed
  if (group.isShard && !choice.isForced && !isInherited) return waited < node.options.timeout;
  // the other machines have the same backup
  if (isRestored(choice.copy) && !choice.isForced) return waited < node.options.timeout;
  const mayJoin = nodes.some((other) => hasFolder(other) && !target.ranks.has(other.id));
  return waited < (mayJoin ? lastResort(node.membership) : node.options.timeout);
}

/** The nodes of the domain whose folders the group has not seen. They may be opening its logs, or have none. */
function unseenNodes({ domain }: Node, { name }: Group): readonly NodeId[] {
  const group = domain?.groups.get(name);
  return domain?.nodes.filter((other) => hasFolder(other) && !membershipIn(group, other.id)).map(({ id }) => id) ?? [];
}

/** Notes why the group cannot resume, or that it can. Tells the host if a damaged log cannot be replaced. */
export function noteObstacle(node: Node, group: Group, obstacle: Obstacle | null): void {
  const durability = must(group.durability, 'a durable group');
  if (durability.obstacle === null) durability.warnAt = node.now + resumeToldAfter;
  durability.obstacle = obstacle;
  durability.readySince = obstacle === null ? (durability.readySince ?? node.now) : null;
  if (obstacle === null) return;
  if (obstacle.lost.length > 0) group.items.push({ kind: 'irreplaceable', incarnations: obstacle.lost });
  const mayBeOpening = unseenNodes(node, group).length > 0;
  if (node.now < durability.warnAt + (mayBeOpening ? resumeToldLater : 0)) return;
  durability.warnAt = node.now + restartToldEvery;
  const withoutLogs =
    obstacle.position === null
      ? 'restore a backup on all machines, which takes every group back to its time'
      : 'force goes on from the best log here, which may be newer than any backup';
  const remedy =
    obstacle.missing.length > 0
      ? `${startThem}. If one runs already, let it spawn the group. If their logs are lost, ${withoutLogs}`
      : `Start a node that has one. If none is left, ${withoutLogs}`;
  const caution = mayBeOpening ? 'Do not force while a node of the domain is still opening its directory. ' : '';
  const wait = spellWait(resumeWait(node, group, obstacle));
  log(node, 'warn', `'${group.name}' waits for ${wait}. ${caution}${remedy}`, { group: group.name });
}

/** The folders or logs for which a member waits before it can have a state; null if there are none. */
export function diskWait(node: Node, group: Group): { what: string; who: readonly NodeId[] } | null {
  const { durability } = group;
  if (durability?.obstacle) return resumeWait(node, group, durability.obstacle);
  if (durability === null || durability.readySince === null) return restartWait(node.membership);
  const who = node.domain?.nodes.map(({ id }) => id) ?? [];
  return { what: 'a moment, in case a node that is starting brings a longer log; here', who };
}

/** What a group waits for that cannot resume, and what an operator would give up. */
function resumeWait(
  node: Node,
  group: Group,
  { missing, position }: Obstacle,
): { what: string; who: readonly NodeId[] } {
  const loss = position === null ? 'the whole state' : `every message after position ${position}`;
  const unseen = unseenNodes(node, group).map(nameOf);
  // the command line cuts a long text, and would lose the advice
  const names = unseen.length > unseenNamedMax ? `${unseen.length} nodes` : unseen.join(', ');
  const where = unseen.length > 0 ? `, which may be at ${names}, where the group is not open yet` : '';
  const advice = where + adviceForGroup(node, loss);
  if (missing.length === 0) return { what: `a log with the group's state${advice}; none is at`, who: [node.self] };
  return { what: `the logs of the group's last members${advice}; missing`, who: missing };
}

/** A wait in words. */
export function spellWait({ what, who }: { what: string; who: readonly NodeId[] }): string {
  return `${what}: ${who.join(', ')}`;
}
