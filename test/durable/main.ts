/** `npm run sim -- --durable`: plays seeds of durable domains, and ends with what went on in them. */
import { openProgress } from '../../actors/tools/progress.js';
import { readCommandLine, understood, wholeNumber } from '../harness/command-line.js';
import { play, storyOf } from './run.js';

const usage = `npm run sim -- --durable [options]
  --seeds N          how many seeds, default 200 (1 with --seed)
  --seed S           the first seed, default 1
  --verbose          prints the faults, the log and the views of each seed
  --stop             ends at the first violation
  --help`;

const { values } = readCommandLine(usage, {
  durable: { type: 'boolean' },
  seeds: { type: 'string' },
  seed: { type: 'string' },
  verbose: { type: 'boolean', default: false },
  stop: { type: 'boolean', default: false },
});
const { first, seeds } = understood(usage, () => ({
  first: wholeNumber('seed', values.seed ?? '1'),
  seeds: wholeNumber('seeds', values.seeds ?? (values.seed === undefined ? '200' : '1')),
}));

const progress = openProgress(seeds);
const counts = new Map<string, number>();
const broken: number[] = [];
for (let seed = first; seed < first + seeds && !(values.stop && broken.length > 0); seed++) {
  const { world, violation } = await play(seed);
  for (const [what, count] of world.counts) counts.set(what, (counts.get(what) ?? 0) + count);
  if (values.verbose) progress.say(storyOf(world).join('\n'), process.stdout);
  if (violation !== undefined) {
    broken.push(seed);
    const replay = `npm run sim -- --durable --seed ${seed} --verbose`;
    progress.say(`seed ${seed} violates: ${violation}\nreplay: ${replay}`, process.stdout);
  }
  progress.to(seed - first + 1, `${broken.length} with violations`);
}
progress.close();
for (const what of [...counts.keys()].sort()) console.log(`${String(counts.get(what)).padStart(8)}  ${what}`);
console.log(broken.length === 0 ? 'no violation' : `${broken.length} seeds with violations: ${broken.join(' ')}`);
process.exitCode = broken.length === 0 ? 0 : 1;
