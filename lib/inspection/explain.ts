/**
 * Explains why a group makes no progress: for which nodes a configuration change, a flush, flow control, ordering,
 * stability or a state transfer waits, and for how long. It changes nothing but the node's notes of when each wait
 * began.
 */
import { holderWait } from '../group/copies.js';
import { isLacking } from '../group/ack-aggregation.js';
import { incarnationOf, type Millis, type NodeId, type Rank } from '../ids.js';
import { behindSince, noteBacklog } from '../multicasts/backlog.js';
import type { Group, ViewState } from '../state/group.js';
import { nakTriesOverDatagrams, waitsNotedEvery, waitsNotedMax } from '../limits.js';
import { contactOf } from '../membership/control.js';
import { rivalsOf } from '../membership/forcing.js';
import { missedBy } from '../membership/membership.js';
import { foundersOf, foundingWait, mayJoinGroup } from '../membership/founding.js';
import { haveWeight, votersLacking } from '../membership/quorum.js';
import type { Config } from '../membership/configuration.js';
import { type Node, log } from '../state/node.js';
import { onAllDisks } from '../durable/confirming.js';
import { diskWait } from '../durable/resuming.js';
import { majorityWait, restartWait } from '../membership/restart/presence.js';
import { knownConfig } from '../membership/restart/votes.js';
import { hasPendingChanges } from '../membership/requesting.js';

/**
 * One thing for which this node waits, and the nodes on which that depends. Nodes for which it has waited equally long
 * share an entry.
 */
export interface ExplainedWait {
  readonly what: string;
  readonly who: readonly NodeId[];
  /**
   * How long the node has waited, in milliseconds. The node notes this once a second, so up to a second is missing, and
   * less than a second is 0.
   */
  readonly millis: Millis;
}

const creditWait = 'credit: the actors of these are behind';
const ackVectorsWait = 'acknowledgements';
/** The least time between two lines about slow members. */
const slowNamedEvery: Millis = 60_000;

interface NotedWait extends Omit<ExplainedWait, 'millis'> {
  readonly keys: readonly string[];
  /** Since when the node has waited, if it knows that otherwise than by its notes. */
  readonly since?: Millis;
}

/**
 * Adds a thing for which the node waits. `mark` tells this thing from the next of its kind, so that the node does not
 * seem to have waited for one as long as for all of them. Without `mark`, `what` does that.
 */
type AddWait = (what: string, who: readonly NodeId[], mark?: string | ((who: NodeId) => string)) => void;

/** Why nothing moves in a group: the nodes for which a view change, stability, credit or a state waits. */
export function explain(node: Node, name: string): readonly ExplainedWait[] {
  const { now } = node;
  return waitsOf(node, name).flatMap(({ what, who, keys, since: known }) => {
    const sinceOf = (i: number) => known ?? node.waits.noted.get(name)?.get(keys[i] as string) ?? now;
    const longestFirst = [...Map.groupBy([...who.entries()], ([i]) => sinceOf(i))].sort(
      ([one], [other]) => one - other,
    );
    return longestFirst.map(([since, same]) => ({ what, who: same.map(([, id]) => id), millis: now - since }));
  });
}

/** Notes what this node waits for, if it is time. */
export function noteWaits(node: Node, now: Millis): void {
  const { waits } = node;
  if (now < waits.noteAt) return;
  const noted = new Map<string, ReadonlyMap<string, Millis>>();
  const busy = busyGroups(node);
  const turns = Math.ceil(busy.length / waitsNotedMax);
  waits.turn += 1;
  for (const [i, { name, backlog }] of busy.entries()) {
    const news = noteBacklog(backlog, now);
    if (news !== null) log(node, backlog.isTold ? 'warn' : 'info', news, { group: name, bytes: backlog.bytes });
    const before = waits.noted.get(name);
    if (i % turns === waits.turn % turns) {
      const all = waitsOf(node, name);
      noted.set(name, new Map(all.flatMap(({ keys }) => keys).map((key) => [key, before?.get(key) ?? now])));
      if (before) nameSlowMembers(node, name, all, before);
    } else if (before) noted.set(name, before);
  }
  waits.noted = noted;
  waits.noteAt = now + waitsNotedEvery;
}

