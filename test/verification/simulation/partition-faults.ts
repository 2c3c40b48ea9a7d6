/** Cuts that tempt a deployment to bootstrap a second domain: they move, open for a moment, or hide a start. */
import { between, chance, integer, pick, shuffled } from '../../../transport/simulation/random.js';
import { type Faults, cutFor, living } from './fault-state.js';
import { joinNode } from './membership-faults.js';
import { nameList } from './plan.js';
import { type Process, addressOf, after, crash, start } from './world.js';

type Pairs = readonly (readonly [string, string])[];

/** The links between some processes and all others, those that have yet to start included. Some cuts are one-way. */
function drawPartition({ random, plan }: Faults, addresses: readonly string[]): Pairs {
  const cutOff = shuffled(random, addresses.slice(0, plan.voters)).slice(0, integer(random, 1, plan.voters >> 1));
  const rest = addresses.filter((address) => !cutOff.includes(address));
  const out = cutOff.flatMap((from) => rest.map((to) => [from, to] as const));
  const back = out.map(([from, to]) => [to, from] as const);
  return pick(random, [out, back, [...out, ...back], [...out, ...back]]);
}

function somePartition(faults: Faults): Pairs {
  return drawPartition(faults, nameList.slice(0, faults.plan.names).map(addressOf));
}

/** Long enough for an exclusion, and often for a recovery round. */
function longSpell({ random, plan }: Faults): number {
  return between(random, 1, 5) * plan.world.node.timeout;
}

/** Cuts that follow each other, with a gap of so many milliseconds. */
function partitionInTurn(faults: Faults, partitions: readonly Pairs[], gap: number): void {
  const [first, ...later] = partitions;
  if (first === undefined || faults.healed) return;
  const millis = longSpell(faults);
  // a partition that moves leaves no moment in which the network is whole
  after(faults.world, millis + gap, () => partitionInTurn(faults, later, gap));
  cutFor(faults, first, millis);
}

/** One partition takes the place of another, once or twice. */
export function movePartition(faults: Faults): void {
  const partitions = Array.from({ length: integer(faults.random, 2, 3) }, () => somePartition(faults));
  partitionInTurn(faults, partitions, 0);
}

/** A partition opens for a few packets or a few heartbeats, and closes again. */
export function touchBriefly(faults: Faults): void {
  const { random, plan } = faults;
  const pairs = somePartition(faults);
  const longest = pick(random, [4 * plan.world.delayMax, 3 * plan.world.node.heartbeat]);
  partitionInTurn(faults, [pairs, pairs], between(random, 0, longest));
}

/** A partition, which may move, and a process that dies and starts again inside it. */
export function restartInPartition(faults: Faults): boolean {
  const { world, random } = faults;
  if (living(world).length === 0) return false;
  const process: Process = pick(random, living(world));
  partitionInTurn(faults, [somePartition(faults), somePartition(faults)].slice(integer(random, 0, 1)), 0);
  after(world, longSpell(faults) / 2, () => {
    if (faults.healed) return;
    crash(world, process, chance(random, 0.4));
    after(world, between(random, 0, faults.plan.world.node.timeout), () => start(world, process));
  });
  return true;
}

/** A partition, and a process that starts inside it. */
export function bootInPartition(faults: Faults): boolean {
  partitionAtBoot(faults);
  return joinNode(faults);
}

/** A partition that is there before a process is. */
export function partitionAtBoot(faults: Faults): void {
  cutFor(faults, somePartition(faults), 2 * longSpell(faults));
}
