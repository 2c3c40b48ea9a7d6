/**
 * A round: one domain, one course of faults, and many cases on keys of their own.
 *
 * Each method is first rehearsed without a fault, which shows when it is at work. Then a copy of it begins at each such
 * millisecond before the fault. A packet takes a millisecond, so the one fault meets the method at each of its points, also
 * between the library's own messages. Nothing has to hold the method, which would itself steer its races.
 */
import { createRandom, integer, shuffled, type SimulationRandom } from '../../../transport/simulation/random.js';
import { Case, type Manner, manners, type Subject } from './case.js';
import { Client } from './client.js';
import { piecesOf, type Program } from './code.js';
import type { Course } from './courses.js';
import { violationOf } from './judge.js';
import { describe } from './printing.js';
import { classics, drawProgram, smallest } from './programs.js';
import { World } from './world.js';

/** The sets of methods. */
export const families = ['classics', 'smallest', 'random'] as const;

/** All that decides a round. */
export interface Plan {
  readonly family: (typeof families)[number];
  readonly course: Course;
  readonly seed: number;
  /** Without it, each manner is tried. */
  readonly manner?: Manner | undefined;
  /** A sample of so many points. Without it, each point is tried. */
  readonly points?: number | undefined;
}

/** A case that has been played. */
export interface Verdict {
  readonly it: Case;
  readonly violation: string | undefined;
  /** The violation, the case in full, and the command that replays it. */
  readonly report: () => string;
}

/** A round takes one part of the smallest methods, which its seed picks. */
const smallestParts = 9;
/** Faults meet a send in its first two attempts. */
const leadMax = 260;
/** The library works for a method up to so many milliseconds after the method has moved. */
const wake = 6;

/** Plays a round. */
export async function play(plan: Plan): Promise<Verdict[]> {
  const { family, course, seed, points } = plan;
  const random = createRandom(seed);
  const world = new World(seed, course, family === 'random' ? [0.3, 1.5] : [1, 1]);
  const open = (subject: Subject, lead?: number): Client => {
    const it = new Case(world.cases.size + 1, subject, lead);
    world.cases.set(it.id, it);
    return new Client(world, it);
  };
  await world.start();
  const rehearsals = programsOf(plan, random)
    .flatMap((program) => subjectsOf(program, plan))
    .map((subject) => open(subject));
  for (const client of rehearsals) client.begin();
  await world.domain.advance(leadMax);
  const all = rehearsals.flatMap(({ it }) => leadsOf(it, course).map((lead) => ({ subject: it.subject, lead })));
  for (const client of rehearsals) void client.interfere();
  await world.rest();
  const chosen = shuffled(random, all).slice(0, points);
  await runIntoFaults(
    world,
    chosen.map(({ subject, lead }) => open(subject, lead)),
    random,
  );
  await world.rest();
  await world.collect();
  world.domain.stop();
  return [...world.cases.values()].map((it) => {
    const violation = violationOf(it);
    const replay = `replay: ${commandOf(plan)} --case ${it.id}`;
    return {
      it,
      violation,
      report: () => [violation ?? 'no violation', describe(it, world.faults), replay].join('\n'),
    };
  });
}

/** The command that plays this round. */
export function commandOf({ family, course, seed, manner, points }: Plan): string {
  const only = manner === undefined ? '' : ` --manner ${manner}`;
  const sample = points === undefined ? '' : ` --points ${points}`;
  return `npm run verify -- methods --family ${family} --course ${course.name} --seed ${seed}${only}${sample}`;
}

function programsOf({ family, seed }: Plan, random: SimulationRandom): readonly Program[] {
  if (family === 'classics') return classics;
  if (family === 'smallest') return smallest().filter((_, i) => i % smallestParts === seed % smallestParts);
  return Array.from({ length: 20 }, () => drawProgram(random));
}

function subjectsOf(program: Program, plan: Plan): Subject[] {
  // the witness makes the calls that are retried or sent, so the caller's death means nothing to them
  const matters = (manner: Manner): boolean => !plan.course.killsCaller || (manner !== 'retried' && manner !== 'sent');
  return (plan.manner ? [plan.manner] : manners).filter(matters).map((manner) => ({ program, manner }));
}

/** The points of a rehearsed case at which this course can make a difference. */
function leadsOf({ story, subject, runs }: Case, { strikes, killsCaller }: Course): number[] {
  const { manner, program } = subject;
  const hasDesk = piecesOf(program.method.body).some(({ op }) => op === 'method');
  if (strikes[0]?.level === 'desks' && !hasDesk) return [];
  if (strikes.length === 0 && !killsCaller && manner !== 'repeated') return [];
  // without a retry it is like a plain call
  if (runs.length === 1 && manner === 'retried') return [];
  const times = story.map(({ time }) => Math.round(time - story[0]!.time));
  // a leaver goes on working for a while, so some cases begin after the fault
  const early = strikes[0]?.how === 'leave' ? wake : 0;
  const last = manner === 'sent' ? leadMax : times.at(-1)! + 1;
  const leads = Array.from({ length: early + Math.min(last, leadMax) + 1 }, (_, i) => i - early);
  return leads.filter((lead) => times.some((time) => lead >= time - early && lead <= time + wake));
}

async function runIntoFaults(world: World, clients: readonly Client[], random: SimulationRandom): Promise<void> {
  const { domain, course } = world;
  const [first, second] = course.strikes;
  for (let lead = leadMax; lead >= -wake; lead--) {
    for (const client of clients) if (client.it.lead === lead) client.begin();
    await domain.advance(0.5);
    if (lead === 0 && first) await world.strike(first);
    if (lead === 0 && course.killsCaller) world.kill('caller');
    for (const client of clients) if (Math.min(client.it.lead!, 0) === lead) void client.interfere();
    await domain.advance(0.5);
  }
  if (!first || !second) return;
  const deadline = domain.now + 10_000;
  await domain.until(() => world.isTakenOver(first.level) || domain.now > deadline);
  await domain.advance(integer(random, 0, 2 * wake) + 0.5);
  await world.strike(second);
}
