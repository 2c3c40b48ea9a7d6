/** The deployment that a seed plays. */
import type { NetworkConditions } from '../../../actors/testkit/index.js';
import { chance, integer, pick, type SimulationRandom, shuffled } from '../../../transport/simulation/random.js';
import type { Setup } from './facts.js';

/** Where a machine's next process runs: at the same address, at a new port, or at a new address in a new container. */
export const restartKinds = ['address', 'port', 'container'] as const;
/** What a partition does to connections: nothing gets an answer, new ones are refused, or open ones are reset too. */
export const firewallKinds = ['drops', 'rejects', 'resets'] as const;

/** What the command line can fix. The seed chooses what is left out. */
export interface Choices {
  /** `voters` states the number of machines. With `dynamic`, the majority follows the nodes that are in the domain. */
  readonly setup: 'voters' | 'dynamic';
  readonly machines?: number | undefined;
  readonly disks?: boolean | undefined;
  readonly fixedNames?: boolean | undefined;
  /** With disks: whether all groups are durable, or none. */
  readonly durable?: boolean | undefined;
  readonly restarts?: Plan['restarts'] | undefined;
  readonly firewall?: Plan['firewall'] | undefined;
  /** With voters: whether one more machine holds replicas without a vote. */
  readonly nonVoter?: boolean | undefined;
  /** The names of the faults to choose from. */
  readonly faults?: readonly string[] | undefined;
  /** The processes also read under leases, and there are more kinds of faults. */
  readonly leases?: boolean | undefined;
}

/** A deployment. */
export interface Plan extends Setup {
  /** False if each process has a new name, as by default. */
  readonly hasFixedNames: boolean;
  readonly restarts: (typeof restartKinds)[number];
  readonly firewall: (typeof firewallKinds)[number];
  /** True if what a process has sent into a partition may arrive after its death. */
  readonly hasLatePackets: boolean;
  /** They run the same program, with the same name if that is fixed. */
  readonly twins: readonly [string, string];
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
    durable: pick<string[]>(random, [['map', 'all', 'few'], ['map', 'all', 'few'], ['map'], [], []]),
    restarts: pick(random, ['address', 'address', ...restartKinds, 'port'] as const),
    firewall: pick(random, ['drops', ...firewallKinds] as const),
    nonVoter: chance(random, 0.25),
  };
  const machines = [...'abcdefghi'].slice(0, choices.machines ?? drawn.machines);
  const hasDisks = choices.disks ?? drawn.disks;
  const isDurable = (group: string): boolean => hasDisks && (choices.durable ?? drawn.durable.includes(group));
  const nonVoters = choices.setup === 'voters' && (choices.nonVoter ?? drawn.nonVoter) ? ['n'] : [];
  const twins = [pick(random, machines), 'x'] as const;
  const few = [...nonVoters, ...shuffled(random, machines)]
    .slice(0, integer(random, 1, Math.ceil(machines.length / 2)))
    .flatMap((machine) => (machine === twins[0] ? twins : machine))
    .sort();
  return {
    machines,
    nonVoters,
    twins,
    hasVoters: choices.setup === 'voters',
    hasDisks,
    groups: [
      { name: 'map', isDurable: isDurable('map') },
      { name: 'all', isDurable: isDurable('all') },
      { name: 'few', isDurable: isDurable('few'), members: few },
    ],
    notice,
    bound,
    hasFixedNames: choices.fixedNames ?? drawn.fixedNames,
    few,
    network: { loss: pick(random, [0, 0, 0.01]), delay: [0.1, pick(random, [1, 1, 10])] },
    idleMax: pick(random, [0, 0, 5000]),
    restarts: choices.restarts ?? drawn.restarts,
    firewall: choices.firewall ?? drawn.firewall,
    hasLatePackets: chance(random, 0.6),
    hasLeases: choices.leases ?? false,
  };
}

/** The plan in one line. */
export function describe(plan: Plan): string {
  const { machines, nonVoters = [], hasVoters, hasDisks, hasFixedNames, few, network, idleMax } = plan;
  const durable = plan.groups.flatMap(({ name, isDurable }) => (isDurable ? name : []));
  return [
    `${machines.length} machines ${hasVoters ? 'with' : 'without'} voters`,
    ...nonVoters.map((machine) => `${machine} without a vote`),
    hasDisks ? `disks (durable: ${durable.join(' ') || 'none'})` : 'no disks',
    plan.restarts === 'address' ? 'fixed addresses' : `a new ${plan.restarts} for each process`,
    `a firewall that ${plan.firewall}`,
    ...(plan.hasLatePackets ? ['late packets'] : []),
    hasFixedNames ? 'fixed names' : 'a new name for each process',
    `'few' on ${few.join(' ')}`,
    `first calls within ${idleMax} ms`,
    `network ${JSON.stringify(network)}`,
  ].join(', ');
}
