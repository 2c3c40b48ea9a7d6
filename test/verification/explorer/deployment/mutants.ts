/** The search is tried on cores that lack one rule each, in a deployment that is just large enough to miss it. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { mutantCalled } from '../../mutants/all.js';
import { inSandbox } from '../../mutants/sandbox.js';
import { playCourse, readCourse } from './course.js';
import { readWords } from './plan.js';

/** Mutants of `test/verification/mutants/history.ts` by name, each with the options of the search that finds it. */
export const sought: Readonly<Record<string, string>> = {
  'a quorum need not be a majority of the stated number': '--faults 1',
  'restarted voters never found anew': '--whole-boot --faults 2',
  'any majority that is here recovers the domain': '--whole-boot --faults 4 --crashes 1',
  'a new incarnation forgets the votes of the last': '--whole-boot --faults 2 --crashes 0',
  'a group does not wait for its holders': '--whole-boot --faults 1 --hasty 1',
  'a group resumes from the earliest copy': '--whole-boot --folders --faults 3 --crashes 1',
};

interface Summary {
  readonly states: number;
  readonly counterexamples: readonly { readonly property: string; readonly course: string }[];
}

/** A mutant that takes so many seconds is not found. */
const patience = 20 * 60;

/** Looks for the mutants whose names contain one of the words. True if all are found. */
export async function tryMutants(words: readonly string[]): Promise<boolean> {
  const chosen = Object.entries(sought).filter(
    ([name]) => words.length === 0 || words.some((word) => name.includes(word)),
  );
  let areFound = true;
  for (const [name, options] of chosen) if (!(await tryOne(name, options))) areFound = false;
  return areFound;
}

async function tryOne(name: string, options: string): Promise<boolean> {
  const mutant = mutantCalled(name);
  const { states, counterexamples } = await inSandbox((sandbox) =>
    sandbox.withMutant(mutant, () => searchIn(sandbox.folder, options)),
  );
  const [first] = counterexamples;
  const { setup } = readWords(options);
  // the course counts only if the real core gets through it
  const isFound = first !== undefined && playCourse(setup, readCourse(first.course, setup)).violation === null;
  const what = first ? `${first.property} by '${first.course}'` : 'nothing';
  console.log(`${isFound ? '✔' : '✘'} ${mutant.rule.padEnd(4)} ${name}: ${what}, ${states} states, ${options}`);
  return isFound;
}

function searchIn(folder: string, options: string): Summary {
  const main = path.join(folder, 'dist/test/verification/explorer/deployment/main.js');
  const args = [main, '--json', '--seconds', String(patience), ...options.split(' ')];
  const { stdout } = spawnSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' });
  return JSON.parse(stdout) as Summary;
}
