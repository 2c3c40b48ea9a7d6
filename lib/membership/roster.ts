/**
 * The roster: what a configuration remembers of nodes that are not in it. It follows from the configuration changes, so
 * all nodes agree on it.
 *
 * - With a stated number of voters, each voter has a *seat*. A voter that goes leaves its seat vacant, and its process
 *   or disk still votes for that seat until another node takes it. So the acceptors are always the whole deployment,
 *   however far the domain has shrunk (Q1 to Q3).
 * - An excluded node may live on with the states of its groups. It is a *holder* until it is back or known to be dead,
 *   and none of these groups begins from its initial state meanwhile (H1, `last-copy.ts`).
 */
import type { ConfigNumber, NodeId } from '../ids.js';
import { nodesMax } from '../limits.js';
import { isPartitionable, isDurable, isSharded } from './group-modes.js';
import { bootstrapperOf, isComponent } from './domain-ids.js';
import { isVoter, statedBy, votersOf } from './quorum.js';
import { exclusionOf, membershipIn, nodeOf, succeeds } from './configuration.js';
import type { Config, Exclusion, GroupSettings, Holder, NodeInfo, Roster, Seat } from './configuration.js';

/** Stands for the last configuration of a holder that may have been in later ones than any present node knows (H4). */
export const unknownLast: ConfigNumber = Number.MAX_SAFE_INTEGER;

/** The holders that a configuration knows of. */
export function holdersOf(config: Config | null): readonly Holder[] {
  return config?.roster?.holders ?? [];
}

/** True if a configuration knows of this holder. */
export function hasHolder(config: Config | null, id: NodeId): boolean {
  return holdersOf(config).some((holder) => holder.id === id);
}

/** The seats whose votes count in a configuration, by rank: its nodes, then the vacant ones. */
export function seatsOf({ nodes, roster }: Config): readonly Seat[] {
  return roster === undefined ? nodes : [...nodes, ...roster.vacant];
}

/** False for a component, which keeps no roster. */
export function keepsRoster({ id }: Config): boolean {
  return !isComponent(id);
}

/** All whose ends may matter in a configuration. */
export function namedIn(config: Config): readonly Seat[] {
  return [...holdersOf(config), ...seatsOf(config)];
}

/** True if a group's state exists only in the memory of its members, and is never merged with another. */
export function isVolatile(settings: GroupSettings): boolean {
  return settings.kind === 'replicated' && !isDurable(settings) && !isPartitionable(settings);
}

/** A node of a configuration as a holder; none if it is in no group whose state could be lost with it. */
export function asHolder({ id, address }: Seat, config: Config, groups = config.groups): readonly Holder[] {
  const names = [...groups.values()]
    .filter(({ settings, members }) => isVolatile(settings) && members.some(({ node }) => node === id))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  return [{ id, address, bootstrapper: bootstrapperOf(config.id), last: config.number, groups: names }];
}

/** H6: true for a script or a node without a vote that has placements, and no other state in memory. No group has to wait for it. */
export function holdsOnlyPlacements(config: Config, id: NodeId): boolean {
  const node = nodeOf(config, id);
  if (node === undefined || isVoter(node) || (votersOf(config) === 0 && !node.isScript)) return false;
  const held = [...config.groups.values()].filter((group) => isVolatile(group.settings) && membershipIn(group, id));
  return held.length > 0 && held.every(({ settings }) => isSharded(settings));
}

/** The change that releases a holder: the exclusion of a node that is out already. */
export function releaseOf(node: NodeId): Exclusion {
  return exclusionOf(node, 'failed', true);
}

/** The roster of the configuration that follows `before`, and has these nodes and holders. `inherited` seats go first. */
export function rosterAfter(
  before: Config,
  nodes: readonly NodeInfo[],
  holders: readonly Holder[],
  inherited: ReadonlySet<NodeId>,
): Roster | undefined {
  if (!keepsRoster(before)) return undefined;
  const voters = statedBy(nodes, votersOf(before));
  const room = voters - nodes.filter(isVoter).length;
  const inheritedFirst = (a: Seat, b: Seat): number => Number(inherited.has(b.id)) - Number(inherited.has(a.id));
  const vacant = room > 0 ? vacantAfter(before, nodes).toSorted(inheritedFirst).slice(-room) : [];
  return rosterOf({ voters, vacant, holders: holders.slice(-nodesMax) });
}

/** A roster, or none if it says nothing. */
export function rosterOf(roster: Roster): Roster | undefined {
  return roster.voters > 0 || roster.holders.length > 0 ? roster : undefined;
}

function vacantAfter(before: Config, nodes: readonly NodeInfo[]): readonly Seat[] {
  const voters = nodes.filter(isVoter);
  const departed = before.nodes.filter((node) => isVoter(node) && !voters.includes(node));
  return [...(before.roster?.vacant ?? []), ...departed.map(({ id, address }) => ({ id, address }))].filter(
    (seat) => !voters.some((node) => succeeds(node, seat)),
  );
}
