/** The known limits: courses in which no protocol can let a majority go on safely. The search counts them by name. */
import { majorityOf } from '../../../../lib/membership/quorum.js';
import { presenceOf } from '../../../../lib/membership/restart/presence.js';
import { knownConfig } from '../../../../lib/membership/restart/votes.js';
import { holdersOf } from '../../../../lib/membership/roster.js';
import { excuses } from './excuses.js';
import { haveQuorum } from './promises.js';
import { type Machine, type World, names } from './world.js';

/** A world, and what its course has done to it. */
export interface Past {
  readonly world: World;
  /** Processes that were killed. */
  kills: number;
  /** True if a fault has struck a world that was not calm. */
  wasHasty: boolean;
}

/** The name of the limit that lets this majority wait; null if none does. All machines together never may. */
export function excuseForWait({ world, kills, wasHasty }: Past, majority: readonly Machine[]): string | null {
  const { voters, hasFolders } = world.options;
  const nodes = majority.flatMap(({ process }) => process?.node.membership ?? []);
  const [config] = nodes.flatMap((m) => knownConfig(m) ?? []).sort((a, b) => b.number - a.number);
  if (majority.length === voters) return null;
  if (world.writes.confirmed.length === 0 && !haveQuorum(majority)) return excuses.founding;
  const mayLackVotes = kills > 0 && !hasFolders;
  // none has a vote left, and they hear a node that they cannot ask
  if (config === undefined)
    return mayLackVotes && nodes.every((m) => m.discoveredDomains.size > 0) ? excuses.votes : null;
  const isAway = ({ address }: { address: string }): boolean => majority.every(({ index }) => names[index] !== address);
  // a crash, or a fault in the middle of a change, may leave the latest state at one machine
  if (haveQuorum(majority)) return (kills > 0 || wasHasty) && holdersOf(config).some(isAway) ? excuses.holders : null;
  const kept = nodes.filter((m) => presenceOf(m, config).incarnations.length > 0).length;
  // voters that have lost or given up their votes are in a new lineage, which waits for all
  return mayLackVotes && (kept < majorityOf(voters) || !config.isFounded) ? excuses.votes : null;
}
