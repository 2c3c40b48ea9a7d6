/** Cuts that tempt a deployment to found a second domain: they move, open for a moment, or hide a start. */
import { between, chance, integer, pick, shuffled } from '../../transport/simulation/random.js';
import { type Faults, cutFor, living } from './fault-state.js';
import { joinNode } from './membership-faults.js';
import { nameList } from './plan.js';
import { type Process, addressOf, after, crash, start } from './world.js';

type Pairs = readonly (readonly [string, string])[];

/** The links between some processes and all others, those that have yet to start included. Some cuts are one-way. */
function drawCut({ random, plan }: Faults, addresses: readonly string[]): Pairs {
  const cutOff = shuffled(random, addresses.slice(0, plan.voters)).slice(0, integer(random, 1, plan.voters >> 1));
  const rest = addresses.filter((address) => !cutOff.includes(address));
  const out = cutOff.flatMap((from) => rest.map((to) => [from, to] as const));
  const back = out.map(([from, to]) => [to, from] as const);
  return pick(random, [out, back, [...out, ...back], [...out, ...back]]);
}

function someCut(faults: Faults): Pairs {
  return drawCut(faults, nameList.slice(0, faults.plan.names).map(addressOf));
}

/** Long enough for an exclusion, and often for a roll call. */
function longSpell({ random, plan }: Faults): number {
  return between(random, 1, 5) * plan.world.node.timeout;
}

/** Cuts that follow each other, with a gap of so many milliseconds. */
function cutInTurn(faults: Faults, cuts: readonly Pairs[], gap: number): void {
  const [first, ...later] = cuts;
  if (first === undefined || faults.healed) return;
  const millis = longSpell(faults);
  // a cut that moves leaves no moment in which the network is whole
  after(faults.world, millis + gap, () => cutInTurn(faults, later, gap));
  cutFor(faults, first, millis);
}

/** One cut takes the place of another, once or twice. */
export function moveCut(faults: Faults): void {
  const cuts = Array.from({ length: integer(faults.random, 2, 3) }, () => someCut(faults));
  cutInTurn(faults, cuts, 0);
}

/** A cut opens for a few packets or a few heartbeats, and closes again. */
export function touchBriefly(faults: Faults): void {
  const { random, plan } = faults;
  const pairs = someCut(faults);
  const longest = pick(random, [4 * plan.world.delayMax, 3 * plan.world.node.heartbeat]);
  cutInTurn(faults, [pairs, pairs], between(random, 0, longest));
}

/** A cut, which may move, and a process that dies and starts again inside it. */
export function restartInCut(faults: Faults): boolean {
  const { world, random } = faults;
  if (living(world).length === 0) return false;
  const process: Process = pick(random, living(world));
  cutInTurn(faults, [someCut(faults), someCut(faults)].slice(integer(random, 0, 1)), 0);
  after(world, longSpell(faults) / 2, () => {
    if (faults.healed) return;
    crash(world, process, chance(random, 0.4));
    after(world, between(random, 0, faults.plan.world.node.timeout), () => start(world, process));
  });
  return true;
}

/** A cut, and a process that starts inside it. */
export function bootInCut(faults: Faults): boolean {
  cutAtBoot(faults);
  return joinNode(faults);
}

/** A cut that is there before a process is. */
export function cutAtBoot(faults: Faults): void {
  cutFor(faults, someCut(faults), 2 * longSpell(faults));
}
