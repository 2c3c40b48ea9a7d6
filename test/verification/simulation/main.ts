/**
 * `npm run verify -- sim`: plays many seeds on all workers, shows how it goes, and ends with what went on in them. A violation is
 * printed with its seed and the command that plays it again; that one seed then writes the same trace, byte for byte.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { openProgress, type Progress } from '../../../actors/operations/cli/progress.js';
import type { Traced } from '../../../lib/trace/format.js';
import { announce, readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';
import { Tally } from '../excusing/tally.js';
import { excuses } from './excuses.js';
import { libraryChecker, libraryCore } from './library.js';
import { type RunResult, type Violation, run } from './run.js';
import { summarize } from './statistics.js';
import type { Asked, Played } from './play.js';

const usage = `npm run verify -- sim [options]
  --seeds N          how many seeds, default 200 (1 with --seed)
  --seed S           the first seed, default 1
  --workers N        threads, default 2
  --trace FILE       with one seed: writes its trace there
  --verbose          with one seed: prints the trace as it stands
  --twice N          plays the first N seeds twice: each has to give the same trace, byte for byte
  --voters           stated voters, and cuts that move, open or hide a start
  --stop             ends at the first violation
  --json             prints one JSON object at the end and nothing else
  --help`;

interface Options {
  readonly seeds: number;
  readonly seed: number;
  readonly workers: number;
  readonly trace: string | undefined;
  readonly verbose: boolean;
  readonly twice: number;
  readonly voters: boolean;
  readonly stop: boolean;
  readonly json: boolean;
}

function readOptions(): Options {
  const { values } = readCommandLine(usage, {
    seeds: { type: 'string' },
    seed: { type: 'string' },
    workers: { type: 'string', default: '2' },
    trace: { type: 'string' },
    verbose: { type: 'boolean', default: false },
    twice: { type: 'string' },
    voters: { type: 'boolean', default: false },
    stop: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  });
  return understood(usage, () => ({
    seeds: wholeNumber('seeds', values.seeds ?? (values.seed === undefined ? '200' : '1')),
    seed: wholeNumber('seed', values.seed ?? '1'),
    workers: wholeNumber('workers', values.workers),
    trace: values.trace,
    verbose: values.verbose,
    twice: values.twice === undefined ? 0 : wholeNumber('twice', values.twice),
    voters: values.voters,
    stop: values.stop,
    json: values.json,
  }));
}

// One seed --------------------------------------------------------------------------------------------------------

function describe(violations: readonly Violation[]): string[] {
  return violations.slice(0, 20).map(({ property, detail }) => `  ${property}: ${detail}`);
}

function writeTrace(file: string, trace: readonly Traced[]): void {
  const descriptor = openSync(file, 'w');
  for (const record of trace) writeSync(descriptor, `${JSON.stringify(record)}\n`);
  closeSync(descriptor);
}

function playOne(options: Options): boolean {
  const { result, world } = run(options.seed, libraryCore, libraryChecker, options.voters);
  if (options.verbose) for (const record of world.trace) console.log(JSON.stringify(record));
  if (options.trace !== undefined) writeTrace(options.trace, world.trace);
  const { violations, antecedents: _antecedents, byKind, marks, ...numbers } = result;
  console.log(`seed ${options.seed}: ${JSON.stringify(numbers)}`);
  console.log(`faults: ${JSON.stringify(byKind)}`);
  console.log(`rare moments: ${JSON.stringify(marks)}`);
  for (const text of describe(violations)) console.log(text);
  console.log(violations.length === 0 ? 'no violation' : `${violations.length} violations`);
  return violations.length === 0;
}

// Many seeds ------------------------------------------------------------------------------------------------------

/** Hands seeds to the workers, each the next one as it gets free, until all are played or `onPlayed` says stop. */
async function playAll(options: Options, onPlayed: (played: Played) => boolean): Promise<void> {
  let next = options.seed;
  const end = options.seed + options.seeds;
  let stopped = false;
  const lane = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const worker = new Worker(new URL('./worker.js', import.meta.url));
      const give = (): void => {
        const twice = next < options.seed + options.twice;
        if (stopped || next >= end) return void worker.terminate().then(() => resolve());
        announce(next);
        worker.postMessage({ seed: next++, twice, voters: options.voters } satisfies Asked);
      };
      worker.on('message', (played: Played) => {
        if (!stopped && !onPlayed(played)) stopped = true;
        give();
      });
      worker.on('error', reject);
      give();
    });
  await Promise.all(Array.from({ length: Math.min(options.workers, options.seeds) }, lane));
}

function showProgress(progress: Progress, done: number, all: number, violations: number, from: number): void {
  const seconds = (performance.now() - from) / 1000;
  const note = `${violations} with violations, ${(done / seconds).toFixed(1)} a second`;
  progress.to(done, note);
  if (!process.stderr.isTTY && (done % 100 === 0 || done === all)) progress.say(`${done} of ${all} seeds, ${note}`);
}

function replayOf({ seed, violations }: RunResult, { voters }: Options): string {
  const differs = violations.some(({ property }) => property === 'SAME-TRACE');
  const how = differs ? '--twice 1' : `--trace seed-${seed}.jsonl`;
  return `npm run verify -- sim ${voters ? '--voters ' : ''}--seed ${seed} ${how}`;
}

async function playMany(options: Options): Promise<boolean> {
  const from = performance.now();
  const results: RunResult[] = [];
  let failed = 0;
  let millis = 0;
  const progress = options.json ? null : openProgress(options.seeds);
  await playAll(options, (played) => {
    const { result } = played;
    results.push(result);
    millis += played.millis;
    if (progress) showProgress(progress, results.length, options.seeds, failed, from);
    if (result.violations.length === 0) return true;
    failed += 1;
    if (progress && failed <= 10) {
      const lines = [`\n✘ seed ${result.seed} violates:`, ...describe(result.violations)];
      progress.say([...lines, `replay: ${replayOf(result, options)}`].join('\n'), process.stdout);
    }
    return !options.stop;
  });
  progress?.close();
  results.sort((a, b) => a.seed - b.seed);
  const { lines, complaints: ofAll } = summarize(results, options.voters);
  // a single seed may be a quiet one, and its replay must pass
  const complaints = options.seeds === 1 ? [] : ofAll;
  const broken = results.filter((result) => result.violations.length > 0);
  if (options.json) {
    const violations = broken.map(({ seed, violations: list }) => ({ seed, ...list[0] }));
    console.log(JSON.stringify({ seeds: results.length, violations, complaints }));
    return broken.length === 0;
  }
  const tally = new Tally(excuses);
  for (const { seed, excused } of results) tally.add(`seed ${seed}`, excused);
  console.log(`\n${[...lines, ...tally.summary()].join('\n')}`);
  const seconds = (performance.now() - from) / 1000;
  console.log(`${results.length} seeds in ${seconds.toFixed(1)} s, ${(millis / results.length).toFixed(0)} ms a seed`);
  for (const complaint of complaints) console.log(`too little happens: ${complaint}`);
  const list = broken.slice(0, 20).map((result) => result.seed);
  console.log(broken.length === 0 ? 'no violation' : `${broken.length} seeds with violations: ${list.join(' ')}`);
  return broken.length === 0 && complaints.length === 0;
}

async function main(): Promise<boolean> {
  const options = readOptions();
  return options.seeds === 1 && !options.json && options.twice === 0 ? playOne(options) : await playMany(options);
}

process.exitCode = (await main()) ? 0 : 1;
