/** What a seed decides before its run. */
import { chance, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';

/** See {@link planOf}. */
export type Plan = ReturnType<typeof planOf>;

/**
 * Each fifth seed changes the shapes of objects. Each third of the others changes the sends, and states no version. Each
 * fourth of the rest only stops nodes.
 */
export function planOf(seed: number, random: SimulationRandom, hasVoters: boolean) {
  const changesShapes = seed % 5 === 0;
  return {
    hasVoters,
    changesShapes,
    change: !changesShapes && seed % 3 === 0 ? pick(random, ['more', 'fewer', 'changed'] as const) : undefined,
    onlyStops: !changesShapes && seed % 3 !== 0 && seed % 4 === 0,
    nodes: [...'abcde'].slice(0, integer(random, 3, changesShapes ? 4 : 5)),
    shards: integer(random, 1, changesShapes ? 2 : 3),
    isDurable: chance(random, 0.6),
    snapshotEvery: pick(random, [undefined, 40]),
    /** With so large a state a joiner replays its own log, and fetches only the rest. */
    ballast: pick(random, [0, 0, 70_000]),
    isAsync: chance(random, 0.3),
    loss: pick(random, [0, 0, 0.02]),
    firstVersion: integer(random, 0, 1),
    deploys: integer(random, 1, 2),
  };
}
