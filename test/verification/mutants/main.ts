/**
 * `npm run verify -- mutants`: proves that the simulator can find bugs. Each mutant is the compiled core with one safety idea taken
 * out; it must be found, by a violation or by something that never comes about, within a bounded number of seeds that
 * pass without it. A mutant whose changed line never ran proves nothing and counts as not found.
 *
 * A mutant that names a test file or a scenario has to be found by that one: some ideas are no property of a trace, but of how soon a trace comes
 * about. A mutant that says why the simulator may miss it may be missed; the list has few of those.
 *
 * Most of the time would go into seeds and tests that do not notice the mutant. So found.txt remembers the seed or the
 * test's title that did, and the runner tries that first. If it no longer finds the mutant, the whole search follows.
 *
 * `--help` says what can be chosen.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';
import { discard, lists, locate, mutate, prepare } from './build.js';
import { mutants } from './all.js';
import type { Mutant } from './list.js';
import { rewrite } from './rewrite.js';

const dist = fileURLToPath(new URL('../../..', import.meta.url));
/** Seeds before a mutant counts as not found. */
const seedsMax = 1000;
/** The seeds, in a run of all, of a mutant that the simulator may miss. With 1,000 these few would take longest of all. */
const seedsOfSurvivors = 50;
/** A mutant may make the core go round in circles for ever; then its process is ended. */
const patience = 15 * 60_000;
const parallel = 2;

const usage = `npm run verify -- mutants [options] [WORDS]
  WORDS          only the mutants whose names, files or tests contain one of them
  --part K/N     only every Nth mutant, beginning with the Kth
  --seeds N      a mutant is not found if it passes so many, default ${seedsMax}
  --verbose      what each of them violates
  --scenarios    tries them on the scenarios instead
  --dry          only looks whether each mutant's text is there
  --rewrite      brings all lists to today's names and files, and pins the mutants: before and after a renaming
  --remember     notes in found.txt the seed or the test that has found each mutant
  --json         one JSON object for each mutant
  --help`;

/** What `sim --json` prints. */
interface Summary {
  readonly seeds: number;
  readonly hits: number;
  readonly violations: readonly { readonly seed: number; readonly property: string; readonly detail: string }[];
}

type Outcome =
  | { readonly kind: 'found'; readonly seed: number; readonly property: string; readonly detail: string }
  | { readonly kind: 'failed'; readonly file: string; readonly title?: string }
  | { readonly kind: 'not found'; readonly why: string };

/** Runs the simulator of a folder; undefined if it came to no end or printed nothing that can be read. */
async function simulate(folder: string, args: readonly string[]): Promise<Summary | undefined> {
  const main = path.join(folder, 'test/verification/simulation/main.js');
  const child = spawn(process.execPath, [main, '--json', ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  const timer = setTimeout(() => child.kill('SIGKILL'), patience);
  let text = '';
  for await (const chunk of child.stdout) text += String(chunk);
  clearTimeout(timer);
  try {
    return JSON.parse(text) as Summary;
  } catch {
    return undefined;
  }
}

/** The copies of the code without and with the mutant. */
interface Folders {
  readonly clean: string;
  readonly mutated: string;
}

const foundFile = path.join(lists, 'found.txt');
/** The seed or the title that has found a mutant before, by the mutant's name. A tab parts the two in the file. */
const remembered = new Map(
  [...readFileSync(foundFile, 'utf8').matchAll(/^(.+)\t(.+)$/gm)].map(([, name = '', hint = '']) => [name, hint]),
);

/** Runs the tests of a file whose titles match. Undefined if they pass; else the title of one that fails, or ''. */
async function failingTest(folder: string, file: string, pattern: string): Promise<string | undefined> {
  const ava = path.join(folder, 'node_modules/ava/entrypoints/cli.mjs');
  const args = [ava, '--timeout=5m', '--fail-fast', '--no-color', `--match=${pattern}`, `test/${file}.test.js`];
  const child = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] });
  const timer = setTimeout(() => child.kill('SIGKILL'), patience);
  let text = '';
  child.stdout.on('data', (chunk) => (text += String(chunk)));
  const [code] = (await once(child, 'exit')) as [number | null];
  clearTimeout(timer);
  // the title stands alone on its line below ava's rule
  return code === 0 ? undefined : (/^ {2}─\n\n {2}(.+)$/m.exec(text)?.[1] ?? '');
}

