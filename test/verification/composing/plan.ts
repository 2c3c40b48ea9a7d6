/** What a seed chooses before a run: the nodes, the groups, and who sends to whom. */
import { chance, integer, pick, shuffled, type SimulationRandom } from '../../../transport/simulation/random.js';

/** One replicated actor. */
export interface GroupPlan {
  readonly name: string;
  /** The nodes that have a member. */
  readonly homes: readonly string[];
  readonly targets: readonly string[];
  readonly isDurable: boolean;
  readonly isAsync: boolean;
  readonly snapshotEvery: number;
  readonly queueLengthMax: number | undefined;
  /** The state has so many characters of ballast. Above 64 KiB a durable joiner fetches only what its log lacks. */
  readonly ballast: number;
}

/** A program and its deployment. */
export interface Plan {
  readonly nodes: readonly string[];
  readonly shape: keyof typeof shapes;
  readonly groups: readonly GroupPlan[];
  readonly hasDisks: boolean;
  readonly hasVoters: boolean;
  readonly mayForce: boolean;
}

/** Whether the group with one index sends to that with another. */
const shapes = {
  chain: (from, to) => to === from + 1,
  cycle: (from, to, count) => to === (from + 1) % count,
  'fan-out': (from, to) => from === 0 && to > 0,
  'fan-in': (from, to) => from > 0 && to === 0,
  mesh: () => true,
} satisfies Record<string, (from: number, to: number, count: number) => boolean>;

/** Draws a plan. */
export function planOf(random: SimulationRandom, hasVoters: boolean): Plan {
  const nodes = [...'abcde'].slice(0, pick(random, [3, 3, 4, 5]));
  const shape = pick(random, Object.keys(shapes) as Plan['shape'][]);
  const names = ['g0', 'g1', 'g2', 'g3'].slice(0, integer(random, 2, 4));
  const durableShare = pick(random, [0, 0.5, 0.5, 1]);
  const groups = names.map((name, from) => ({
    name,
    homes: shuffled(random, nodes)
      .slice(0, integer(random, 1, 3))
      .sort(),
    targets: names.filter((_, to) => shapes[shape](from, to, names.length)),
    isDurable: chance(random, durableShare),
    isAsync: chance(random, 0.3),
    snapshotEvery: pick(random, [7, 40, 100_000]),
    queueLengthMax: chance(random, 0.2) ? 12 : undefined,
    ballast: chance(random, 0.15) ? 70_000 : 0,
  }));
  // with neither, a domain that loses a majority waits for an operator
  const hasDisks = durableShare > 0 || !hasVoters;
  return { nodes, shape, groups, hasDisks, hasVoters, mayForce: chance(random, 0.25) };
}
