/** The deployment that a seed plays. */
import type { NetworkConditions } from '../../../actors/testkit/index.js';
import { chance, integer, pick, type SimulationRandom, shuffled } from '../../../transport/simulation/random.js';
import type { Setup } from './facts.js';

/** What the command line can fix. The seed chooses what is left out. */
export interface Choices {
  /** `voters` states the number of machines. `minimum` only asks for a majority of them with `minimumNodes`. */
  readonly setup: 'voters' | 'minimum';
  readonly machines?: number | undefined;
  readonly disks?: boolean | undefined;
  readonly fixedNames?: boolean | undefined;
  /** The names of the faults to choose from. */
  readonly faults?: readonly string[] | undefined;
  /** The processes also read under leases, and there are more kinds of faults. */
  readonly leases?: boolean | undefined;
}

/** A deployment. */
export interface Plan extends Setup {
  /** False if each process has a new name, as by default. */
  readonly hasFixedNames: boolean;
  /** The machines that hold the group `few`. */
  readonly few: readonly string[];
  readonly network: Partial<NetworkConditions>;
  /** A process makes its first call up to so many milliseconds after its start. */
  readonly idleMax: number;
  readonly hasLeases: boolean;
}

/** The detector's longest timeout by default, and a little more. */
const notice = 3500;
/** Covers `idleMax`, a call that times out, a search for the domain and several timeouts of the detector. */
const bound = 15_000;

/** Draws the same numbers whatever is fixed, so that a choice changes nothing else. */
export function planOf(random: SimulationRandom, choices: Choices): Plan {
  const drawn = {
    machines: pick(random, [3, 3, 3, 3, 5, 5, 2, 4]),
    disks: chance(random, 0.5),
    fixedNames: chance(random, 0.7),
  };
  const machines = [...'abcdefghi'].slice(0, choices.machines ?? drawn.machines);
  const hasDisks = choices.disks ?? drawn.disks;
  const few = shuffled(random, machines)
    .slice(0, integer(random, 1, Math.ceil(machines.length / 2)))
    .sort();
  return {
    machines,
    hasVoters: choices.setup === 'voters',
    hasDisks,
    groups: [
      { name: 'map', isDurable: hasDisks },
      { name: 'all', isDurable: hasDisks },
      { name: 'few', isDurable: hasDisks, members: few },
    ],
    notice,
    bound,
    hasFixedNames: choices.fixedNames ?? drawn.fixedNames,
    few,
    network: { loss: pick(random, [0, 0, 0.01]), delay: [0.1, pick(random, [1, 1, 10])] },
    idleMax: pick(random, [0, 0, 5000]),
    hasLeases: choices.leases ?? false,
  };
}

/** The plan in one line. */
export function describe({ machines, hasVoters, hasDisks, hasFixedNames, few, network, idleMax }: Plan): string {
  return [
    `${machines.length} machines with ${hasVoters ? 'voters' : 'minimumNodes'}`,
    hasDisks ? 'disks' : 'no disks',
    hasFixedNames ? 'fixed names' : 'a new name for each process',
    `'few' on ${few.join(' ')}`,
    `first calls within ${idleMax} ms`,
    `network ${JSON.stringify(network)}`,
  ].join(', ');
}
