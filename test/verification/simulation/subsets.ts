/** Random subsets, for the plans of faults. */
import { chance, type SimulationRandom } from '../../../transport/simulation/random.js';

/** A random subset of a list. Each item is in it with this probability. */
export function some<T>(random: SimulationRandom, list: readonly T[], probability: number): T[] {
  return list.filter(() => chance(random, probability));
}
