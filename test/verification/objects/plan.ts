/** What a seed chooses before a run. */
import { chance, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import { coldProps } from '../../actors/objects/cold/rows.js';
import type { Program } from './workload.js';

/** The nodes, and the props of the objects. */
export interface Plan extends Pick<Program, 'keys' | 'props' | 'errands'> {
  /** The nodes that hold shards at first, and those that only call. */
  readonly hosts: readonly string[];
  readonly callers: readonly string[];
  readonly release: number;
  /** True if each shard gets a group of its own before the first fault. */
  readonly isFullySplit: boolean;
  readonly hasVoters: boolean;
  /** With a tiny cache, durable objects flush every few calls, and read their rows from the store. */
  readonly cacheBytesMax: number | undefined;
}

/** Draws a plan. Even seeds are durable, and each fifth of the others has cold rows. */
export function planOf(seed: number, random: SimulationRandom, hasVoters: boolean): Plan {
  const isFullySplit = chance(random, 0.25);
  const shards = pick(random, isFullySplit ? [1, 2, 3, 4] : [3, 4, 6]);
  return {
    hosts: [...'abcde'].slice(0, pick(random, [3, 3, 4, 5])),
    callers: chance(random, 0.6) ? ['z'] : [],
    release: pick(random, [0, 1, 1]),
    keys: shards + 2,
    isFullySplit,
    hasVoters,
    cacheBytesMax: [4096, 32_768, 16_384, undefined][Math.floor(seed / 2) % 4],
    props: {
      shards,
      replicas: pick(random, [2, 3, 3]),
      rebalanceAfter: pick(random, [0, 300]),
      // a durable joiner gets its rows into a volume, and cold rows read none
      ...(seed % 10 === 5 && coldProps()),
      timeLimit: 8000,
      timeout: 25_000,
      durable: seed % 2 === 0,
      // no run lasts for the default of a day, so only these show that durable objects forget all about a key
      ...(seed % 6 === 0 && { rememberFor: 300_000 }),
      ...(seed % 2 === 0 && { snapshotEvery: pick(random, [7, 40, 100_000]) }),
    },
    errands: {
      // four tries that time out fit into the time limit
      props: { shards: pick(random, [1, 2, 2]), timeout: pick(random, [400, 1500]) },
      hasRelays: chance(random, 0.5),
      hasHolds: chance(random, 0.7),
    },
  };
}
