/** Plays a course with one seed after the other, for `npm run verify -- chaos`. */
import { openStage } from '../../../harness/stage.js';
import { monotonic } from '../../../harness/waiting.js';
import type { Tally as ExcuseTally } from '../../../verification/excusing/tally.js';
import type { Length } from '../play.js';
import type { Course } from './courses.js';
import { layouts, playCourse } from './run.js';

/** What came of all runs of a course. */
export interface Tally {
  readonly name: string;
  readonly did: string;
  runs: number;
  writes: number;
  grants: number;
  readonly violations: string[];
}

/** What the command line chooses. */
export interface Choices {
  readonly seed: number;
}

/** Plays each layout at least once, and goes on while there is time. The files of a run that fails stay. */
export async function playSeeds(
  course: Course,
  { seed: first }: Choices,
  { millis, timesMax }: Length,
  excuses: ExcuseTally,
  tell: (line: string) => void,
): Promise<Tally> {
  const { name, did } = course;
  const tally: Tally = { name, did, runs: 0, writes: 0, grants: 0, violations: [] };
  const end = monotonic() + millis;
  while (tally.runs < timesMax && (tally.runs < layouts || monotonic() < end)) {
    const seed = first + tally.runs++;
    const stage = openStage(`chaos-${name}`);
    const { layout, violations, excused, writes, grants } = await playCourse(stage, course, seed).catch(
      (error: unknown) => ({
        layout: 'not played to its end',
        violations: [String(error)],
        excused: [],
        writes: 0,
        grants: 0,
      }),
    );
    const isWell = violations.length === 0;
    tell(`${isWell ? '✔' : '✘'} ${name}, seed ${seed} (${layout}): ${writes} writes, ${grants} grants`);
    for (const violation of violations) tell(`    ${violation}`);
    excuses.add(`${name}, seed ${seed}`, excused);
    if (!isWell) {
      tell(`    facts and logs: ${stage.folder}`);
      tell(`    npm run verify -- chaos --only ${name} --seed ${seed} --times 1`);
    }
    stage.clear(!isWell);
    tally.writes += writes;
    tally.grants += grants;
    tally.violations.push(...violations.map((violation) => `seed ${seed}: ${violation}`));
  }
  return tally;
}

/** The tallies as a table. */
export function tallyTable(tallies: readonly Tally[]): string {
  return [
    '| scenario | what was done | runs | confirmed writes | grants | violations |',
    '|---|---|---|---|---|---|',
    ...tallies.map(
      ({ name, did, runs, writes, grants, violations }) =>
        `| ${[name, did, runs, writes, grants, violations.length].join(' | ')} |`,
    ),
  ].join('\n');
}
