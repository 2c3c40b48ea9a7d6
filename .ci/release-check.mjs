/** What `npm run release-check` runs: the steps of .ci/release-steps.mjs, on one commit that has no open failure. */
import { availableParallelism } from 'node:os';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { failuresFile, keepFailure, readFailures, readTree } from './failures.mjs';
import { minutesMax, minutesSpare, steps } from './release-steps.mjs';
import { clock, inMinutes, isInterrupted, report, run, runMain } from './runner.mjs';
import { search } from './search.mjs';

const lines = Object.entries(steps).map(([name, { minutes }]) => `  ${name.padEnd(10)} ${minutes} minutes`);
const usage = `npm run release-check -- [options] [STEP...]\n${lines.join('\n')}\n  --help`;
const deadline = inMinutes(minutesMax);
const isOver = () => isInterrupted || performance.now() > deadline;

/** The tree that the check judges. Throws if it cannot be released. */
function releasableTree() {
  const open = readFailures().map(({ id, replay }) => `  ${id}  ${replay}\n`);
  if (open.length > 0)
    throw new Error(`${failuresFile} blocks a release:\n${open.join('')}Mend these, then run npm run hunt -- --replay`);
  const tree = readTree();
  if (tree.changes) throw new Error(`the check judges one commit; commit or remove these changes:\n${tree.changes}`);
  return tree;
}

/**
 * Returns whether each job has passed. A drawn job that its step's end has cut short does not count. The first job is
 * never cut short, so that each step judges something.
 */
async function runJobs({ minutes, isDrawn }, jobs, tree) {
  const until = isDrawn ? inMinutes(minutes) : Infinity;
  const verdicts = [];
  for (const job of jobs) {
    if (performance.now() > until) break;
    if (isOver()) return [...verdicts, false];
    const result = await run(
      { ...job, mustNotSkip: true, ...(job === jobs[0] && { isOpenEnded: false }) },
      { until, deadline },
    );
    report(result);
    if (job.isShown) console.log(result.output);
    else for (const [line] of result.output.matchAll(/^ *not checked: .*/gm)) console.log(line);
    if (result.verdict === 'failed' && job.variants) keepFailure(job, result, tree);
    if (result.verdict !== 'unfinished' || isOver()) verdicts.push(result.verdict === 'passed');
  }
  return verdicts;
}

/** Returns whether each method has passed. One that had no time has not. */
async function runSearch({ minutes, searches }, tree) {
  const until = Math.min(inMinutes(minutes), deadline - 60_000 * minutesSpare);
  const tallies = await search(searches, { until, deadline, cores: availableParallelism(), tree });
  return tallies.map(({ passed, hasFailed }) => passed > 0 && !hasFailed && !isOver());
}

async function check(names) {
  const tree = releasableTree();
  // drawn first, so that a step which cannot run here says so at once
  const jobs = await Promise.all(names.map((name) => steps[name].jobs?.()));
  const verdicts = [];
  const toRepeat = [];
  for (const [i, name] of names.entries()) {
    const step = steps[name];
    console.log(`\n${name}, at ${clock(performance.now())}`);
    const own = await (step.searches ? runSearch(step, tree) : runJobs(step, jobs[i], tree));
    if (!isDeepStrictEqual(readTree(), tree)) throw new Error(`the tree has changed during the step ${name}`);
    verdicts.push(...own);
    if (own.includes(false)) toRepeat.push(name);
  }
  console.log(`\n${clock(performance.now())} at ${tree.commit}`);
  if (isOver()) console.log(isInterrupted ? 'interrupted' : `out of time after ${minutesMax} minutes`);
  if (toRepeat.length > 0) console.log(`to repeat what has not passed: npm run release-check -- ${toRepeat.join(' ')}`);
  const passed = verdicts.filter(Boolean).length;
  console.log(`${passed} passed, ${verdicts.length - passed} failed`);
  return toRepeat.length === 0;
}

await runMain(() => {
  const { values, positionals } = parseArgs({ options: { help: { type: 'boolean' } }, allowPositionals: true });
  if (values.help) {
    console.log(usage);
    return true;
  }
  const unknown = positionals.find((name) => !Object.hasOwn(steps, name));
  if (unknown !== undefined) throw new Error(`${unknown} is no step\n${usage}`);
  return check(Object.keys(steps).filter((name) => positionals.length === 0 || positionals.includes(name)));
});
