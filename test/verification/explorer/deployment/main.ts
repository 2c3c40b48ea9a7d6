/**
 * `npm run verify -- explore --deployment [options]`: looks at every course of faults in a small deployment, from its cold boot
 * (see docs/internals/verification.md). Exit status 0 only if the search came to its end and found nothing.
 */
import { readCommandLine, understood, wholeNumber } from '../../../harness/command-line.js';
import { playCourse, readCourse, writeCourse } from './course.js';
import { type Plan, planOptions, readPlan } from './plan.js';
import { type Found, search } from './search.js';
import { sketch } from './summary.js';
import type { Step } from './trial.js';
import { type Setup, watching } from './world.js';

const usage = `npm run verify -- explore --deployment [options]
  --machines N         2 to 5, all of them voters, default 3
  --folders            each node keeps its votes in a folder
  --rejects            cuts reset and refuse connections
  --faults N           in a course, after the cold boot, default 2
  --crashes N          of them crashes and restarts, default 2
  --hasty N            of them faults that do not wait for calm, default 0
  --whole-boot         begins only with all machines on a whole network
  --all-cuts           every set of one-way links, instead of splits and single links
  --violations N       ends after so many, default 1
  --seconds N          gives up after so long
  --course TEXT        plays one course, and prints what the nodes log and know
  --mutants [WORDS]    looks for the mutants whose names contain a word
  --json               one JSON object
  --help`;

const { values, positionals } = readCommandLine(
  usage,
  {
    ...planOptions,
    deployment: { type: 'boolean' },
    violations: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '86400' },
    course: { type: 'string' },
    mutants: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
  true,
);

const tellEvery = 30;
const seconds = (): number => performance.now() / 1000;

function spell({ states, runs, depth, frontier }: Found): string {
  return `${states} states, ${runs} runs, depth ${depth}, frontier ${frontier}, ${seconds().toFixed(1)} s`;
}

function explore({ setup, bound }: Plan, violationsMax: number, secondsMax: number): boolean {
  let toldAt = 0;
  const found = search(setup, bound, (soFar) => {
    if (!values.json && seconds() > toldAt + tellEvery) {
      toldAt = seconds();
      console.error(spell(soFar));
    }
    return soFar.counterexamples.length < violationsMax && seconds() < secondsMax;
  });
  const shown = found.counterexamples
    .slice(0, violationsMax)
    .map(({ course, violation }) => ({ ...violation, course: writeCourse(course) }));
  if (values.json) console.log(JSON.stringify({ ...found, excused: undefined, counterexamples: shown }));
  else {
    console.log(
      spell(found) + (found.isClosed && found.frontier === 0 ? '; no longer course leads to a new state' : ''),
    );
    for (const [limit, { runs, course }] of found.excused)
      console.log(`known limit '${limit}': ${runs} runs, such as --course '${writeCourse(course)}'`);
    for (const { property, detail, course } of shown) console.log(`${property}: ${detail}\n  --course '${course}'`);
  }
  return shown.length === 0 && found.frontier === 0;
}

function replay(setup: Setup, course: readonly Step[]): boolean {
  watching.log = (line) => console.log(`  ${line}`);
  const { violation, waitsBy } = playCourse(setup, course, ({ world }, step) => {
    console.log(`at ${world.now} ms, after ${writeCourse([step])}:\n${sketch(world).join('\n')}\n`);
  });
  if (waitsBy !== null) console.log(`known limit '${waitsBy}'`);
  console.log(violation ? `${violation.property}: ${violation.detail}` : 'no violation');
  return violation === null;
}

async function main(): Promise<boolean> {
  // only this needs the compiler
  if (values.mutants) return (await import('./mutants.js')).tryMutants(positionals);
  const plan = understood(usage, () => readPlan(values));
  const { course } = values;
  if (course !== undefined)
    return replay(
      plan.setup,
      understood(usage, () => readCourse(course, plan.setup)),
    );
  const count = (name: 'violations' | 'seconds'): number => understood(usage, () => wholeNumber(name, values[name]));
  return explore(plan, count('violations'), count('seconds'));
}

process.exitCode = (await main()) ? 0 : 1;