/**
 * Now and then logs the members for which senders have waited at two notes in a row: for their actors, or for the
 * acknowledgements of a process that says that it runs late.
 */
function nameSlowMembers(
  node: Node,
  group: string,
  waits: readonly NotedWait[],
  before: ReadonlyMap<string, Millis>,
): void {
  const { membership, now, options } = node;
  if (now < node.waits.nameAt) return;
  const awaited = (what: string) => waits.find((wait) => wait.what === what)?.who ?? [];
  const isLate = (id: NodeId) =>
    (membership.peers.get(incarnationOf(id))?.lag ?? 0) >= options.heartbeat && !membership.suspects.has(id);
  const wasAwaited = (id: NodeId, mark: string) => [...before.keys()].some((key) => key.startsWith(`${id} ${mark}`));
  const slow = [
    ...awaited(creditWait).flatMap((id) => (wasAwaited(id, creditWait) ? `the function of ${id}` : [])),
    ...awaited(ackVectorsWait).flatMap((id) => (isLate(id) && wasAwaited(id, 'record') ? `the process of ${id}` : [])),
  ];
  if (slow.length === 0) return;
  node.waits.nameAt = now + slowNamedEvery;
  log(
    node,
    'warn',
    `senders to '${group}' wait for a slow member: ${slow.join(', ')}. Make it quicker, or set limits.behindMax`,
    { group },
  );
}

/** The groups in which something is under way. There may be thousands of others, of which there is nothing to tell. */
export function busyGroups(node: Node): readonly Group[] {
  const asking = new Set(Array.from(node.asks.open.values(), ({ group }) => group));
  return [...node.groups.values()].filter((group) => !isIdle(group) || asking.has(group.name));
}

function isIdle({ status, current, flush, queue, backlog, durability, position }: Group): boolean {
  if (durability && onAllDisks(durability) < position) return false;
  const isStill =
    current !== null &&
    (current.isQuiet || current.streams.every(({ chunks, ahead }) => chunks.length === 0 && ahead.length === 0));
  const keepsUp = backlog.bytes === 0 && !backlog.isTold;
  return status === 'active' && flush === null && queue.length === 0 && isStill && keepsUp;
}

function waitsOf(node: Node, name: string): readonly NotedWait[] {
  const group = node.groups.get(name);
  if (!group) return [];
  const waits: NotedWait[] = [];
  const add: AddWait = (what, who, mark = what) => {
    const keys = who.map((id) => `${id} ${typeof mark === 'string' ? mark : mark(id)}`);
    if (who.length > 0) waits.push({ what, who, keys });
  };
  // all other waits follow from this one
  const forVoters = majorityWait(node.membership);
  if (forVoters) {
    add(forVoters.what, forVoters.who, `voters ${forVoters.who.join()}`);
    explainRivals(node, add);
    return waits;
  }
  explainDisks(node, group, add);
  explainDomain(node, group, add);
  explainRivals(node, add);
  explainFlush(group, add);
  explainView(group, add);
  explainPaths(node, group, add);
  if (group.current?.barrier === 'asked' && !group.flush) {
    const oldest = (node.domain?.nodes ?? []).slice(0, 1).map(({ id }) => id);
    add('the decree that ends the view for a barrier of this member', oldest, `barrier ${group.current.view.id}`);
  }
  explainAsks(node, name, add);
  const unread = [...node.links.values()].filter(({ unacknowledged }) => unacknowledged.length > 0);
  add(
    'letters and pieces of state to be acknowledged',
    unread.map(({ peer }) => peer),
    (peer) => `letter ${node.links.get(peer)?.unacknowledged.first?.number ?? 0}`,
  );
  if (group.replica.kind === 'transferring')
    add(`the state as of view ${group.replica.token.view}`, [group.replica.token.donor]);
  const { bytes } = group.backlog;
  if (bytes > 0) {
    const what = `its own function, which has ${bytes} bytes of messages to take`;
    waits.push({ what, who: [node.self], keys: [], since: behindSince(group.backlog) ?? node.now });
  }
  return waits;
}

