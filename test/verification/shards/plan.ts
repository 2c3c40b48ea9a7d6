/** What a seed chooses before a run: the nodes, and the props of the keyed actors. */
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';

/** A program and its deployment. */
export interface Plan {
  /** The nodes that hold shards at first. */
  readonly hosts: readonly string[];
  /** The nodes that only call. */
  readonly callers: readonly string[];
  readonly zones: number;
  readonly shards: number;
  readonly replicas: number;
  readonly moves: number;
  readonly rebalanceAfter: number;
  readonly keys: number;
  readonly isDurable: boolean;
  readonly isImmutable: boolean;
  readonly isAsync: boolean;
  readonly snapshotEvery: number;
  /** Each actor has so many characters of ballast, which makes a move take longer. */
  readonly ballast: number;
  readonly hasDisks: boolean;
  readonly hasVoters: boolean;
}

/** The names that hosts may have. */
export const hostNames = [...'abcdefg'];

/** Draws a plan. */
export function planOf(random: SimulationRandom, hasVoters: boolean): Plan {
  const isDurable = chance(random, 0.5);
  const shards = pick(random, [1, 2, 3, 5, 8]);
  return {
    hosts: hostNames.slice(0, pick(random, [3, 3, 4, 5, 5, 6])),
    callers: chance(random, 0.3) ? ['z'] : [],
    zones: pick(random, [1, 1, 2, 3]),
    shards,
    replicas: integer(random, 1, 3),
    moves: pick(random, [1, 4]),
    rebalanceAfter: pick(random, [0, 300, 3000]),
    keys: shards + 2,
    isDurable,
    isImmutable: chance(random, 0.3),
    isAsync: chance(random, 0.3),
    snapshotEvery: pick(random, [7, 40, 100_000]),
    ballast: chance(random, 0.15) ? 40_000 : 0,
    // with neither, a domain that loses a majority waits for an operator
    hasDisks: isDurable || !hasVoters || chance(random, 0.7),
    hasVoters,
  };
}

/** The zone of a node. */
export function zoneOf({ zones }: Plan, node: string): string {
  return `zone ${node.charCodeAt(0) % zones}`;
}
