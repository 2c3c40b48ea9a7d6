/**
 * The known limits: courses in which no protocol can keep a write, or go on safely. The search counts them by name, and
 * goes no further after a loss. A loss has no excuse without a crash, nor with folders.
 */
import { majorityOf } from '../../../../lib/membership/quorum.js';
import { presenceOf } from '../../../../lib/membership/restart/presence.js';
import { knownConfig } from '../../../../lib/membership/restart/votes.js';
import { holdersOf, seatsOf } from '../../../../lib/membership/roster.js';
import { excuses } from './excuses.js';
import { type Fork, haveQuorum } from './promises.js';
import { type Machine, type World, names, timeout } from './world.js';

/** A world, and what its course has done to it. */
export interface Past {
  readonly world: World;
  /** Processes that were killed. */
  kills: number;
  /** True if a fault has struck a world that was not calm. */
  wasHasty: boolean;
  /** For two machines, the last time at which they could not talk. */
  readonly cutAt: number[][];
}

/** A process that remembers has to be in reach for so long before the others are expected to know of it. */
const noticing = timeout;

/** The name of the limit that excuses a fork; null if none does. */
export function excuseFor(past: Past, fork: Fork): string | null {
  return past.kills > 0 && !past.world.options.hasFolders && isLikeFirstBoot(past, fork) ? excuses.amnesia : null;
}

/** Enough processes to begin have never had the history, and all that have had the write were out of their reach. */
function isLikeFirstBoot({ world, cutAt }: Past, { earlier, holders }: Fork): boolean {
  const { machines, options, now } = world;
  const fresh = machines.filter(({ process }) => process?.program.had.has(earlier[0]!) === false);
  const needed = majorityOf(options.voters);
  const wasHidden = (holder: number): boolean => fresh.some(({ index }) => cutAt[holder]![index]! >= now - noticing);
  return fresh.length >= needed && holders.every(({ index }) => wasHidden(index));
}

/** The name of the limit that lets this majority wait; null if none does. All machines together never may. */
export function excuseForWait({ world, kills, wasHasty }: Past, majority: readonly Machine[]): string | null {
  const { voters, hasFolders } = world.options;
  const nodes = majority.flatMap(({ process }) => process?.node.membership ?? []);
  const [config] = nodes.flatMap((m) => knownConfig(m) ?? []).sort((a, b) => b.number - a.number);
  if (majority.length === voters) return null;
  const mayLackVotes = kills > 0 && !hasFolders;
  // none has a vote left, and they hear a node that they cannot ask
  if (config === undefined)
    return mayLackVotes && nodes.every((m) => m.discoveredDomains.size > 0) ? excuses.votes : null;
  const isAway = ({ address }: { address: string }): boolean => majority.every(({ index }) => names[index] !== address);
  // a crash, or a fault in the middle of a change, may leave the latest state at one machine
  if (haveQuorum(majority)) return (kills > 0 || wasHasty) && holdersOf(config).some(isAway) ? excuses.holders : null;
  const seats = seatsOf(config);
  const kept = nodes.filter((m) => presenceOf(m, config).incarnations.length > 0).length;
  const isContinuing = nodes.some(({ isWritten, complete }) => isWritten && !complete);
  if (mayLackVotes && (kept < majorityOf(voters) || isContinuing)) return excuses.votes;
  const lacksHalf = 2 * kept < seats.length || (2 * kept === seats.length && isAway(seats[0]!));
  return seats.length < voters && lacksHalf ? excuses.unseated : null;
}
