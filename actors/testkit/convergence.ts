/** Checks whether all nodes of a test are at rest and agree, and says what is missing otherwise. */
import { onAllDisks } from '../../lib/durable/confirming.js';
import { gauge } from '../../lib/inspection/inspect.js';
import { hasState, isJoined } from '../../lib/member-phase.js';
import { asksToFound, foundersLacking, foundersOf, foundingWait } from '../../lib/membership/founding.js';
import type { Node } from '../../lib/node/node.js';
import { digestWith } from '../storage/codec/digest.js';
import { isBacklogged, outlineOf } from '../groups/host/replica/system-state.js';
import type { Host } from '../groups/host/host.js';
import type { LocalMember } from '../groups/host/local-member.js';
import { sendsOf } from '../groups/member/composing/describing.js';
import { absenceOf } from '../groups/member/composing/obstacles.js';
import { renewRecord } from '../groups/member/repairing/mutation-guard.js';
import { copyWith, tabletsIn } from '../storage/store/keeping/stored-state.js';
import type { TabletData } from '../storage/store/tablet-types.js';
import { ShardLost } from '../groups/errors/errors.js';
import { isOfClosedShard } from '../groups/errors/closed-shards.js';

/** What is missing, in words; undefined if nothing is. This does not compare the states. A lost shard is at rest. */
export function missing(hosts: readonly Host[]): string | undefined {
  for (const host of hosts) {
    const { incarnation, inbox } = host;
    const apart = missingNode(host, hosts);
    if (apart !== undefined) return apart;
    for (const member of host.members.values()) {
      const what = unrestOf(member, hosts);
      if (what !== undefined) return `${incarnation.id} in '${member.group}': ${what}`;
    }
    const held = Object.entries(gauge(incarnation.core as Node)).find(([, count]) => count > 0);
    if (held) return `${incarnation.id} holds ${held[1]} (${held[0]})`;
    if (inbox.events.length > 0) return `${incarnation.id} has unprocessed events`;
    const asked = incarnation.requests.open.size;
    if (asked > 0) return `${incarnation.id} waits for answers to ${asked} asks or requests`;
  }
  return p2pMessageUnderWay(hosts) ?? unconfirmed(hosts) ?? movingShards(hosts);
}

/** A shard that is not at rest, in words. Much quicker than {@link missing}, which looks at every member. */
export function movingShards(hosts: readonly Host[]): string | undefined {
  for (const {
    members,
    incarnation,
    shards: { routes },
  } of hosts) {
    for (const member of routes.size > 0 ? members.values() : []) {
      const what = member.sharded?.unrest();
      if (what !== undefined) return `${incarnation.id} in '${member.group}': ${what}`;
    }
  }
  return undefined;
}

/** The error of a call to this group, if it is a lost or closed shard. */
function lossOf({ shards: { routes } }: Host, group: string): Error | undefined {
  const refusal = routes.get(group)?.refusal();
  return refusal instanceof ShardLost || isOfClosedShard(refusal) ? refusal : undefined;
}

/** The error of a call to the first lost shard, if there is one. */
export function lostShard(hosts: readonly Host[]): Error | undefined {
  return hosts.flatMap((host) => [...host.shards.routes.keys()].flatMap((group) => lossOf(host, group) ?? []))[0];
}

/** Why a node is not in one domain with exactly these nodes; undefined if it is. */
export function missingNode({ incarnation, life: { phase } }: Host, hosts: readonly Host[]): string | undefined {
  if (phase !== 'running' || !incarnation.core || !incarnation.domain) return `${incarnation.id} is not in the domain`;
  if (incarnation.core.partition.component) return `${incarnation.id} is still at its side of a cut`;
  const { number, nodes } = incarnation.domain;
  const inDomain = nodes.map(({ id }) => id);
  const ids = hosts.map((each) => each.incarnation.id);
  if (!isSame(inDomain, ids)) return `${incarnation.id} has a domain of ${inDomain.join(', ')}`;
  const { membership, domain } = incarnation.core;
  if (asksToFound(membership) || (domain && foundersOf(domain) > 0 && foundersLacking(domain) === 0))
    return 'the founding of the domain is under way';
  const latest = Math.max(...hosts.map((each) => each.incarnation.domain?.number ?? 0));
  return number === latest ? undefined : `${incarnation.id} is in state ${number} of the domain, others in ${latest}`;
}

