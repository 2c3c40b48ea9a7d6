/**
 * Faults at the steps of a join: several newcomers come at once, and as soon as one has come so far, it leaves, dies or stalls, or those do
 * who are there. By chance a fault hardly ever comes in the few milliseconds that a join takes, and never to a domain of one.
 */
import type { Traced } from '../../../lib/trace/format.js';
import { type Faults, isChanging, living, mayDie, note, oldestNode } from './fault-state.js';
import { joinNode } from './membership-faults.js';
import { stall } from './process-faults.js';
import { type SimulationRandom, chance, integer, pick } from '../../../transport/simulation/random.js';
import { type Process, after, crash, leaveDomain } from './world.js';

/** It has said hello, has offered itself, is let in and does not know, or is in. */
const steps = ['hello', 'offer', 'let in', 'in'] as const;
type Step = (typeof steps)[number];

const strikes = ['it leaves', 'it dies', 'it stands still', 'the oldest leaves', 'the others stand still'] as const;

/** Lets some join, and strikes at a step of each. */
export function strikeJoin(faults: Faults, random: SimulationRandom): boolean {
  const { world } = faults;
  const before = new Set(living(world));
  const step = pick(random, steps);
  const strike = pick(random, strikes);
  const count = integer(random, 1, 4);
  for (let i = 0; i < count; i += 1) joinNode(faults);
  const newcomers = living(world).filter((process) => !before.has(process));
  for (const newcomer of newcomers) {
    when(faults, newcomer, step, () => {
      note(faults, `join struck: ${strike}`, isChanging(world));
      perform(faults, random, newcomer, strike);
    });
  }
  return newcomers.length > 0;
}

/** Calls back once, as soon as this incarnation of a newcomer has come so far. */
function when(faults: Faults, newcomer: Process, step: Step, run: () => void): void {
  const { world } = faults;
  const { incarnation, id } = newcomer;
  const end = (): void => {
    world.onSend.delete(onSend);
    world.onTrace.delete(onTrace);
  };
  const reached = (): void => {
    end();
    after(world, 0, () => {
      if (!faults.healed && newcomer.incarnation === incarnation) run();
    });
  };
  const onSend = (process: Process, bytes: Uint8Array): void => {
    if (process.incarnation !== incarnation && process === newcomer) end();
    else if (process === newcomer && world.core.describePacket(bytes).includes(step)) reached();
  };
  const onTrace = (process: Process, record: Traced): void => {
    if (record.e !== 'view' || record.g !== '$domain' || !record.m.includes(id)) return;
    if ((process === newcomer) === (step === 'in')) reached();
  };
  if (step === 'hello' || step === 'offer') world.onSend.add(onSend);
  else world.onTrace.add(onTrace);
}

function perform(faults: Faults, random: SimulationRandom, newcomer: Process, strike: (typeof strikes)[number]): void {
  const { world } = faults;
  const others = living(world).filter((process) => process !== newcomer);
  switch (strike) {
    case 'it leaves':
      return leaveDomain(world, newcomer);
    case 'it dies':
      if (mayDie(faults, newcomer)) crash(world, newcomer, chance(random, 0.3));
      return;
    case 'it stands still':
      return stall(faults, newcomer);
    case 'the oldest leaves': {
      const oldest = oldestNode(faults);
      if (oldest !== undefined && oldest !== newcomer && others.length > 0) leaveDomain(world, oldest);
      return;
    }
    case 'the others stand still':
      for (const other of others) stall(faults, other);
      return;
  }
}
