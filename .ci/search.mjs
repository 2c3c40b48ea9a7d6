/** Shares a budget of time among methods. The method with the least time so far, divided by its weight, has the next turn. */
import { keepFailure } from './failures.mjs';
import { weightOf } from './findings.mjs';
import { freshSeed, methods } from './methods.mjs';
import { clock, isInterrupted, jobOf, report, run } from './runner.mjs';

/** A simulator's turn takes so long, or a twentieth of a small budget. Each turn starts a process. */
const turnMillisMax = 30_000;

/** The items in a random order. */
export function shuffled(items) {
  const lots = items.map((item) => ({ item, lot: Math.random() }));
  return lots.sort((one, other) => one.lot - other.lot).map(({ item }) => item);
}

const weighted = ({ name, millis }) => millis / weightOf(name);

/**
 * Begins seeds and runs `until` a time, on so many `cores`, and lets those finish that have begun. Keeps each failure at
 * once. A method that has failed gets no further turn. Returns for each method whether it `hasFailed`, and how many of
 * its seeds or runs have `passed`.
 */
export async function search(names, { until, deadline, cores, tree }) {
  const turnMillis = Math.min(turnMillisMax, (until - performance.now()) / 20);
  const tallies = names.map((name) => ({ name, millis: 0, passed: 0, hasFailed: false, variants: [] }));
  const running = new Set();
  const isOver = () => isInterrupted || performance.now() > until;

  async function takeTurn(tally) {
    const { name, variants } = tally;
    const { playsSeeds } = methods[name];
    const job = jobOf(name, `${variants.pop()} ${playsSeeds ? `--seed ${freshSeed()} --seeds 1000 --stop` : ''}`);
    const turnEnd = playsSeeds ? Math.min(until, performance.now() + turnMillis) : until;
    // counted in advance, so that the next free core sees this turn
    tally.millis += turnMillis;
    const result = await run(job, { until: turnEnd, deadline });
    tally.millis += result.millis - turnMillis;
    tally.passed += playsSeeds ? result.seedsPassed : Number(result.verdict === 'passed');
    report(playsSeeds ? { ...result, title: `${name}: ${result.seedsPassed} passed` } : result);
    if (result.verdict !== 'failed') return;
    tally.hasFailed = true;
    keepFailure(job, result, tree);
  }

  while (!isOver()) {
    const [next] = tallies.filter(({ hasFailed }) => !hasFailed).sort((one, other) => weighted(one) - weighted(other));
    if (next === undefined) break;
    const { isAlone, variants } = methods[next.name];
    if (next.variants.length === 0) next.variants = shuffled(await variants());
    if (isAlone) await Promise.all(running);
    if (isOver()) break;
    const turn = takeTurn(next).finally(() => running.delete(turn));
    running.add(turn);
    if (isAlone || running.size >= cores) await Promise.race(running);
  }
  await Promise.all(running);
  console.log('\nmethod        weight  time      seeds or runs');
  for (const { name, millis, passed, hasFailed } of tallies) {
    const count = `${passed} passed${hasFailed ? ', 1 failed' : ''}`;
    console.log(`${name.padEnd(14)}${String(weightOf(name)).padEnd(8)}${clock(millis)}  ${count}`);
  }
  return tallies;
}
