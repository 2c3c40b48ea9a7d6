/**
 * The known limits: courses in which no protocol, or not this one, can keep a write. The search counts them by name, and
 * goes no further there. A course without a crash has no excuse.
 */
import { knownConfig } from '../../../../lib/membership/restart/votes.js';
import { seatsOf } from '../../../../lib/membership/roster.js';
import { majorityOf } from '../../../../lib/membership/quorum.js';
import type { Fork } from './promises.js';
import { type World, names, timeout } from './world.js';

/** A world, and what its course has done to it. */
export interface Past {
  readonly world: World;
  /** Processes that were killed. */
  kills: number;
  hasKilledInCut: boolean;
  /** True if a fault has struck a world that was not calm. */
  wasHasty: boolean;
  /** For two machines, the last time at which they could not talk. */
  readonly cutAt: number[][];
}

/** A process that remembers has to be in reach for so long before the others are expected to know of it. */
const noticing = timeout;

/** The name of the limit that excuses a fork; null if none does. */
export function excuseFor(past: Past, fork: Fork): string | null {
  if (past.kills === 0) return null;
  if (isLikeFirstBoot(past, fork)) return 'like a first boot';
  return null;
}

/** Enough processes to begin have never had the history, and all that have had the write were out of their reach. */
function isLikeFirstBoot({ world, cutAt }: Past, { earlier, holders }: Fork): boolean {
  const { machines, options, now } = world;
  const fresh = machines.filter(({ process }) => process?.program.had.has(earlier[0]!) === false);
  const needed = options.voters > 0 ? majorityOf(options.voters) : options.minimumNodes;
  const wasHidden = (holder: number): boolean => fresh.some(({ index }) => cutAt[holder]![index]! >= now - noticing);
  return fresh.length >= needed && holders.every(({ index }) => wasHidden(index));
}

/**
 * The name of the limit that lets a majority wait on a whole network; null if none does. A node that has crashed unseen
 * may have gone on with a voter that is down. If no running node has met that one, none knows where to look for it.
 */
export function excuseForWait({ world, kills, wasHasty, hasKilledInCut }: Past): string | null {
  const configs = world.machines.flatMap(({ process }) => (process && knownConfig(process.node.membership)) ?? []);
  const known = configs.flatMap(seatsOf).map(({ address }) => address);
  const isUnknown = world.machines.some(({ process, index }) => process === null && !known.includes(names[index]!));
  return isUnknown && (hasKilledInCut || (kills > 0 && wasHasty))
    ? 'an unseen crash, and a voter that nobody knows'
    : null;
}
