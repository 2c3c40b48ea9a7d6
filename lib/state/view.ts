/**
 * A view of a group as the data plane holds it: the members that a configuration change has agreed on.
 *
 * A member is a node *and* the configuration change by which it joined. A node that leaves and comes back is another
 * member. Such a member does not count as a survivor of the earlier view, and nobody expects anything of it.
 */
import type { NodeId, Rank, ViewId, DomainId } from '../ids.js';
import type { Config, GroupMember, GroupState } from '../membership/configuration.js';
import { sequencerOf } from '../membership/sequencers.js';

/** The agreed members of a group, oldest first. */
export interface AgreedView {
  readonly id: ViewId;
  /**
   * The lineage whose configuration change made the view. A component may still install a view of the lineage that it
   * has split off from.
   */
  readonly domain: DomainId;
  readonly members: readonly GroupMember[];
  readonly sequencer: Rank;
  /** Rank by node. */
  readonly ranks: ReadonlyMap<NodeId, Rank>;
  /** All nodes of the domain as of the same configuration change. */
  readonly nodes: ReadonlySet<NodeId>;
}

/** The view that a configuration gives a group, in a domain of these nodes. */
export function viewOf(group: GroupState, nodes: ReadonlySet<NodeId>, config: Config): AgreedView {
  const { view: id, members } = group;
  return { id, domain: config.id, members, sequencer: sequencerOf(config, group), ranks: ranksOf(members), nodes };
}

let lastRanks: AgreedView['ranks'] = new Map();

/** The members' ranks. Groups that change together often have the same nodes, and then share one map. */
function ranksOf(members: readonly GroupMember[]): AgreedView['ranks'] {
  const isSame = lastRanks.size === members.length && members.every(({ node }, rank) => lastRanks.get(node) === rank);
  if (!isSame) lastRanks = new Map(members.map(({ node }, rank) => [node, rank]));
  return lastRanks;
}

/** The member's rank in the view; undefined if the view lacks the node, or has it as a later or earlier member. */
export function rankIn(view: AgreedView, member: GroupMember): Rank | undefined {
  const rank = view.ranks.get(member.node);
  return rank !== undefined && view.members[rank]?.joined === member.joined ? rank : undefined;
}
