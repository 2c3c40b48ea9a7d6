/**
 * What the others would lack if this node left now: a quorum, weight, or a state. It is the part of `canStop` that goes
 * beyond `isSafe`, and follows from what this node knows already.
 */
import { joinersOf } from '../../../lib/group/transfer.js';
import { nameOf, type NodeId } from '../../../lib/ids.js';
import { type Config, membershipIn } from '../../../lib/membership/configuration.js';
import { areTooLight, canGoOn, votersOf, votingIn } from '../../../lib/membership/quorum.js';
import { seatsOf } from '../../../lib/membership/roster.js';
import { isSurelyGone } from '../../../lib/membership/suspicion.js';
import type { Group } from '../../../lib/state/group.js';
import { coreOf, type Node } from '../../../lib/state/node.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { holdsData } from './last-copies.js';

/** The other nodes of a configuration. */
interface Others {
  /** Those that are not known to leave. */
  readonly rest: Config['nodes'];
  /** Those of them that no node suspects. Only they count as votes and replicas. */
  readonly staying: ReadonlySet<string>;
}

/** In words, why this node has to stay. `members`: its replicated members, without those of shards. */
export function stopObstaclesOf(host: Host, members: readonly LocalMember[]): string[] {
  const { core, id } = host.incarnation;
  const config = core?.domain;
  if (!config || core.membership.phase.kind !== 'member') return [];
  const leavers = new Set(members.flatMap(({ sharded }) => sharded?.leavers() ?? []));
  const rest = config.nodes.filter((node) => node.id !== id && !leavers.has(node.id));
  const staying = new Set(rest.flatMap((node) => (isMissed(core, node.id) ? [] : node.id)));
  return [
    ...quorumObstacle(config, id, { rest, staying }),
    ...members.flatMap((member) => member.sharded?.soleCopies(staying) ?? copyObstacle(core, member, staying)),
  ];
}

/** True if this node suspects another, knows that it is gone, or hears that an unsuspected node suspects it. */
function isMissed({ membership }: Node, id: NodeId): boolean {
  const { suspects, suspicion } = membership;
  if (suspects.has(id) || isSurelyGone(membership, id)) return true;
  return [...suspicion.reports].some(([reporter, report]) => !suspects.has(reporter) && report.has(id));
}

/** Why the others would have no quorum. A graceful leave shrinks the quorum, unless the number of voters is stated. */
function quorumObstacle(config: Config, self: string, { rest, staying }: Others): string[] {
  if (config.nodes.length === 1) return ['this is the only node of its domain: start another first'];
  const stays = ({ id }: { readonly id: NodeId }): boolean => staying.has(id);
  const missing = seatsOf(config).flatMap((seat) => (seat.id === self || stays(seat) ? [] : nameOf(seat.id)));
  const remedy =
    missing.length === 0
      ? 'start another node first'
      : `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`;
  if (!canGoOn(config, rest, (id) => staying.has(id))) {
    const all = votersOf(config) > 0 ? `${votersOf(config)} voters` : `${config.nodes.length - 1} other nodes`;
    return [`only ${votingIn(config).filter(stays).length} of the ${all} would remain, which is no quorum: ${remedy}`];
  }
  return areTooLight(config, rest.filter(stays)) ? [`no other node has a weight: ${remedy}`] : [];
}

/**
 * Why the others would lack a member's state. A state on disk counts too: it would be unavailable until this node is
 * back.
 */
function copyObstacle(core: Node, member: LocalMember, staying: ReadonlySet<string>): string[] {
  const { groups, domain } = coreOf(core, member.group);
  const group = groups.get(member.group);
  if (!group?.current || !holdsData(member)) return [];
  // the configuration learns of a leave before the view does
  const agreed = domain?.groups.get(member.group);
  const others = group.current.view.members.flatMap(({ node, joined }) =>
    staying.has(node) && membershipIn(agreed, node)?.joined === joined ? node : [],
  );
  const joiners = unprovenIn(group, core.self);
  if (others.some((node) => !joiners.has(node))) return [];
  const remedy =
    others.length === 0
      ? 'spawn it in another process first'
      : `${others.map(nameOf).join(', ')} ${others.length === 1 ? 'is' : 'are'} still getting it`;
  return [`this node has the last copy of '${member.group}': ${remedy}`];
}

/**
 * The members that may lack the state. Only the donor learns that a transfer is complete, so the joiners of other
 * donors always count as lacking it.
 */
function unprovenIn(group: Group, self: NodeId): ReadonlySet<NodeId | undefined> {
  const nodeAt = (rank: number): NodeId | undefined => group.current?.view.members[rank]?.node;
  const ofOthers = (group.lastInstall?.transfers ?? []).filter(({ donor }) => nodeAt(donor) !== self);
  return new Set([...joinersOf(group), ...ofOthers.map(({ joiner }) => nodeAt(joiner))]);
}
