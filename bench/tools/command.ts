/** The command `tools`: the toolkit beside Redis. */
import { perform } from '../command.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import { defaultModules } from '../peers/command.js';
import { median, ratios, summary } from '../statistics.js';
import { formatTable } from '../table.js';
import { measureTools, type Row, type ToolsPlan } from './measure.js';
import { missingForRedis } from './redis.js';
import { processes, type WorkName, works } from './work.js';

const names = Object.keys(works) as WorkName[];

const help = `Measures maps, topics, locks and jobs in turns with Redis, used through ioredis, Redlock and BullMQ.

${commandLine('tools')} [options]

  --only reads,locks     kinds of work; by default all:
                         ${names.join(', ')}
  --rounds 3             measurements of each kind, after one that warms up
  --seconds 1            length of a measurement
  --modules FOLDER       folder with the npm packages for Redis, by default
                         ${defaultModules}
${jsonHelp}
  --help

Each side has ${processes} processes. The toolkit keeps a copy in each, Redis one copy in its server. Neither writes to a disk.
Each process has ${works.writes.lanes} calls under way, which ioredis pipelines. 'single' means one call at a time, from each process in turn.
No two callers want the same lock. A message counts when all processes have it, a job when its function has run.
`;

const spec = {
  only: { type: 'string', default: names.join() },
  rounds: { type: 'string', default: '3' },
  seconds: { type: 'string', default: '1' },
  modules: { type: 'string', default: defaultModules },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

function readPlan(args: readonly string[]): { plan: ToolsPlan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const plan: ToolsPlan = {
    names: list('only', values.only, (item) => oneOf('only', item, names)),
    rounds: number('rounds', values.rounds, 1, 9, true),
    millis: 1000 * number('seconds', values.seconds, 0.01, 3, false),
    modules: values.modules,
    sides: missingForRedis(values.modules).length === 0 ? ['toolkit', 'redis'] : ['toolkit'],
  };
  return { plan, json: values.json };
}

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

function lineOf({ name, toolkit, redis }: Row): string[] {
  const own = [name, figure.format(median(toolkit))];
  if (redis.length === 0) return own;
  const ratio = summary(ratios(toolkit, redis));
  return [...own, ...[median(redis), ratio.median, ratio.least, ratio.most].map((each) => figure.format(each))];
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'tools',
    help,
    readPlan,
    subject: ({ rounds }) => `operations a second of ${processes} processes on loopback, medians of ${rounds} rounds`,
    parts: (plan) => plan.names.length,
    async measure(plan, to) {
      const rows = await measureTools(plan, to);
      const table = formatTable(['', 'nact-groups', 'Redis', 'ratio', 'least', 'most'], rows.map(lineOf), 1);
      const missing = missingForRedis(plan.modules);
      const note = missing.length === 0 ? '' : `\n\nTo measure Redis too:\n  ${missing.join('\n  ')}`;
      return { tables: table + note, figures: { rows, missing }, isPartial: false };
    },
  });
}