/** Why a member of a node in the domain is not at rest; undefined if it is. */
export function unrestOf(member: LocalMember, hosts: readonly Host[]): string | undefined {
  const core = member.host.incarnation.core as Node;
  // calls that wait for an absent target never end, but those in a slow start do
  if (member.sending.gate && !isHeldForGood(member, hosts)) return `'${member.group}' still holds calls back`;
  const what =
    missingMember(member, hosts) ??
    uninstalled(core, member.group) ??
    undelivered(core, member.group) ??
    unwritten(core, member);
  // a member of a lost shard waits for a holder, which only the test can bring back
  return what !== undefined && lossOf(member.host, member.group) ? undefined : what;
}

function isHeldForGood(
  {
    group,
    replica: {
      composing: { heldBy = group },
    },
  }: LocalMember,
  hosts: readonly Host[],
): boolean {
  return hosts.some(({ members }) => isBacklogged(members.get(heldBy)?.replica.systemState));
}

/** The sends that a target has not confirmed although it exists, in words; undefined if there are none. */
export function unconfirmed(hosts: readonly Host[]): string | undefined {
  const sources = hosts.flatMap(({ members }) => [...members.values()]).filter((each) => each.replica.systemState);
  // the oldest member transmits the sends, and knows best what holds them up
  const rankOf = ({ replica }: LocalMember): number => replica.view?.rank ?? 0;
  for (const member of sources.sort((one, other) => rankOf(one) - rankOf(other))) {
    const sends = sendsOf(member).find(
      ({ target }) => absenceOf(member, target) === undefined && !hosts.some((host) => lossOf(host, target)),
    );
    if (!sends) continue;
    const { target, count, why = 'they are under way' } = sends;
    return `'${target}' has not confirmed ${count} of the sends of '${member.group}': ${why}`;
  }
  return undefined;
}

/** A message from one node to another that was not delivered yet. */
function p2pMessageUnderWay(hosts: readonly Host[]): string | undefined {
  const links = (host: Host) => [...(host.incarnation.core?.links.values() ?? [])];
  for (const host of hosts) {
    for (const { peer, p2pMessages } of links(host)) {
      const other = hosts.find(({ incarnation }) => incarnation.id === peer);
      if (!other) continue;
      const read = links(other).find((back) => back.peer === host.incarnation.id)?.p2pMessages.read ?? 0;
      if (read < p2pMessages.sent)
        return `${p2pMessages.sent - read} messages from ${host.incarnation.id} to ${peer} are under way`;
    }
  }
  return undefined;
}

function missingMember(member: LocalMember, hosts: readonly Host[]) {
  const { phase, stream, group, mailbox, batch, multicasts } = member;
  if (!isJoined(member)) {
    const founding = foundingWait((member.host.incarnation.core as Node).membership);
    return founding ? `it waits for ${founding.what}: ${founding.who.join(', ')}` : `the member is ${phase.kind}`;
  }
  if (stream.status !== 'active') return `${stream.status}: ${stream.why}`;
  if (!hasState(member)) return 'it has no state yet';
  const members = stream.view?.members.map(({ id }) => id) ?? [];
  const wanted = hosts.filter((host) => host.members.has(group)).map(({ incarnation }) => incarnation.id);
  if (!isSame(members, wanted)) return `its view is ${members.join(', ')}`;
  if (!mailbox.isEmpty || batch.state === 'running') return `its function has ${mailbox.length} items before it`;
  if (multicasts.stable < multicasts.last)
    return `${multicasts.last - multicasts.stable} of its multicasts are not stable`;
  return undefined;
}