function nodesOf(members: readonly { readonly node: NodeId }[]): NodeId[] {
  return members.map(({ node }) => node);
}

/** The folders that a restart waits for, and the disks that a durable group waits for. */
function explainDisks(node: Node, group: Group, add: AddWait): void {
  const { durability, current, position } = group;
  const wait = diskWait(node, group) ?? holderWait(node, group);
  // with one age for all that are missing, they share one entry at every node
  if (wait) return add(wait.what, wait.who, `folder ${wait.who.join()}`);
  if (!durability) return;
  if (durability.logs === null && node.domain) add('its own logs to be read', [node.self]);
  const behind = current?.view.members.filter((_, rank) => (durability.synced[rank] as number) <= position) ?? [];
  add('the disks of these members', nodesOf(behind), `disk ${durability.durable}`);
}

/** What the control plane waits for: a domain, a quorum, votes, enough nodes. */
function explainDomain(node: Node, group: Group, add: AddWait): void {
  const m = node.membership;
  const { config, phase } = m;
  if (phase.kind === 'discovering' && !restartWait(m)) add('a domain to answer, or the time to found one', [node.self]);
  const contact = contactOf(m);
  if (phase.kind === 'joining' && contact) add(`domain ${phase.domain} to let this node in`, [contact]);
  if (config === null || phase.kind !== 'member') return;
  if (!node.quorate) add('a quorum: these cannot be heard', missedBy(m, config));
  if (!mayJoinGroup(m, group.name)) explainIncomplete(m, config, node.self, add);
  else if (!group.current && group.targets.length === 0) add('the decree that lets this member in', [node.self]);
  const { proposer, number } = m.instance;
  const answered =
    proposer.kind === 'preparing' ? proposer.promises : proposer.kind === 'proposing' ? proposer.votes : null;
  const silent = config.nodes.map(({ id }) => id).filter((id) => answered !== null && !answered.has(id));
  add(`votes on decree ${number}`, silent);
  const [oldest] = config.nodes.filter(({ id }) => !m.suspects.has(id));
  if (hasPendingChanges(m) && oldest !== undefined && oldest.id !== node.self) {
    add('a decree, which is to be proposed by the oldest that can be heard', [oldest.id], `decree ${config.number}`);
  }
}

/** The nodes that this one misses may run, but in another lineage (J9). */
function explainRivals({ membership: m, quorate, self }: Node, add: AddWait): void {
  const config = knownConfig(m);
  if (quorate || config === null) return;
  for (const { id } of rivalsOf(m, config)) add(`a quorum in this history or in another, ${id}; heard by`, [self]);
}

function explainIncomplete(m: Node['membership'], config: Config, self: NodeId, add: AddWait): void {
  const founding = foundingWait(m);
  // with one age for all that are here, they share one entry at every node
  if (founding) return add(founding.what, founding.who, `voters ${founding.who.join()}`);
  const lacking = votersLacking(m, config.nodes);
  if (lacking > 0) add(`more nodes: a majority of the voters takes ${lacking} more`, [self]);
  else if (!haveWeight(config.nodes)) add('more nodes: none of those that are in has a weight', [self]);
  else if (foundersOf(config) > 0) add('the decree that founds the domain', [self]);
  else add('a moment, in case a voter that is missing has an earlier state', [self]);
}

function explainAsks(node: Node, name: string, add: AddWait): void {
  /** The members that have not replied, each with the first request that it owes a reply. */
  const silent = new Map<NodeId, number>();
  for (const { group, number, expected, got } of node.asks.open.values()) {
    if (group !== name) continue;
    for (const member of expected ?? []) {
      if (!got.includes(member.node) && !silent.has(member.node)) silent.set(member.node, number);
    }
  }
  add('replies', [...silent.keys()], (member) => `reply ${silent.get(member) ?? 0}`);
}

