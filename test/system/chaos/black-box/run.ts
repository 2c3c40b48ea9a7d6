/** Plays a course with one seed on real processes, and judges it by what their callers were told. No trace is written. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { chance, createRandom } from '../../../../transport/simulation/random.js';
import type { Stage } from '../../../harness/stage.js';
import { patience } from '../../../harness/waiting.js';
import type { Excused } from '../../../verification/excusing/tally.js';
import { judge } from '../../../verification/history/checker.js';
import { Conditions } from '../../../verification/history/conditions.js';
import { excuses } from '../../../verification/history/excuses.js';
import { only } from '../../../verification/history/facts.js';
import { miscountsIn } from './counts.js';
import type { Course } from './courses.js';
import { Deployment, type Layout } from './deployment.js';
import { group } from './told.js';

/** The detector's longest timeout by default, and a little more. */
const notice = 3500;
/** Covers a call that times out, a search for the domain and several timeouts of the detector. */
const bound = 15_000;

/** So many seeds in a row play three and five machines, each with and without disks, and both transports. */
export const layouts = 4;

/** What came of a run. */
export interface Verdict {
  /** The deployment in words. */
  readonly layout: string;
  /** The first violation of each property, with the number of further ones. */
  readonly violations: readonly string[];
  readonly excused: readonly Excused[];
  readonly writes: number;
  readonly grants: number;
}

interface Problem {
  readonly property: string;
  readonly at: number;
  readonly detail: string;
}

/** Plays a course, and puts its facts into the stage's folder. */
export async function playCourse(stage: Stage, course: Course, seed: number): Promise<Verdict> {
  const random = createRandom(seed);
  const hasDisks = seed % 2 === 1;
  const layout: Layout = {
    machines: [...(seed % layouts < 2 ? 'abc' : 'abcde')],
    groups: [{ name: group, isDurable: hasDisks && chance(random, 0.5) }],
    transport: course.transport ?? ([1, 2, 4, 7].includes(seed % (2 * layouts)) ? 'UDP' : 'TCP'),
    hasFixedNames: chance(random, 0.5),
    ...{ hasVoters: true, hasDisks, notice, bound },
  };
  const d = new Deployment(stage, layout, random);
  const problems: Problem[] = [];
  if (!course.isCold) problems.push(...(await repair(d)));
  if (problems.length === 0) {
    await course.play(d);
    problems.push(...(await repair(d)));
  }
  const { facts, counts } = await d.finish();
  const judgement = judge(facts, layout);
  const excused = [...judgement.excused];
  problems.push(...judgement.violations);
  for (const { process, count, at, rivals } of miscountsIn(counts, new Conditions(facts, layout))) {
    const rival = rivals.find(({ asked }) => !judgement.mayBeTwo(asked, at));
    const what = `${process} counts ${count}`;
    if (rival)
      problems.push({
        property: 'ONE-COUNT',
        at,
        detail: `${what}, after ${rival.process} has counted ${rival.count}`,
      });
    else excused.push({ name: excuses.amnesia, covers: [what] });
  }
  const lines = [{ kind: 'began', date: new Date(Date.now() - d.now), seed, layout }, ...facts];
  writeFileSync(path.join(stage.folder, 'facts.txt'), lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  return {
    layout: inWords(layout),
    violations: firstOfEach(problems),
    excused,
    writes: only(facts, 'wrote').length + counts.length,
    grants: only(facts, 'granted').length,
  };
}

/**
 * Mends all links and starts all machines. Each must then write, and one must get the lock. The checker's own bound
 * does not count while a busy machine stalls a process, so this wait has a limit too.
 */
async function repair(d: Deployment): Promise<Problem[]> {
  const { machines } = d.layout;
  d.setCuts([]);
  await d.start(...machines);
  const since = d.now;
  const silent = (): string[] => machines.filter((machine) => !d.has(machine, 'wrote', since));
  const isGranted = (): boolean => machines.some((machine) => d.has(machine, 'granted', since - notice));
  const hasFailed = (): boolean => d.running.length < machines.length;
  await d.wait(patience, () => hasFailed() || (silent().length === 0 && isGranted()));
  if (hasFailed() || (silent().length === 0 && isGranted())) return [];
  const what = silent().length > 0 ? `${silent().join(' ')} cannot write` : 'nobody gets the lock';
  return [
    { property: 'RESUMES', at: d.now, detail: `${what} for ${patience / 1000} s, with all machines up and no cut` },
  ];
}

function firstOfEach(problems: readonly Problem[]): string[] {
  const sorted = problems.toSorted((one, other) => one.at - other.at);
  return sorted.flatMap((problem) => {
    const [first, ...rest] = sorted.filter(({ property }) => property === problem.property);
    const more = rest.length > 0 ? ` (and ${rest.length} more)` : '';
    return first === problem ? `${first.property} at ${(first.at / 1000).toFixed(3)} s: ${first.detail}${more}` : [];
  });
}

function inWords({ machines, hasDisks, hasFixedNames, groups, transport }: Layout): string {
  const size = `${machines.length} machines with voters`;
  const disks = groups.some(({ isDurable }) => isDurable) ? 'durable groups' : 'directories';
  return [size, transport, hasDisks ? disks : 'no disks', hasFixedNames ? 'fixed names' : 'default names'].join(', ');
}