/** The results without a mutant. Many mutants name the same test. */
const cleanRuns = new Map<string, Promise<string | undefined>>();

async function tryPattern({ clean, mutated }: Folders, file: string, pattern: string): Promise<Outcome> {
  const title = await failingTest(mutated, file, pattern);
  if (title === undefined) return { kind: 'not found', why: `test/${file} passes` };
  const key = `${file} ${pattern}`;
  if (!cleanRuns.has(key)) cleanRuns.set(key, failingTest(clean, file, pattern));
  // ava also fails if no title matches
  if ((await cleanRuns.get(key)) !== undefined) return { kind: 'not found', why: `test/${file} fails without it` };
  return { kind: 'failed', file, title };
}

/** Runs the test that is to find it, with and without the mutant. */
async function tryTest({ name, title = '' }: Mutant, folders: Folders, file: string): Promise<Outcome> {
  const last = remembered.get(name);
  const quick = last?.startsWith(title) ? await tryPattern(folders, file, last) : undefined;
  return quick?.kind === 'failed' ? quick : tryPattern(folders, file, `${title}*`);
}

/** Plays the scenario that is to show it, with and without the mutant. */
async function tryScenario({ clean, mutated }: Folders, name: string): Promise<Outcome> {
  if ((await failingScenarios(clean, name)).length > 0) return { kind: 'not found', why: `${name} fails without it` };
  if ((await failingScenarios(mutated, name)).length === 0) return { kind: 'not found', why: `${name} passes` };
  return { kind: 'failed', file: `verification/scenarios/${name}` };
}

