/**
 * `npm run verify -- programs` plays random programs over the public API, one for each seed. It shrinks a program that fails, and
 * prints it with the command that plays it again.
 */
import { openProgress } from '../../../../actors/operations/cli/progress.js';
import { announce, readCommandLine, understood, wholeNumber } from '../../../harness/command-line.js';
import { Tally } from '../../../verification/excusing/tally.js';
import { excuses } from './excuses.js';
import { play } from './play.js';
import type { Program } from './program.js';
import { describe, programOf, shrink, tryProgram } from './shrink.js';

const usage = `npm run verify -- programs [options]
  --seeds N          how many seeds, default 200 (1 with --seed)
  --seed S           the first seed, default 1
  --program JSON     plays this program, as it was printed, and shows the nodes' log
  --tries N          how many programs are tried to find a smaller one that fails, default 150
  --voters           plays programs for a stated number of machines, with cuts and any number of deaths
  --stop             ends at the first failure
  --help`;

const { values } = readCommandLine(usage, {
  seeds: { type: 'string' },
  seed: { type: 'string' },
  program: { type: 'string' },
  tries: { type: 'string', default: '150' },
  voters: { type: 'boolean', default: false },
  stop: { type: 'boolean', default: false },
});

async function playOne(program: Program): Promise<boolean> {
  const failure = await tryProgram(program);
  console.log(failure === undefined ? 'nothing is wrong' : `${failure.log.join('\n')}\n${describe(failure)}`);
  return failure === undefined;
}

async function playMany(first: number, count: number, tries: number): Promise<boolean> {
  const progress = openProgress(count);
  const failed: number[] = [];
  const tally = new Tally(excuses);
  for (let seed = first; seed < first + count; seed += 1) {
    announce(seed);
    const program = await programOf(seed, values.voters);
    const { problems, excused, log } = await play(program);
    tally.add(`seed ${seed}`, excused);
    progress.to(seed - first + 1, `${failed.length} fail`);
    if (problems.length === 0) continue;
    failed.push(seed);
    progress.say(`\n✘ seed ${seed} fails`, process.stdout);
    progress.say(describe(await shrink({ program, problems, log }, tries)), process.stdout);
    if (values.stop) break;
  }
  progress.close();
  console.log(tally.summary().join('\n'));
  console.log(
    failed.length === 0 ? `${count} seeds, nothing is wrong` : `${failed.length} seeds fail: ${failed.join(' ')}`,
  );
  return failed.length === 0;
}

const { program } = values;
const isRight = await (program === undefined
  ? understood(usage, () =>
      playMany(
        wholeNumber('seed', values.seed ?? '1'),
        wholeNumber('seeds', values.seeds ?? (values.seed === undefined ? '200' : '1')),
        wholeNumber('tries', values.tries),
      ),
    )
  : playOne(understood(usage, () => JSON.parse(program) as Program)));
process.exitCode = isRight ? 0 : 1;
