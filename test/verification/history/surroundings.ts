/** What the processes of a history know of the run. */
import type { SimulationRandom } from '../../../transport/simulation/random.js';
import type { Fields } from './facts.js';
import type { Plan } from './plan.js';

/** What a process gets from the run. */
export interface Surroundings {
  readonly process: string;
  readonly machine: string;
  readonly plan: Plan;
  readonly random: SimulationRandom;
  readonly now: () => number;
  readonly tell: <Kind extends keyof Fields>(kind: Kind, fields: Fields[Kind]) => void;
  /** True if the process has logged an error with this word. */
  readonly hasLogged: (word: string) => boolean;
  /** Takes the error of a call that failed. */
  readonly fail: (group: string, error: unknown) => void;
}