/** The scenarios that fail with the code of a folder: of all, or of these. */
async function failingScenarios(folder: string, ...names: readonly string[]): Promise<string[]> {
  const main = path.join(folder, 'test/verification/scenarios/main.js');
  const child = spawn(process.execPath, [main, path.join(dist, '../test/verification/scenarios'), ...names], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let text = '';
  for await (const chunk of child.stdout) text += String(chunk);
  return text.split('\n').filter((line) => line !== '');
}

/** Plays the seeds from `first` to `last` until one is violated that passes without the mutant. */
async function hunt({ clean, mutated }: Folders, first: number, last: number): Promise<Outcome> {
  let hits = 0;
  for (let seed = first; seed <= last;) {
    const args = ['--seed', String(seed), '--seeds', String(last - seed + 1), '--workers', '1', '--stop'];
    const summary = await simulate(mutated, args);
    if (summary === undefined) return { kind: 'not found', why: 'the simulator came to no end' };
    hits += summary.hits;
    const violation = summary.violations[0];
    if (violation === undefined) break;
    const without = await simulate(clean, ['--seed', String(violation.seed), '--seeds', '1']);
    const passes = without?.violations.length === 0;
    if (passes && hits > 0) return { kind: 'found', ...violation };
    if (passes) return { kind: 'not found', why: `seed ${violation.seed} fails, and the changed line never ran` };
    seed = violation.seed + 1;
  }
  return { kind: 'not found', why: hits === 0 ? 'the changed line never ran' : `${last} seeds without a violation` };
}

async function trySeeds({ name }: Mutant, folders: Folders, seeds: number): Promise<Outcome> {
  const last = Number(remembered.get(name));
  const quick = last <= seeds ? await hunt(folders, last, last) : undefined;
  return quick?.kind === 'found' ? quick : hunt(folders, 1, seeds);
}

async function find(mutant: Mutant, folders: Folders, seeds: number): Promise<Outcome> {
  const { foundBy, shownBy } = mutant;
  const undo = mutate(folders.mutated, mutant);
  try {
    if (foundBy !== undefined) return await tryTest(mutant, folders, foundBy);
    return await (shownBy === undefined ? trySeeds(mutant, folders, seeds) : tryScenario(folders, shownBy));
  } finally {
    undo();
  }
}

function remember({ name }: Mutant, outcome: Outcome): void {
  if (outcome.kind === 'not found') return;
  remembered.set(name, outcome.kind === 'found' ? String(outcome.seed) : (outcome.title ?? ''));
  const lines = mutants.flatMap((each) => {
    const hint = remembered.get(each.name);
    return hint ? `${each.name}\t${hint}\n` : [];
  });
  writeFileSync(foundFile, lines.join(''));
}

function show(mutant: Mutant, outcome: Outcome): string {
  const name = `${mutant.rule.padEnd(5)} ${mutant.name.padEnd(52)}`;
  if (outcome.kind === 'not found' && mutant.survives !== undefined) return `- ${name} ${mutant.survives}`;
  if (outcome.kind === 'not found') return `✘ ${name} ${outcome.why}`;
  if (outcome.kind === 'failed') return `✔ ${name} test/${outcome.file}`;
  return `✔ ${name} seed ${String(outcome.seed).padStart(4)}  ${outcome.property}`;
}

/** Which scenarios show what goes wrong. A mutant that none of them shows is no failure: some need many coincidences. */
async function tryScenarios(list: readonly Mutant[], json: boolean): Promise<void> {
  for (const mutant of list) {
    const folder = prepare(mutant);
    const scenarios = await failingScenarios(folder);
    const { rule, name } = mutant;
    if (json) console.log(JSON.stringify({ rule, name, scenarios }));
    else console.log(`${rule.padEnd(5)} ${name}\n        ${scenarios.join(' ') || '(none)'}`);
    discard(folder);
  }
}

/** Only looks whether each mutant's text and test are there, and says where not. */
function checkTexts(list: readonly Mutant[]): boolean {
  let fits = true;
  for (const mutant of list) {
    try {
      locate(mutant);
      const finder =
        mutant.foundBy?.concat('.test.ts') ?? (mutant.shownBy && `verification/scenarios/${mutant.shownBy}.scenario`);
      if (finder && !existsSync(path.join(lists, '../..', finder)))
        throw new Error(`${mutant.name}: there is no test/${finder}`);
    } catch (error) {
      fits = false;
      console.error(error instanceof Error ? error.message : String(error));
    }
  }
  return fits;
}

/** The mutants that `--part` chooses. */
function partOf(text: string): Mutant[] {
  const [, part = 0, parts = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? [];
  if (part < 1 || part > parts) throw new Error(`--part: ${text} is not K/N with K from 1 to N, such as 3/40`);
  return mutants.filter((_, at) => at % parts === part - 1);
}

async function main(): Promise<boolean> {
  const options = {
    seeds: { type: 'string', default: String(seedsMax) },
    part: { type: 'string', default: '1/1' },
    verbose: { type: 'boolean', default: false },
    dry: { type: 'boolean', default: false },
    rewrite: { type: 'boolean', default: false },
    remember: { type: 'boolean', default: false },
    scenarios: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  } as const;
  const { values, positionals } = readCommandLine(usage, options, true);
  const { verbose, json } = values;
  const seeds = understood(usage, () => wholeNumber('seeds', values.seeds));
  const wanted = understood(usage, () => partOf(values.part)).filter(
    (mutant) =>
      positionals.length === 0 ||
      positionals.some((word) => [mutant.name, mutant.file, mutant.foundBy].some((text) => text?.includes(word))),
  );
  if (values.rewrite) return rewrite(mutants);
  if (values.dry) return checkTexts(wanted);
  if (values.scenarios) {
    await tryScenarios(wanted, json);
    return true;
  }
  // a list that the core has outgrown is mended before it is tried
  if (!checkTexts(wanted)) return false;
  const clean = prepare(undefined);
  const copies = Array.from({ length: parallel }, () => prepare(undefined));
  const queue = [...wanted];
  let found = 0;
  let explained = 0;
  const lane = async (mutated: string): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const from = performance.now();
      const isBrief = mutant.survives !== undefined && positionals.length === 0;
      const outcome = await find(mutant, { clean, mutated }, isBrief ? Math.min(seeds, seedsOfSurvivors) : seeds);
      const seconds = Math.round((performance.now() - from) / 100) / 10;
      if (values.remember) remember(mutant, outcome);
      if (json) console.log(JSON.stringify({ rule: mutant.rule, name: mutant.name, ...outcome, seconds }));
      else console.log(show(mutant, outcome));
      if (verbose && !json && outcome.kind === 'found') console.log(`    ${outcome.detail}`);
      if (outcome.kind !== 'not found') found += 1;
      else if (mutant.survives !== undefined) explained += 1;
    }
  };
  try {
    await Promise.all(copies.map(lane));
  } finally {
    for (const folder of [clean, ...copies]) discard(folder);
  }
  const rest = explained > 0 ? `, ${explained} explained` : '';
  const sum = `${found} of ${wanted.length} mutants found${rest}`;
  if (json) console.error(sum);
  else console.log(sum);
  return found + explained === wanted.length;
}

process.exitCode = (await main()) ? 0 : 1;
