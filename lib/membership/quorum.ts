/**
 * Quorums (dynamic linear voting): more than half of the nodes, or exactly half if the oldest is among them. Any two
 * quorums of one state have a node in common, and a domain of two survives the loss of the younger.
 *
 * The oldest node is the oldest of the state, suspected or not, in both phases and at every ballot. If it were the
 * oldest *living* node, two halves could both decide.
 *
 * With a stated number of voters, only voters count, and a quorum is also a majority of that number (Q1).
 */
import type { NodeId } from '../ids.js';
import { applyDecree } from './decree.js';
import { isVoter, majorityOf, statedBy, votersOf } from './roster.js';
import type { Decree, DomainState, NodeInfo } from './state.js';

/** Nodes by age, and the number of voters that is in force among them. */
export type Electorate = Pick<DomainState, 'nodes' | 'roster'>;

/** True if the nodes for which `among` holds are a quorum. */
export function isQuorum(electorate: Electorate, among: (id: NodeId) => boolean): boolean {
  return isHalfOrMore(votingIn(electorate), among, majorityOf(votersOf(electorate)));
}

/** The nodes whose votes count. */
export function votingIn(electorate: Electorate): readonly NodeInfo[] {
  return votersOf(electorate) > 0 ? electorate.nodes.filter(isVoter) : electorate.nodes;
}

function isHalfOrMore(nodes: readonly NodeInfo[], among: (id: NodeId) => boolean, least: number): boolean {
  let count = 0;
  for (const node of nodes) if (among(node.id)) count += 1;
  if (count < least) return false;
  const oldest = nodes[0];
  return 2 * count > nodes.length || (2 * count === nodes.length && oldest !== undefined && among(oldest.id));
}

/** The electorate that is left of a state if only these nodes stay. */
export function electorateOf({ roster }: DomainState, nodes: readonly NodeInfo[]): Electorate {
  return { nodes, roster: roster?.voters ? { ...roster, voters: statedBy(nodes, roster.voters) } : undefined };
}

/** True if these nodes are enough for a quorum, should only they stay. */
export function canGoOn(state: DomainState, nodes: readonly NodeInfo[]): boolean {
  return isQuorum(electorateOf(state, nodes), () => true);
}

/**
 * True if the nodes that stay are a quorum of the state. Graceful leavers and the confirmed dead do not count.
 *
 * A proposer that is free to choose checks this first, on top of the votes. Otherwise the younger node of a domain of
 * two could exclude the older *with the older's own vote*. If the older had only been slow, it could not contradict the
 * state in which the younger goes on.
 */
export function keepsQuorum(state: DomainState, decree: Decree): boolean {
  const left = new Set<NodeId>();
  const excluded = new Set<NodeId>();
  for (const change of decree.changes) {
    // a second change for a node only releases it as a holder
    if (!('node' in change) || excluded.has(change.node)) continue;
    // neither a leaver nor a dead node can go on by itself
    if (change.kind === 'leave' || (change.kind === 'exclude' && change.dead)) left.add(change.node);
    else if (change.kind === 'exclude') excluded.add(change.node);
  }
  const base = votingIn(state).filter((node) => !left.has(node.id));
  return base.length > 0 && isHalfOrMore(base, (id) => !excluded.has(id), 1);
}

/** The total weight of nodes. */
export function weightOf(nodes: readonly Pick<NodeInfo, 'weight'>[]): number {
  return nodes.reduce((sum, { weight }) => sum + weight, 0);
}

/** True if nodes weigh enough for groups. */
export function isHeavy({ rules }: DomainState, nodes: readonly NodeInfo[]): boolean {
  return weightOf(nodes) > rules.minimumWeight;
}

/**
 * True if a decree does not take the nodes' weight from above the minimum to the minimum or below. While a domain is
 * being set up, its weight may be below.
 */
export function keepsWeight(state: DomainState, decree: Decree): boolean {
  if (state.rules.minimumWeight === 0 || !isHeavy(state, state.nodes)) return true;
  return isHeavy(state, applyDecree(state, decree).nodes);
}