/** Views that are agreed and not installed yet. They may have the present members, as after a joiner's crash. */
function uninstalled({ groups }: Node, group: string): string | undefined {
  return (groups.get(group)?.targets.length ?? 0) > 0 ? 'a view change is under way' : undefined;
}

/**
 * Multicasts that were received but not delivered yet. A stable multicast may be undelivered: all members receive a
 * barrier long before the view ends, but it is delivered only then.
 */
function undelivered({ groups }: Node, group: string): string | undefined {
  let waiting = 0;
  for (const { pending, heldFifo } of groups.get(group)?.current?.streams ?? [])
    waiting += pending.length + heldFifo.length;
  return waiting > 0 ? `${waiting} multicasts wait for their place in the order` : undefined;
}

/** What a durable member's disk, or that of another member, still has to do. */
function unwritten({ groups }: Node, { group, host }: LocalMember): string | undefined {
  const { durability, position = 0 } = groups.get(group) ?? {};
  if (!durability) return undefined;
  if (onAllDisks(durability) < position) return `position ${position} is not on all disks`;
  return host.disk?.wals.get(group)?.isBusy ? 'it still writes or removes a log' : undefined;
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((one) => others.includes(one));
}

/**
 * Members that have stopped by themselves, and members that left out a message at which their function threw; with the
 * reason, by group and node.
 */
export function stopped(hosts: readonly Host[]): { group: string; node: string; why: string }[] {
  return hosts.flatMap(
    ({
      options,
      members: {
        incidents: { faults, skipped },
      },
    }) => [...new Map([...skipped, ...faults])].map(([group, why]) => ({ group, node: options.name, why })),
  );
}

/** The members of each group, apart from lost shards. */
export function membersByGroup(hosts: readonly Host[]): Map<string, LocalMember[]> {
  const all = hosts.flatMap(({ members }) => [...members.values()]);
  const kept = all.filter(({ host, group }) => !lossOf(host, group));
  return Map.groupBy(kept, ({ group }) => group);
}

/** What the replicas of a group at rest hold, by node, if that differs: their states, or their timers, sends and counters. */
export function differenceOf(members: readonly LocalMember[]): Record<string, unknown> | undefined {
  members.forEach(renewRecord);
  if (members[0]?.settings.kind !== 'replicated') return undefined;
  const isInMemory = members.every((member) => tabletsOf(member).every(({ base }) => !base));
  const stateOf = (member: LocalMember): unknown => {
    const { state } = member.replica;
    return tabletsOf(member).length > 0 ? copyWith(state, (data) => commonPartOf(data, isInMemory)) : state;
  };
  for (const partOf of [stateOf, systemPartOf]) {
    if (new Set(members.map((member) => digestWith(member.host.refs, partOf(member)))).size === 1) continue;
    return Object.fromEntries(members.map((member) => [member.host.options.name, partOf(member)]));
  }
  return undefined;
}

function tabletsOf({ host, group, replica }: LocalMember): TabletData[] {
  return host.shards.routes.has(group) ? tabletsIn(replica.state) : [];
}

/** Each replica flushes when it likes. Until one has, the rows can be compared without a read. */
function commonPartOf({ version, changes }: TabletData, withRows: boolean): object {
  const keys = withRows ? [...changes.keys()].sort() : [];
  return { version, rows: keys.map((key) => [key, changes.get(key)?.[0]]).filter(([, value]) => value !== null) };
}

/** The outline decides. The other fields tell a reader what it is about. */
function systemPartOf({ replica: { systemState } }: LocalMember): unknown {
  return {
    pendingTimers: systemState?.timers.size ?? 0,
    nextTimerAt: systemState?.timers.first?.at,
    sendsByTarget: Object.fromEntries(systemState?.numbers ?? []),
    outline: systemState && outlineOf(systemState),
  };
}
