/** The command line of a simulation of whole nodes: plays seeds one by one, and ends with what went on in them. */
import { openProgress } from '../../actors/operations/cli/progress.js';
import { announce, readCommandLine, understood, wholeNumber } from './command-line.js';
import { type Excused, type Excuses, Tally } from '../verification/excusing/tally.js';

/** Plays the seeds that `npm run verify -- METHOD` asks for, and sets the exit code. */
export async function playSeeds<
  World extends { readonly counts: ReadonlyMap<string, number>; readonly excused?: readonly Excused[] },
>(
  method: 'durable' | 'cuts' | 'composing' | 'shards' | 'deploys' | 'objects' | 'transactions',
  play: (
    seed: number,
    hasVoters: boolean,
  ) => Promise<{ readonly world: World; readonly violation: string | undefined }>,
  storyOf: (world: World) => string[],
  excuses: Excuses = {},
): Promise<void> {
  const { values, first, seeds } = readOptions(method);
  const progress = openProgress(seeds);
  const counts = new Map<string, number>();
  const tally = new Tally(excuses);
  const broken: number[] = [];
  for (let seed = first; seed < first + seeds && !(values.stop && broken.length > 0); seed++) {
    announce(seed);
    const { world, violation } = await play(seed, values.voters);
    for (const [what, count] of world.counts) counts.set(what, (counts.get(what) ?? 0) + count);
    tally.add(`seed ${seed}`, world.excused ?? []);
    if (values.verbose) progress.say(storyOf(world).join('\n'), process.stdout);
    if (violation !== undefined) {
      broken.push(seed);
      const replay = `npm run verify -- ${method}${values.voters ? ' --voters' : ''} --seed ${seed} --verbose`;
      progress.say(`✘ seed ${seed} violates: ${violation}\nreplay: ${replay}`, process.stdout);
    }
    progress.to(seed - first + 1, `${broken.length} with violations`);
  }
  progress.close();
  for (const what of [...counts.keys()].sort()) console.log(`${String(counts.get(what)).padStart(8)}  ${what}`);
  for (const line of tally.summary()) console.log(line);
  console.log(broken.length === 0 ? 'no violation' : `${broken.length} seeds with violations: ${broken.join(' ')}`);
  process.exitCode = broken.length === 0 ? 0 : 1;
}

function readOptions(method: string) {
  const usage = `npm run verify -- ${method} [options]
  --seeds N          how many seeds, default 200 (1 with --seed)
  --seed S           the first seed, default 1
  --verbose          prints the faults, the log and the views of each seed
  --voters           the nodes state their number, and cuts also move, go one way and open for a moment
  --stop             ends at the first violation
  --help`;

  const { values } = readCommandLine(usage, {
    seeds: { type: 'string' },
    seed: { type: 'string' },
    verbose: { type: 'boolean', default: false },
    voters: { type: 'boolean', default: false },
    stop: { type: 'boolean', default: false },
  });
  return understood(usage, () => ({
    values,
    first: wholeNumber('seed', values.seed ?? '1'),
    seeds: wholeNumber('seeds', values.seeds ?? (values.seed === undefined ? '200' : '1')),
  }));
}
