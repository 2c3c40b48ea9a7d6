/**
 * The roster: what a state remembers of nodes that are not in it. It follows from the decrees, so all nodes agree on it.
 *
 * - With a stated number of voters, each voter has a *seat*. A voter that goes leaves its seat vacant, and its process
 *   or folder still votes for that seat until another node takes it. So the acceptors of a decree are always the whole
 *   deployment, however far the domain has shrunk (rules Q1 to Q3).
 * - An excluded node may live on with the states of its groups. It is a *holder* until it is back or known to be dead,
 *   and none of these groups begins from its initial state meanwhile (H1).
 *
 * Earlier releases know no roster, so a state has none while it, or the state before it, has such a node.
 */
import { nameOf, type NodeId } from '../ids.js';
import { nodesMax } from '../limits.js';
import { isDivisible, isDurable } from '../wire/capabilities.js';
import { isSide } from './domain-ids.js';
import type { Change, DomainState, GroupSettings, GroupState, Holder, NodeInfo, Roster, Seat } from './state.js';

/** The smallest majority of so many voters. */
export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** True if a node counts towards the stated number of voters. */
export function isVoter({ weight }: Pick<NodeInfo, 'weight'>): boolean {
  return weight > 0;
}

/** The number of voters that is in force in a state; 0 if none is. */
export function votersOf({ roster }: Pick<DomainState, 'roster'>): number {
  return roster?.voters ?? 0;
}

/** The holders that a state knows of. */
export function holdersOf(state: DomainState | null): readonly Holder[] {
  return state?.roster?.holders ?? [];
}

/** The seats whose votes count in a state, by rank: its nodes, then the vacant ones. */
export function seatsOf({ nodes, roster }: DomainState): readonly Seat[] {
  return roster === undefined ? nodes : [...nodes, ...roster.vacant];
}

/** True if all nodes of a domain can keep a roster. A side of a cut keeps none. */
export function keepsRoster({ id, nodes }: Pick<DomainState, 'id' | 'nodes'>): boolean {
  return !isSide(id) && nodes.every(({ capabilities }) => capabilities.keepsRoster);
}

/** True if a node has the name or the address of an earlier one. That one has ended, or lives on as this node. */
export function succeeds(node: Pick<NodeInfo, 'name' | 'address'>, { id, address }: Seat): boolean {
  return node.name === nameOf(id) || node.address === address;
}

/** True if a group's state exists only in the memory of its members, and is never merged with another. */
export function isVolatile(settings: GroupSettings): boolean {
  return settings.kind === 'replicated' && !isDurable(settings) && !isDivisible(settings);
}

/** A node of a state as a holder; none if it is in no group whose state could be lost with it. */
export function asHolder(
  { id, address }: Seat,
  groups: ReadonlyMap<string, GroupState>,
  { founder, last }: Pick<Holder, 'founder' | 'last'>,
): readonly Holder[] {
  const names = [...groups.values()]
    .filter(({ settings, members }) => isVolatile(settings) && members.some(({ node }) => node === id))
    .map(({ name }) => name);
  return names.length === 0 ? [] : [{ id, address, founder, last, groups: names }];
}

/** The change that releases a holder: the exclusion of a node that is out already. Earlier releases ignore it. */
export function releaseOf(node: NodeId): Change & { kind: 'exclude' } {
  return { kind: 'exclude', node, cause: 'failed', dead: true };
}

/**
 * The number of voters that these nodes put in force. It changes once all that state a number state the same one, and
 * are a majority of it. So a rolling restart changes it, and one node with a wrong number does not (Q3).
 */
export function statedBy(nodes: readonly NodeInfo[], before: number): number {
  const numbers = nodes.filter(isVoter).flatMap((node) => node.capabilities.voters || []);
  const [stated = 0, other] = new Set(numbers);
  return other === undefined && numbers.length >= majorityOf(stated) ? stated : before;
}

/** The roster of the state that follows `before`, and has these nodes and holders. */
export function rosterAfter(
  before: DomainState,
  nodes: readonly NodeInfo[],
  holders: readonly Holder[],
): Roster | undefined {
  if (!keepsRoster(before) || !keepsRoster({ id: before.id, nodes })) return undefined;
  const voters = statedBy(nodes, votersOf(before));
  const room = voters - nodes.filter(isVoter).length;
  const vacant = room > 0 ? vacantAfter(before, nodes).slice(-room) : [];
  return rosterOf({ voters, vacant, holders: holders.slice(-nodesMax) });
}

/** A roster, or none if it says nothing. A state without one has the form that all releases read. */
export function rosterOf(roster: Roster): Roster | undefined {
  return roster.voters > 0 || roster.holders.length > 0 ? roster : undefined;
}

function vacantAfter(before: DomainState, nodes: readonly NodeInfo[]): readonly Seat[] {
  const voters = nodes.filter(isVoter);
  const departed = before.nodes.filter((node) => isVoter(node) && !voters.includes(node));
  return [...(before.roster?.vacant ?? []), ...departed.map(({ id, address }) => ({ id, address }))].filter(
    (seat) => !voters.some((node) => succeeds(node, seat)),
  );
}
