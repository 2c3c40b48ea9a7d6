/** During a partition: when a node without a quorum forms a minority component, looks for one, or ends its own. */
import type { Millis } from '../ids.js';
import { isQuorate } from '../membership/membership.js';
import { isPartitionable } from '../membership/group-modes.js';
import type { Config } from '../membership/configuration.js';
import type { Component } from '../state/partition.js';
import type { Node } from '../state/node.js';
import { beginClosing, continueClosing, endComponent, endMemberships } from './closing.js';
import { partitionableGroups } from './moving.js';
import { maySplitOff, splitOff, repeatSplit, findComponent } from './splitting.js';
import { discoveryOf } from '../membership/bootstrap.js';

/** A node splits off after this many heartbeats without a quorum: by then it misses all nodes beyond the partition. */
const heartbeatsToSplit = 3;
/** A node ends its component after this many heartbeats with a quorum: by then it knows whether it is excluded. */
const heartbeatsToReturn = 2;
/** A node tries for so many timeouts to get into its domain, or into a component, before it does without. */
const timeoutsToGetIn = 3;

/** Takes the next step that the partition calls for. True if a core may have new work. */
export function steer(node: Node): boolean {
  const { partition } = node;
  const before = partition.component;
  if (!followInvitation(node)) {
    if (before) steerComponent(node, before);
    else if (!steerDomain(node)) return false;
  }
  const { component } = partition;
  if (component === null) return true;
  const isTelling = node.now >= component.tellAt;
  if (isTelling) {
    component.tellAt = node.now + node.options.heartbeat / 2;
    repeatSplit(component);
  }
  partition.due = Math.min(partition.due, component.tellAt);
  // a new core first does the work that its groups bring along
  if (component.closing && component === before) continueClosing(node, component, component.closing, isTelling);
  return true;
}

/** True if the time has come. If not, the node looks again then. */
function isDue({ partition, now }: Node, at: Millis): boolean {
  if (now < at) partition.due = Math.min(partition.due, at);
  return now >= at;
}

/** Follows another node into a component, if this one is in the same configuration and cannot go on either (X1). */
function followInvitation(node: Node): boolean {
  const { partition } = node;
  const { invitation, component } = partition;
  const core = component?.core ?? node;
  partition.invitation = null;
  if (invitation === null || core.domain === null || component?.closing || !maySplitOff(node, core)) return false;
  if (invitation.from !== core.out.lineage || invitation.number !== core.domain.number) return false;
  const { nodes } = core.domain;
  if (!invitation.ranks.some((rank) => nodes[rank]?.id === node.self)) return false;
  if (!invitation.isLast && (core.quorate || isOut(core))) return false;
  splitOff(node, core, invitation.ranks, invitation.isLast);
  return true;
}

/** True if groups can go on in the node's domain: it has a quorum, and has had enough nodes for groups. */
function hasGroups({ membership }: Node): boolean {
  return membership.complete && isQuorate(membership);
}

function isOut({ membership: { phase } }: Node): boolean {
  return phase.kind === 'departing' || phase.kind === 'over';
}

/** The node is in no component. True if something has happened to its partitionable groups. */
function steerDomain(node: Node): boolean {
  const { partition, membership, options, now } = node;
  const groups = partitionableGroups(node);
  const entered = groups.filter(({ id }) => id !== 0);
  if (isOut(node) && entered.length > 0) {
    if (!endTogether(node, node)) endMemberships(node, node, entered, 'the domain has gone on without this node');
    return true;
  }
  const { phase } = membership;
  if (groups.length === 0 || phase.kind === 'discovering' || phase.kind === 'over' || hasGroups(node)) {
    partition.lackingSince = null;
    if (groups.length === 0 || phase.kind !== 'discovering') return false;
    // the node may neither find nor bootstrap a domain, as when it waits for a quorum's folders
    return findComponentAt(node, phase.since + discoveryOf(membership, phase) + timeoutsToGetIn * options.timeout);
  }
  if (entered.length > 0) return splitOffInTurn(node, node);
  partition.lackingSince ??= now;
  const hasSplitOff = phase.kind === 'member' && !maySplitOff(node, node);
  const isNoQuorumHeard =
    phase.kind === 'member' || [...membership.discoveredDomains.values()].every(({ size }) => size === 0);
  // the other nodes of a minimum may be about to start
  const timeouts = isNoQuorumHeard && !isQuorate(membership) ? 1 : timeoutsToGetIn;
  const patience = hasSplitOff ? heartbeatsToSplit * options.heartbeat : timeouts * options.timeout;
  return findComponentAt(node, partition.lackingSince + patience);
}

