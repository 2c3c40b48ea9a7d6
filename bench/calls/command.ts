/** The command `calls`: one call at a time, beside Redis. */
import { fileURLToPath } from 'node:url';
import { perform } from '../command.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import { findClient } from '../peers/catalogue.js';
import { defaultModules } from '../peers/command.js';
import { median, ratios, summary, type Summary } from '../statistics.js';
import { formatTable } from '../table.js';
import { missingForRedis } from '../tools/redis.js';
import { type CallsPlan, type Figures, measureCalls } from './measure.js';
import { type Contender, isRate, type RowName, rows } from './rows.js';

const names = Object.keys(rows) as RowName[];

const help = `Measures one call at a time: requests to an Express app, writes, reads, locks and the import, in turns with Redis.

${commandLine('calls')} [options]

  --only session,latest  rows; by default all:
                         ${names.join(', ')}
  --rounds 5             measurements of each contender
  --seconds 0.3          length of a measurement
  --warm-up 5000         calls of each contender before that, for at most 5 seconds
  --modules FOLDER       folder with the npm packages for Redis, by default
                         ${defaultModules}
${jsonHelp}
  --help

Each side has 3 processes, and values have 100 bytes. Redis has one server; for WAIT 2 it has two replicas too.
A request reads a session, and 'limiter' also counts it: on 1, 16 or 64 connections, at the processes in turn.
'latest-after-set' times a read just after another process's write; its CPU time and datagrams include that write.
'lock-again' takes and releases a lock in one process, 'lock-turns' in the processes in turn.
'bare datagrams' make the hops of a write without any protocol. 'import' begins when nact and RxJS are loaded.

A ratio divides the first line of a row by another one, round by round: median times, or rates with many connections.
The exit status is 0 even if a goal is missed.
`;

const spec = {
  only: { type: 'string', default: names.join() },
  rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '0.3' },
  'warm-up': { type: 'string', default: '5000' },
  modules: { type: 'string', default: defaultModules },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

/** The packages of the side of Redis, with their major versions. */
const redisPackages = { ioredis: 6, redlock: 4, redis: 6, 'connect-redis': 11, 'rate-limit-redis': 6 };
/** These must be installed beside the library, whose stores import them. */
const appPackages = ['express', 'express-session', 'express-rate-limit'];

/** `missing` has the commands that install what the left out contenders need. */
type Plan = CallsPlan & { readonly missing: readonly string[] };

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const forRedis = missingForRedis(values.modules, redisPackages);
  const absent = appPackages.filter((name) => !findClient(fileURLToPath(new URL('.', import.meta.url)), name));
  const needs = ({ crew, work }: Contender): string[] => [
    ...(crew === 'redis' || crew === 'replicated' ? forRedis : []),
    ...('route' in work && absent.length > 0 ? [`npm install ${absent.join(' ')}`] : []),
  ];
  const chosen = list('only', values.only, (item) => oneOf('only', item, names));
  const plan: Plan = {
    rows: chosen.map((name) => ({ name, contenders: rows[name].filter((each) => needs(each).length === 0) })),
    rounds: number('rounds', values.rounds, 1, 25, true),
    millis: 1000 * number('seconds', values.seconds, 0.01, 3, false),
    warmUp: number('warm-up', values['warm-up'], 0, 100_000, true),
    modules: values.modules,
    missing: [...new Set(chosen.flatMap((name) => rows[name].flatMap(needs)))],
  };
  return { plan, json: values.json };
}

/** One line of the report. The first of a row has no ratio, and only a line with a goal has a verdict. */
export interface Line extends Contender, Figures {
  readonly row: RowName;
  readonly ratio: Summary | undefined;
  readonly verdict: 'reached' | 'missed' | undefined;
}

/** Compares the first contender of a row with each of the others. */
export function judge(row: RowName, contenders: readonly Contender[], all: readonly Figures[]): Line[] {
  return contenders.map((contender, i) => {
    const { work, goal } = contender;
    const [own, figures] = [all[0], all[i]] as [Figures, Figures];
    const by = isRate(work) ? 'rates' : 'medians';
    const ratio = i === 0 ? undefined : summary(ratios(own[by], figures[by]));
    if (!ratio || goal === undefined) return { row, ...contender, ...figures, ratio, verdict: undefined };
    const isReached = isRate(work) ? ratio.median >= goal : ratio.median <= goal;
    return { row, ...contender, ...figures, ratio, verdict: isReached ? 'reached' : 'missed' };
  });
}

const head = ['', '', 'median µs', 'p99 µs', 'a second', 'CPU µs', 'datagrams', 'ratio', '(range)', 'goal', ''];
const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

function cellsOf(line: Line): string[] {
  const { work, ratio, goal } = line;
  const rate = isRate(work) ? median(line.rates) : NaN;
  return [
    ratio ? '' : line.row,
    line.label,
    ...[line.median, line.p99, rate, line.cpu].map((each) => (Number.isNaN(each) ? '' : figure.format(each))),
    Number.isNaN(line.datagrams) ? '' : line.datagrams.toFixed(1),
    ...(ratio ? [ratio.median.toFixed(2), `${ratio.least.toFixed(2)} - ${ratio.most.toFixed(2)}`] : []),
    ...(goal === undefined ? [] : [`${isRate(work) ? '>=' : '<='} ${goal.toFixed(2)}`, line.verdict ?? '']),
  ];
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'calls',
    help,
    readPlan,
    subject: ({ rounds }) =>
      `one call at a time, 3 processes on loopback, ${rounds} rounds; CPU time and datagrams are per call`,
    parts: (plan) => plan.rows.length,
    async measure(plan, to) {
      const figures = await measureCalls(plan, to);
      const lines = plan.rows.flatMap(({ name, contenders }, i) => judge(name, contenders, figures[i] ?? []));
      const { missing } = plan;
      const note = missing.length === 0 ? '' : `\n\nTo measure what is left out:\n  ${missing.join('\n  ')}`;
      return { tables: formatTable(head, lines.map(cellsOf), 2) + note, figures: { lines, missing }, isPartial: false };
    },
  });
}
