/** The command `release`: floods and single calls of this tree, beside those of the last release. */
import { type RowName, rows } from '../calls/rows.js';
import { type Outcome, perform } from '../command.js';
import { MeasurementFailed } from '../crew.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import type { Track } from '../track.js';
import { buildCommit, findCommit, ownPrograms } from './build.js';
import { compareCalls, compareFlood, type FloodName, floods, type Series, type Turns } from './measure.js';
import { compare, tableOf, tolerance } from './report.js';

const floodNames = Object.keys(floods) as FloodName[];
const callNames = Object.keys(rows) as RowName[];
const names = [...floodNames, ...callNames];
const quickNames: typeof names = [
  'flood-100',
  'flood-64k',
  'flood-objects',
  'session',
  'limiter-64',
  'set-oldest',
  'set-youngest',
  'set-alone',
  'latest',
  'fetch',
  'lock-turns',
  'import',
];

const help = `Compares floods and single calls with the last release, which it builds from the history of a clone.

${commandLine('release')} [options]

  --only flood-100,fetch rows; by default all of the command 'calls', and
                         ${floodNames.join(', ')}
  --commit HEAD~3        another commit instead of the last release
  --sets 3               times that both versions get new processes
  --rounds 8             pairs of turns in each set
  --seconds 0.3          length of a turn
  --cold                 no warm-up
  --quick                one set and fewer rows, in about three minutes
${jsonHelp}
  --help

In a flood one of four processes sends in total order, and in 'flood-all' each does.

'speed' is above 1 if this tree is quicker, and 'CPU' if it takes more processor time. Each is the median over the pairs.
A row is marked if the middle half of its speeds is more than ${100 * tolerance} % off. The exit status is 0 even then.
`;

const spec = {
  only: { type: 'string' },
  commit: { type: 'string' },
  sets: { type: 'string' },
  rounds: { type: 'string', default: '8' },
  seconds: { type: 'string', default: '0.3' },
  cold: { type: 'boolean' },
  quick: { type: 'boolean' },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

interface Plan extends Turns {
  readonly rows: readonly string[];
  readonly sets: number;
  readonly commit: string;
}

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const only = values.only ?? (values.quick ? quickNames : names).join();
  const plan: Plan = {
    rows: list('only', only, (item) => oneOf('only', item, names)),
    sets: number('sets', values.sets ?? (values.quick ? '1' : '3'), 1, 20, true),
    rounds: number('rounds', values.rounds, 1, 25, true),
    millis: 1000 * number('seconds', values.seconds, 0.01, 3, false),
    isWarmed: !values.cold,
    commit: findCommit(values.commit),
  };
  return { plan, json: values.json };
}

/** A part that fails leaves the rest standing. */
async function measure(plan: Plan, to: Track): Promise<Outcome> {
  const versions = [ownPrograms, buildCommit(plan.commit)];
  const isChosen = (name: string): boolean => plan.rows.includes(name);
  const series: Series[] = [];
  const failed: string[] = [];
  async function collect(what: string, part: Promise<Series[]>): Promise<void> {
    try {
      series.push(...(await part));
    } catch (error) {
      if (!(error instanceof MeasurementFailed)) throw error;
      failed.push(`error: ${what}: ${error.message}`);
    }
  }
  for (let set = 0; set < plan.sets; set++) {
    for (const name of floodNames.filter(isChosen)) {
      await collect(name, compareFlood(name, versions, plan));
      to.done();
    }
    await collect('calls', compareCalls(callNames.filter(isChosen), versions, plan, to));
    versions.reverse();
  }
  const lines = compare(series, ownPrograms);
  const tables = [tableOf(lines, plan.commit), ...failed].join('\n\n');
  return { tables, figures: { lines, failed }, isPartial: failed.length > 0 };
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'release',
    help,
    readPlan,
    subject: ({ commit, sets, rounds }) => `this tree against ${commit}, ${sets * rounds} pairs of turns for each row`,
    parts: (plan) => plan.sets * plan.rows.length,
    measure,
  });
}