function explainFlush(group: Group, add: AddWait): void {
  const { flush } = group;
  if (!flush) return;
  const { coordination, target } = flush;
  if (!coordination) return add(`the install of view ${target.id}`, nodesOf(target.members.slice(0, 1)));
  const others = nodesOf(target.members.filter(({ joined }) => joined < target.id));
  const notIn = (done: { has(node: NodeId): boolean }) => others.filter((node) => !done.has(node));
  add(`reports for view ${target.id}`, notIn(coordination.reports));
  if (coordination.cut) add(`the cut of view ${target.id}`, notIn(coordination.haveAll));
}

function explainView(group: Group, add: AddWait): void {
  const { current } = group;
  if (!current) return;
  const nodes = nodesOf(current.view.members);
  const paused = nodes.filter((_, rank) => current.paused[rank] === 1);
  add(creditWait, paused);
  const { stability } = current;
  /** The members that have not acknowledged everything, each with the first record that it has not acknowledged. */
  const behind = new Map<NodeId, string>();
  for (const [observer, id] of nodes.entries()) {
    const sender = nodes.findIndex((_, of) => isLacking(current, observer, of, stability.received(current.rank, of)));
    if (sender >= 0) behind.set(id, `record ${sender} ${stability.received(observer, sender)}`);
  }
  add(ackVectorsWait, [...behind.keys()], (id) => behind.get(id) ?? '');
  explainOrder(current, nodes, add);
}

/**
 * What the next multicast in total order waits for: its place in the order, its arrival, its past or, if it is uniform,
 * that all members have it.
 */
function explainOrder(current: ViewState, nodes: readonly NodeId[], add: AddWait): void {
  const { runs, streams, sequencer } = current;
  const run = runs.first;
  const only = (rank: Rank): readonly NodeId[] => nodes.slice(rank, rank + 1);
  if (!run) {
    const rank = streams.findIndex(({ pending }) => pending.first?.order === 'total');
    const first = `unordered ${rank} ${streams[rank]?.pending.first?.seqno ?? 0}`;
    if (rank >= 0) add('the order of what has arrived, which the sequencer gives', only(sequencer), first);
    return;
  }
  const place = `order ${run.by} ${run.count}`;
  const head = streams[run.rank]?.pending.first;
  if (head?.order !== 'total') return add('multicasts that are ordered and did not arrive', only(run.rank), place);
  const past = (head.dependencies ?? []).filter(({ rank, count }) => (current.delivered[rank] as number) < count);
  const senders = past.flatMap(({ rank }) => only(rank));
  add('multicasts that the next one follows', senders, place);
  if (!head.uniform || past.length > 0) return;
  const lacking = nodes.filter((_, observer) => {
    if (isLacking(current, observer, run.rank, head.seqno) || isLacking(current, observer, sequencer, run.by))
      return true;
    return nodes.some((__, sender) => isLacking(current, observer, sender, current.delivered[sender] as number));
  });
  add('a uniform multicast and its place in the order to be with all members', lacking, place);
}

/** Gaps in streams and messages on links that this node has retried so often that a path seems to drop them. */
function explainPaths(node: Node, group: Group, add: AddWait): void {
  const { current } = group;
  current?.streams.forEach((stream, rank) => {
    const { received, known, nakTries } = stream;
    const sender = current.view.members[rank];
    if (sender === undefined || received >= known || nakTries <= nakTriesOverDatagrams) return;
    const gap = `records ${received + 1} to ${known} of its stream`;
    const what = `a lossy path: ${gap}, asked for ${nakTries} times, now by other ways and in small pieces`;
    add(what, [sender.node], `gap ${received}`);
  });
  for (const { peer, unacknowledged, way } of node.links.values()) {
    const oldest = unacknowledged.first;
    if (oldest === undefined || way === 'stream') continue;
    const by = way === 'datagram' ? 'in small datagrams' : 'by multicast';
    const what = `a lossy path: message ${oldest.number} on the link, for which no stream can be had, now sent ${by}`;
    add(what, [peer], `link ${oldest.number}`);
  }
}
