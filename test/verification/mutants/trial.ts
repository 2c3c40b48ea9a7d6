/** Runs a mutant's test without and with the mutant, and judges whether the test has found it. */
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { builtPath, type Mutant } from './mutant.js';
import type { Sandbox } from './sandbox.js';

/** One entry of ava's report: a test, or a crash of its file. */
export interface Result {
  readonly title: string;
  readonly hasPassed: boolean;
  /** What ava says about a failure. */
  readonly details: string;
}

/** Whether a test has found a mutant. */
export interface Verdict {
  readonly isFound: boolean;
  /** The title of the test that has found it, or why none has. */
  readonly detail: string;
}

/** These failures show that the changed code cannot run, or hangs. They do not show that a test guards the rule. */
const accident = /ReferenceError|SyntaxError|TypeError|Test timeout exceeded|never resolved|process\.exit\(\)/;

/** Reads a report in the TAP format. Leaves skipped tests out. */
export function parseReport(tap: string): Result[] {
  // comments hold what a test has logged, also errors that it has expected
  const entries = tap.replace(/^#.*\n/gm, '').matchAll(/^(ok|not ok) \d+ - (.*)((?:\n(?!ok |not ok ).*)*)/gm);
  return [...entries]
    .map(([, status, title = '', details = '']) => ({ title, hasPassed: status === 'ok', details }))
    .filter(({ title }) => !title.endsWith('# SKIP'));
}

/** A mutant is found if a test passes without it, and with it fails by an assertion or an invariant of the library. */
export function judge(without: readonly Result[], mutated: readonly Result[]): Verdict {
  const missed = (detail: string): Verdict => ({ isFound: false, detail });
  const broken = without.find(({ hasPassed }) => !hasPassed);
  if (broken) return missed(`this fails without the mutant: ${broken.title}`);
  if (without.length === 0) return missed('no test with that title has run');

  const failures = mutated.filter(({ hasPassed }) => !hasPassed);
  // a crash of the file has no test's title
  const ofTests = failures.filter(({ title }) => without.some((test) => test.title === title));
  const finder = ofTests.find(({ details }) => !accident.test(details));
  if (finder) return { isFound: true, detail: finder.title };
  const [first] = failures;
  if (!first) return missed('its test passes');
  return missed(`its test crashes or hangs: ${accident.exec(first.details)?.[0] ?? first.title}`);
}

/** Runs the mutant's test on the code that the sandbox has now. */
async function runTest({ folder }: Sandbox, { test, title }: Mutant): Promise<Result[]> {
  const args = ['node_modules/.bin/ava', '--tap', '--timeout=2m', `--match=${title}`, builtPath(test)];
  const ava = spawn(process.execPath, args, { cwd: folder, stdio: ['ignore', 'pipe', 'ignore'] });
  return parseReport(await text(ava.stdout));
}

/** Tries one mutant. */
export async function tryMutant(sandbox: Sandbox, mutant: Mutant): Promise<Verdict> {
  const without = await runTest(sandbox, mutant);
  return judge(without, await sandbox.withMutant(mutant, () => runTest(sandbox, mutant)));
}
