/**
 * Cuts in a test domain that change by themselves while time passes. Each cuts off an address, so a node that restarts
 * there is inside the partition. Each function returns the repair.
 */
import type { TestDomain } from '../../actors/testkit/domain.js';
import { schedule } from '../../transport/simulation/event-queue.js';
import { resumeStreams } from '../../transport/simulation/medium.js';
import { cut, mend } from '../../transport/simulation/network.js';
import { type SimulationRandom, between, chance, pick } from '../../transport/simulation/random.js';

type Domain = Pick<TestDomain<unknown>, 'simulation'>;
type Repair = () => void;

/** In milliseconds: long enough for an exclusion, and sometimes for a recovery round. */
const spell = (random: SimulationRandom): number => between(random, 500, 3000);

/** The node hears nobody, or nobody hears it. */
export function partitionOneWay(domain: Domain, random: SimulationRandom, name: string): Repair {
  return cutOff(domain, name, chance(random, 0.5) ? 'deaf' : 'mute');
}

/** The node is cut off. Then another one is, and the network is never whole in between. */
export function movePartition(domain: Domain, random: SimulationRandom, name: string): Repair {
  return partitionTwice(domain, [name, pick(random, domain.simulation.processes).name], spell(random), 0);
}

/** The node is cut off, but for a few packets or a few heartbeats. */
export function touchBriefly(domain: Domain, random: SimulationRandom, name: string): Repair {
  return partitionTwice(domain, [name, name], spell(random), between(random, 0, pick(random, [10, 300])));
}

function partitionTwice(
  domain: Domain,
  [first, second]: readonly [string, string],
  millis: number,
  gap: number,
): Repair {
  const { agenda, now } = domain.simulation;
  const repairs = [cutOff(domain, first, 'both')];
  let isOver = false;
  schedule(agenda, now + millis + gap, () => isOver || repairs.push(cutOff(domain, second, 'both')));
  schedule(agenda, now + millis, () => repairs.shift()?.());
  return () => {
    isOver = true;
    for (const repair of repairs.splice(0)) repair();
  };
}

function cutOff({ simulation }: Domain, name: string, how: 'deaf' | 'mute' | 'both'): Repair {
  const { network, processes } = simulation;
  const links = processes.flatMap((from) => processes.map((to) => [from, to] as const));
  const broken = links.filter(
    ([from, to]) => from !== to && ((how !== 'mute' && to.name === name) || (how !== 'deaf' && from.name === name)),
  );
  for (const [from, to] of broken) cut(network, from.address, to.address);
  return () => {
    for (const [from, to] of broken) mend(network, from.address, to.address);
    resumeStreams(simulation);
  };
}