/** Looks for a component if this time has come. True if so. */
function findComponentAt(node: Node, at: Millis): boolean {
  if (!isDue(node, at)) return false;
  findComponent(node, node, false);
  return true;
}

function steerComponent(node: Node, component: Component<Node>): void {
  const { partition, options, now } = node;
  const { core } = component;
  if (isOut(core)) {
    const why = core.leavingDomain === 'no' ? 'its side has gone on without this node' : 'this node leaves';
    if (component.closing || !endTogether(node, core)) endComponent(node, component, why);
    return;
  }
  partition.quorateSince = hasGroups(node) ? (partition.quorateSince ?? now) : null;
  if (component.closing) return;
  if (partition.end || isDue(node, (partition.quorateSince ?? Infinity) + heartbeatsToReturn * options.heartbeat))
    beginClosing(component, partition.end ? 'this node ends its life in the domain' : 'the domain has a quorum');
  else if (core.domain === null) {
    if (isDue(node, component.since + timeoutsToGetIn * options.timeout)) findComponent(node, core, true);
  } else if (core.quorate || core.groups.size === 0) partition.lackingSince = null;
  else splitOffInTurn(node, core);
}

/** If a core gives way to another lineage, its nodes split off together, to end with equal states. True if so. */
function endTogether(node: Node, core: Node): boolean {
  const { phase, discoveredDomains, config } = core.membership;
  const givesWay =
    phase.kind === 'over' && [...discoveredDomains.values()].some(({ strongerSince }) => strongerSince !== null);
  if (!givesWay || config === null || config !== core.domain || !maySplitOff(node, core)) return false;
  splitOff(node, core, [...config.nodes.keys()], true);
  return true;
}

/**
 * Splits off with the nodes that this one hears, when it is its turn. The oldest member of a partitionable group goes
 * first. If that one does not take this node along, this node goes without the members that are older. True if it has
 * split off.
 */
function splitOffInTurn(node: Node, core: Node): boolean {
  const { partition, options, now, self } = node;
  const { domain, membership } = core;
  // a process that stalled has to listen first
  if (domain === null || membership.suspects.size === 0) {
    partition.lackingSince = null;
    return false;
  }
  partition.lackingSince ??= now;
  const members = membersIn(domain);
  const heard = domain.nodes.filter((one) => one.id === self || !membership.suspects.has(one.id));
  const own = heard.findIndex(({ id }) => id === self);
  const elders = heard.slice(0, own).filter(({ id }) => members.has(id));
  const turn = (heartbeatsToSplit + elders.length) * options.heartbeat + (elders.length > 0 ? options.timeout : 0);
  if (!isDue(node, partition.lackingSince + turn)) return false;
  const ranks = heard.filter((one) => !elders.includes(one)).map((one) => domain.nodes.indexOf(one));
  splitOff(node, core, ranks, false);
  return true;
}

/** The nodes with a member in a partitionable group. */
function membersIn({ groups }: Config): ReadonlySet<string> {
  const partitionable = [...groups.values()].filter(({ settings }) => isPartitionable(settings));
  return new Set(partitionable.flatMap(({ members }) => members.map(({ node }) => node)));
}
