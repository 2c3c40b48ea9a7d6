/**
 * `npm run verify -- explore [options]`: looks at every order of events in a small world (see docs/internals/verification.md), and prints how many
 * states there were. What must not be ends it: the way there is printed as a scenario, which is played to see that it shows it.
 * Exit status 0 only if the search came to its end and found nothing.
 *
 * `--mutants [WORDS]` looks for the mutants instead, each in a world that is large enough for it; words choose them by name.
 */
import { writeFileSync } from 'node:fs';
import { readCommandLine, understood } from '../../harness/command-line.js';
import { libraryChecker, libraryCore } from '../simulation/library.js';
import { type Start, begin } from './begin.js';
import { createJudge } from './judge.js';
import { type Task, planOptions, readTask } from './plan.js';
import { showsIt, writeScenario } from './scenario.js';
import { type Counterexample, type Found, explore } from './search.js';

const usage = `npm run verify -- explore [options]
  --nodes N            processes in the domain, up to 5, default 3
  --members N          of them in the group, default 2
  --joins N            others that join it, default 1
  --kind KIND          of the group: replicated (default) or plain
  --multicasts LIST    of total, fifo, causal, each with -uniform or without; none; default total
  --crashes N          processes that crash, up to 4, default 0
  --astray N           datagrams that come later, out of turn or never, up to 4, default 0
  --mistakes N         living ones that are suspected, up to 4, default 0
  --verified-deaths    the dead do not count against the quorum
  --voters             all nodes are stated voters
  --quick-votes        requests, ballots, votes and suspicions are taken in before anything else
  --states N           gives up after so many states
  --seconds N          gives up after so long
  --out FILE           writes the way to what must not be as a scenario; with --mutants into a folder
  --mutants [WORDS]    looks for the mutants whose names contain a word, each in a world of its own
  --json               one JSON object; with --mutants one for each
  --deployment         whole deployments from their cold boot instead; it has a --help of its own
  --lease              a timed model of the lease rule instead; it has a --help of its own
  --help`;

type Numbers = Omit<Found, 'counterexample'>;

function spell({ states, transitions, depth, frontier, seconds, ends }: Numbers, { model: { locals } }: Start): string {
  const megabytes = Math.round(process.memoryUsage().rss / 2 ** 20);
  return [
    `${states} states, ${transitions} transitions, depth ${depth}, frontier ${frontier}, ${ends} ends, ${seconds.toFixed(1)} s`,
    `(${locals.states.length} states of single processes, ${locals.moves.size} steps of the core, ${megabytes} MiB)`,
  ].join(' ');
}

function run({ plan, bounds }: Task, json: boolean, out: string | undefined): boolean {
  const start = begin(libraryCore, plan);
  const judge = createJudge(start.model, libraryChecker);
  const found = explore(start.model, judge, start.first, bounds, (numbers) => {
    if (!json) console.error(spell(numbers, start));
  });
  const { counterexample, ...numbers } = found;
  const scenario = counterexample && writeScenario(start, plan, counterexample);
  const isShown = scenario !== null && showsIt(scenario, libraryCore, libraryChecker);
  if (scenario !== null && out !== undefined) writeFileSync(out, scenario);
  if (json)
    console.log(JSON.stringify({ ...numbers, violation: counterexample?.violation ?? null, scenario, isShown }));
  else {
    console.log(spell(numbers, start));
    if (counterexample && scenario !== null) tell(counterexample, scenario, isShown);
  }
  return counterexample === null && found.frontier === 0;
}

function tell({ violation }: Counterexample, scenario: string, isShown: boolean): void {
  console.log(`\n${violation.property}: ${violation.detail}\n\n${scenario}`);
  console.log(isShown ? 'Played as a scenario, it shows the same.' : 'Played as a scenario, it does not show it.');
}

const options = {
  ...planOptions,
  mutants: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  out: { type: 'string' },
} as const;
async function main(): Promise<boolean> {
  const { values, positionals } = readCommandLine(usage, options, true);
  // only this needs the compiler
  if (values.mutants) return (await import('./mutants.js')).tryMutants(positionals, values.out, values.json);
  const task = understood(usage, () => readTask(values));
  return run(task, values.json, values.out);
}

if (process.argv.includes('--deployment')) await import('./deployment/main.js');
else if (process.argv.includes('--lease')) await import('./lease/main.js');
else process.exitCode = (await main()) ? 0 : 1;
