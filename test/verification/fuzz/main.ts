/**
 * `npm run verify -- fuzz`: every parser with its good inputs damaged in each byte and bit, then for a bounded time, guided by coverage. An input that breaks one is printed with the command that gives
 * it to that parser again.
 *
 * Exit status: 0 if nothing broke, 1 if something did, 2 for a command line that makes no sense.
 */
import { createRandom } from '../../../transport/simulation/random.js';
import { named, readCommandLine, understood } from '../../harness/command-line.js';
import { readCorpus, writeCorpus } from './corpus.js';
import { openCoverage } from './coverage.js';
import { type Failure, type Target, distilled, fuzz, tryDamages, tryInput } from './fuzz.js';
import { targets } from './targets.js';

const secondsDefault = 60;
/** Bytes of what is kept for one target. */
const corpusBytesMax = 24 * 1024;

const usage = `npm run verify -- fuzz [options]
  --only TARGET...   of ${targets.map(({ name }) => name).join(', ')}
  --seconds N        for each target, default ${secondsDefault}
  --seed S           default: another each time
  --keep             keeps what led further in test/verification/fuzz/corpus
  --input BASE64     with one target: gives it this input, and nothing else
  --json             one JSON object at the end, the rest on standard error
  --help`;

function show({ name }: Target, failure: Failure): void {
  const why = failure.error instanceof Error ? (failure.error.stack ?? failure.error.message) : String(failure.error);
  const input = Buffer.from(failure.input).toString('base64');
  failures.push({ name, why, input });
  say(`✘ ${name}: ${why}\nnpm run verify -- fuzz --only ${name} --input ${input}`);
}

function smallest(inputs: readonly Uint8Array[]): Uint8Array[] {
  let bytes = 0;
  return inputs.filter(({ length }) => (bytes += length) <= corpusBytesMax);
}

const { values } = readCommandLine(usage, {
  only: { type: 'string', multiple: true },
  seconds: { type: 'string', default: String(secondsDefault) },
  seed: { type: 'string', default: String(Date.now() % 1_000_000) },
  keep: { type: 'boolean', default: false },
  input: { type: 'string' },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean' },
});
const { seed, keep, input, json } = values;
const { chosen, millis } = understood(usage, () => {
  const found = { chosen: named(targets, values.only), millis: Number(values.seconds) * 1000 };
  if (!(found.millis > 0)) throw new Error(`--seconds: ${values.seconds} is no time`);
  if (input !== undefined && found.chosen.length !== 1) throw new Error('--input takes one target');
  return found;
});
const say = (line: string): void => (json ? console.error : console.log)(line);
const failures: { readonly name: string; readonly why: string; readonly input: string }[] = [];
if (input !== undefined) {
  const [target] = chosen as readonly [Target];
  const failure = await tryInput(target, new Uint8Array(Buffer.from(input, 'base64')));
  if (failure) show(target, failure);
  if (json) console.log(JSON.stringify({ failures }));
  process.exit(failure ? 1 : 0);
}
// before any parser runs: V8 counts no blocks in a function that it has compiled already
const coverage = openCoverage();
for (const target of chosen) {
  const from = performance.now();
  const { runs, failure } = await tryDamages(target);
  const seconds = ((performance.now() - from) / 1000).toFixed(1);
  say(`${target.name}: good inputs cut off anywhere, or with any bit flipped: ${runs}, in ${seconds} s`);
  if (failure) show(target, failure);
}
const tried: object[] = [];
for (const [i, target] of chosen.entries()) {
  const until = performance.now() + millis;
  const from = performance.now();
  const corpus = readCorpus(target.name);
  const isOver = () => performance.now() >= until;
  const { runs, code, kept, failure } = await fuzz(target, corpus, createRandom(Number(seed) + i), coverage, isOver);
  const rate = Math.round(runs / ((performance.now() - from) / 1000));
  tried.push({ name: target.name, inputs: runs, rate, kept: kept.length, code });
  say(`${target.name}: ${runs} inputs, ${rate} a second; ${kept.length} inputs led to ${code} characters of code`);
  if (failure) show(target, failure);
  else if (keep) writeCorpus(target.name, smallest(await distilled(target, kept, coverage)));
}
coverage.close();
say(`${failures.length === 0 ? 'nothing' : failures.length} broke; seed ${seed}`);
if (json) console.log(JSON.stringify({ seed: Number(seed), targets: tried, failures }));
process.exitCode = failures.length === 0 ? 0 : 1;
