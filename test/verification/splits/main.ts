/** `npm run verify -- splits`: model-checks the split of a group. Exit status 0 only if each search ends as it should. */
import { readCommandLine } from '../../harness/command-line.js';
import { type Case, cases } from './cases.js';

const usage = `npm run verify -- splits [WORDS] [options]
  WORDS       only the searches with one of these in their title
  --traces    also prints the counterexamples of the worlds that lack a rule
  --help`;

const { values, positionals } = readCommandLine(usage, { traces: { type: 'boolean', default: false } }, true);

function passes({ title, flaw: expected, run }: Case): boolean {
  const { states, flaw, trace } = run();
  console.log(`${title}: ${flaw ?? 'no flaw'}, ${states} states`);
  if (flaw !== expected) console.log(`  ✘ ${title}: expected ${expected ?? 'no flaw'}`);
  if (flaw !== expected || values.traces) for (const step of trace) console.log(`    ${step}`);
  return flaw === expected;
}

const chosen = cases.filter(
  ({ title }) => positionals.length === 0 || positionals.some((word) => title.includes(word)),
);
const passed = chosen.filter(passes);
if (chosen.length === 0) console.error(`no title has ${positionals.join(' or ')}; try ownership, requests or sends`);
else console.log(`${passed.length} of ${chosen.length} searches ended as they should`);
process.exitCode = chosen.length > 0 && passed.length === chosen.length ? 0 : 1;
