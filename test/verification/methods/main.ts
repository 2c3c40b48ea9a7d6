/** `npm run verify -- methods`: generated methods with inner calls, under takeovers, repetitions and retries. */
import { openProgress } from '../../../actors/operations/cli/progress.js';
import { announce, readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';
import { manners } from './case.js';
import { courses } from './courses.js';
import { commandOf, families, type Plan, play, type Verdict } from './round.js';

const usage = `npm run verify -- methods [options]
  --family NAME      ${families.join(', ')}; default random
  --seeds N          how many rounds, default ${courses.length} (1 with --seed); so many in a row try each course,
                     and nine times as many try each of the smallest methods in each course
  --seed S           the first seed, default 1
  --course NAME      the faults of all rounds, such as crash-orders+crash-caller; default: by the seed
  --manner NAME      only ${manners.join(', ')}; default: all
  --points N         tries a sample of N points in each round; default: all
  --case N           plays the round, and prints and judges only this case
  --stop             ends after the first round with a violation
  --help`;

const { values } = readCommandLine(usage, {
  family: { type: 'string' },
  seeds: { type: 'string' },
  seed: { type: 'string' },
  course: { type: 'string' },
  manner: { type: 'string' },
  points: { type: 'string' },
  case: { type: 'string' },
  stop: { type: 'boolean', default: false },
});

function numberOf(option: 'seeds' | 'seed' | 'points' | 'case'): number | undefined {
  const text = values[option];
  return text === undefined ? undefined : understood(usage, () => wholeNumber(option, text));
}

function oneOf<Name extends string>(option: 'family' | 'course' | 'manner', names: readonly Name[]): Name | undefined {
  const text = values[option];
  if (text === undefined || names.includes(text as Name)) return text as Name | undefined;
  throw new Error(`--${option}: there is no '${text}'; take one of ${names.join(', ')}`);
}

function planOf(seed: number): Plan {
  const names = courses.map(({ name }) => name);
  const chosen = oneOf('course', names);
  return {
    family: oneOf('family', families) ?? 'random',
    course: courses.find(({ name }) => name === chosen) ?? courses[seed % courses.length]!,
    seed,
    manner: oneOf('manner', manners),
    points: numberOf('points'),
  };
}

function labelsOf({ it, violation }: Verdict): string[] {
  const labels = ['cases'];
  if (it.wasTakenOver) labels.push('cases in which an object ran at two nodes');
  if (it.hasLostCaller) labels.push('cases whose caller died');
  if (it.replies.at(-1)?.text === 'conflict') labels.push('cases that ended in a conflict');
  if (it.failure !== undefined) labels.push('cases in the failed list');
  if (violation !== undefined) labels.push(`violations of ${violation.split(':')[0]!}: ${it.subject.program.title}`);
  return labels;
}

/** The shortest case for each violated property. */
function examplesOf(verdicts: readonly Verdict[]): Verdict[] {
  const broken = verdicts.filter(({ violation }) => violation !== undefined);
  broken.sort((a, b) => b.it.story.length - a.it.story.length);
  return [...new Map(broken.map((each) => [each.violation!.split(':')[0], each])).values()];
}

const first = numberOf('seed') ?? 1;
const rounds = numberOf('seeds') ?? (values.seed === undefined ? courses.length : 1);
const only = numberOf('case');
const progress = openProgress(rounds);
const counts = new Map<string, number>();
let violations = 0;
for (let seed = first; seed < first + rounds && !(values.stop && violations > 0); seed++) {
  announce(seed);
  const plan = understood(usage, () => planOf(seed));
  const all = await play(plan).catch((cause: unknown) => {
    throw new Error(`the round has failed; replay: ${commandOf(plan)}`, { cause });
  });
  const verdicts = all.filter(({ it }) => only === undefined || it.id === only);
  understood(usage, () => {
    if (only !== undefined && verdicts.length === 0)
      throw new Error(`--case: the round has the cases 1 to ${all.length}, not ${only}`);
  });
  for (const label of verdicts.flatMap(labelsOf)) counts.set(label, (counts.get(label) ?? 0) + 1);
  for (const { report } of only === undefined ? examplesOf(verdicts) : verdicts)
    progress.say(`${report()}\n`, process.stdout);
  violations += verdicts.filter(({ violation }) => violation !== undefined).length;
  progress.to(seed - first + 1, `${violations} violations`);
}
progress.close();
for (const label of [...counts.keys()].sort()) console.log(`${String(counts.get(label)).padStart(8)}  ${label}`);
console.log(violations === 0 ? 'no violation' : `${violations} cases with violations`);
process.exitCode = violations === 0 ? 0 : 1;
