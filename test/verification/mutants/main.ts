/**
 * `npm run verify -- mutants`: shows that the tests guard the safety rules. It breaks one rule at a time in a copy of the
 * build, and runs the one test that must notice. Exit status 0 only if the tests have found each mutant that it has tried.
 */
import { spawnSync } from 'node:child_process';
import { createRandom, shuffled } from '../../../transport/simulation/random.js';
import { readCommandLine, understood, wholeNumber } from '../../harness/command-line.js';
import { mutants } from './all.js';
import { compile, type Mutant, root } from './mutant.js';
import { inSandbox } from './sandbox.js';
import { tryMutant } from './trial.js';

const usage = `npm run verify -- mutants [options] [WORDS]
  WORDS             only the mutants of these rules, or with one of the words in their name, file or test file
  --changed COMMIT  only the mutants whose file or test file has changed since that commit
  --seed S          tries them in an order that the seed draws
  --minutes M       begins no mutant after so many minutes
  --json            one JSON object for each mutant
  --help`;

const { values, positionals: words } = readCommandLine(
  usage,
  {
    changed: { type: 'string' },
    seed: { type: 'string' },
    minutes: { type: 'string', default: 'Infinity' },
    json: { type: 'boolean', default: false },
  },
  true,
);

function isNamedBy(word: string, { rule, name, file, test }: Mutant): boolean {
  return word === rule || [name, file, test].some((text) => text.includes(word));
}

/** The files that differ between a commit and the working tree. */
function changedSince(commit: string): Set<string> {
  const args = ['diff', '--name-only', '--relative', '--end-of-options', commit, '--'];
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
  if (status !== 0) throw new Error(`--changed: git knows no commit '${commit}'; name one of this repository`);
  return new Set(stdout.split('\n'));
}

/** The mutants that the command line chooses, in the order in which to try them. */
function chooseMutants(): Mutant[] {
  const unknown = words.find((word) => !mutants.some((mutant) => isNamedBy(word, mutant)));
  if (unknown !== undefined) throw new Error(`'${unknown}' names no mutant; give a rule, or a part of a name or path`);
  const changed = values.changed === undefined ? undefined : changedSince(values.changed);
  const chosen = mutants
    .filter((mutant) => words.length === 0 || words.some((word) => isNamedBy(word, mutant)))
    .filter(({ file, test }) => changed === undefined || changed.has(file) || changed.has(test));
  return values.seed === undefined ? chosen : shuffled(createRandom(wholeNumber('seed', values.seed)), chosen);
}

function readMinutes(): number {
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) throw new Error(`--minutes: ${values.minutes} is not a positive number`);
  return minutes;
}

const chosen = understood(usage, chooseMutants);
const deadline = performance.now() + understood(usage, readMinutes) * 60_000;
// a text that no longer fits ends the run now, not after minutes
for (const mutant of chosen) compile(mutant);

let tried = 0;
let found = 0;
await inSandbox(async (sandbox) => {
  for (const mutant of chosen) {
    const from = performance.now();
    if (from >= deadline) break;
    const { isFound, detail } = await tryMutant(sandbox, mutant);
    const seconds = Math.round((performance.now() - from) / 100) / 10;
    tried += 1;
    if (isFound) found += 1;
    const { rule, name, test } = mutant;
    if (values.json) console.log(JSON.stringify({ rule, name, test, isFound, detail, seconds }));
    else console.log(isFound ? `✔ ${rule.padEnd(4)} ${name}` : `✘ ${rule.padEnd(4)} ${name}\n    ${test}: ${detail}`);
  }
});

const summary = `${found} of ${tried} mutants found${tried < chosen.length ? `, ${chosen.length - tried} not tried` : ''}`;
if (values.json) console.error(summary);
else console.log(summary);
process.exitCode = found === tried ? 0 : 1;
