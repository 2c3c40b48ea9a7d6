/** When a node parts from its domain, looks for a side, or ends its side. */
import type { Millis } from '../ids.js';
import { isQuorate } from '../membership/membership.js';
import { keepsLedger } from '../membership/state.js';
import { isDivisible } from '../wire/capabilities.js';
import type { DomainState } from '../membership/state.js';
import type { Side } from '../state/cut.js';
import type { Node } from '../state/node.js';
import { beginClosing, continueClosing, endSide, sendHome } from './closing.js';
import { divisibleGroups } from './moving.js';
import { mayPart, part, repeatParting, seekSide } from './parting.js';
import { discoveryOf } from '../membership/bootstrap.js';

/** A node lacks its quorum for so many heartbeats before it parts: by then it misses all nodes of the other side. */
const heartbeatsToPart = 3;
/** A node has its quorum back for so many heartbeats before its side ends: by then it knows whether it is excluded. */
const heartbeatsToReturn = 2;
/** A node tries for so many timeouts to get into its domain, or into a side, before it does without. */
const timeoutsToGetIn = 3;

/** Takes the next step that the cut calls for. True if a core may have new work. */
export function steer(node: Node): boolean {
  const { cut } = node;
  const before = cut.side;
  if (!followInvitation(node)) {
    if (before) steerSide(node, before);
    else if (!steerDomain(node)) return false;
  }
  const { side } = cut;
  if (side === null) return true;
  const isTelling = node.now >= side.tellAt;
  if (isTelling) {
    side.tellAt = node.now + node.options.heartbeat / 2;
    repeatParting(side);
  }
  cut.due = Math.min(cut.due, side.tellAt);
  // a new core first does the work that its groups bring along
  if (side.closing && side === before) continueClosing(node, side, side.closing, isTelling);
  return true;
}

/** True if the time has come. If not, the node looks again then. */
function isDue({ cut, now }: Node, at: Millis): boolean {
  if (now < at) cut.due = Math.min(cut.due, at);
  return now >= at;
}

/** Follows another node into a side, if this one is in the same state and cannot go on in it either (X1). */
function followInvitation(node: Node): boolean {
  const { cut } = node;
  const { invitation, side } = cut;
  const core = side?.core ?? node;
  cut.invitation = null;
  if (invitation === null || core.domain === null || side?.closing || !mayPart(node, core)) return false;
  if (invitation.from !== core.out.founding || invitation.number !== core.domain.number) return false;
  const { nodes } = core.domain;
  if (!invitation.ranks.some((rank) => nodes[rank]?.id === node.self)) return false;
  if (!invitation.isLast && (core.quorate || isOut(core))) return false;
  part(node, core, invitation.ranks, invitation.isLast);
  return true;
}

/** True if groups can go on in the node's domain: it has a quorum, and has had its minimum of nodes. */
function hasGroups({ membership }: Node): boolean {
  return membership.complete && isQuorate(membership);
}

function isOut({ membership: { phase } }: Node): boolean {
  return phase.kind === 'departing' || phase.kind === 'over';
}

/** The node is in no side. True if something has happened to its divisible groups. */
function steerDomain(node: Node): boolean {
  const { cut, membership, options, now } = node;
  const groups = divisibleGroups(node);
  const entered = groups.filter(({ id }) => id !== 0);
  if (isOut(node) && entered.length > 0) {
    if (!endTogether(node, node)) sendHome(node, node, entered, 'the domain has gone on without this node');
    return true;
  }
  const { kind } = membership.phase;
  if (groups.length === 0 || kind === 'seeking' || kind === 'over' || hasGroups(node)) {
    cut.lackingSince = null;
    return groups.length > 0 && seekWithoutDomain(node);
  }
  if (entered.length > 0) return partInTurn(node, node);
  cut.lackingSince ??= now;
  const hasParted = kind === 'member' && !mayPart(node, node);
  const isNoQuorumHeard = kind === 'member' || [...membership.sightings.values()].every(({ size }) => size === 0);
  // the other nodes of a minimum may be about to start
  const timeouts = isNoQuorumHeard && !isQuorate(membership) ? 1 : timeoutsToGetIn;
  if (!isDue(node, cut.lackingSince + (hasParted ? heartbeatsToPart * options.heartbeat : timeouts * options.timeout)))
    return false;
  seekSide(node, node, false);
  return true;
}

/** Looks for a side if the node neither finds nor founds a domain, as when it waits for the folders of a quorum. */
function seekWithoutDomain(node: Node): boolean {
  const { membership, options } = node;
  const { phase } = membership;
  if (phase.kind !== 'seeking') return false;
  if (!isDue(node, phase.since + discoveryOf(membership, phase) + timeoutsToGetIn * options.timeout)) return false;
  seekSide(node, node, false);
  return true;
}

function steerSide(node: Node, side: Side<Node>): void {
  const { cut, options, now } = node;
  const { core } = side;
  if (isOut(core)) {
    const why = core.leavingDomain === 'no' ? 'its side has gone on without this node' : 'this node leaves';
    if (side.closing || !endTogether(node, core)) endSide(node, side, why);
    return;
  }
  cut.quorateSince = hasGroups(node) ? (cut.quorateSince ?? now) : null;
  if (side.closing) return;
  if (cut.end || isDue(node, (cut.quorateSince ?? Infinity) + heartbeatsToReturn * options.heartbeat))
    beginClosing(side, cut.end ? 'this node ends its life in the domain' : 'the domain has a quorum');
  else if (core.domain === null) {
    if (isDue(node, side.since + timeoutsToGetIn * options.timeout)) seekSide(node, core, true);
  } else if (core.quorate || core.groups.size === 0) cut.lackingSince = null;
  else partInTurn(node, core);
}

/** If a core gives way to a stronger one, all its nodes part in order to end with the same states. True if so. */
function endTogether(node: Node, core: Node): boolean {
  const { phase, sightings, state } = core.membership;
  const givesWay = phase.kind === 'over' && [...sightings.values()].some(({ strongerSince }) => strongerSince !== null);
  if (!givesWay || state === null || state !== core.domain || !mayPart(node, core)) return false;
  part(node, core, [...state.nodes.keys()], true);
  return true;
}

/**
 * Parts with the nodes that this one hears, when it is its turn. The oldest member of a divisible group goes first. If
 * that one does not take this node along, this node goes without the members that are older. True if it has parted.
 */
function partInTurn(node: Node, core: Node): boolean {
  const { cut, options, now, self } = node;
  const { domain, membership } = core;
  // a process that stood still has to listen first
  if (domain === null || membership.suspects.size === 0) {
    cut.lackingSince = null;
    return false;
  }
  cut.lackingSince ??= now;
  const members = membersIn(domain);
  const heard = domain.nodes.filter((one) => one.id === self || (!membership.suspects.has(one.id) && keepsLedger(one)));
  const elders = heard
    .slice(
      0,
      heard.findIndex(({ id }) => id === self),
    )
    .filter(({ id }) => members.has(id));
  const turn = (heartbeatsToPart + elders.length) * options.heartbeat + (elders.length > 0 ? options.timeout : 0);
  if (!isDue(node, cut.lackingSince + turn)) return false;
  const ranks = heard.filter((one) => !elders.includes(one)).map((one) => domain.nodes.indexOf(one));
  part(node, core, ranks, false);
  return true;
}

/** The nodes with a member in a divisible group. */
function membersIn({ groups }: DomainState): ReadonlySet<string> {
  const divisible = [...groups.values()].filter(({ settings }) => isDivisible(settings));
  return new Set(divisible.flatMap(({ members }) => members.map(({ node }) => node)));
}
