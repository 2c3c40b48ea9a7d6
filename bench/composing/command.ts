/** The command `composing`: what `ctx.send` and `ctx.after` cost. */
import { perform } from '../command.js';
import { commandLine, jsonHelp, number, readArgs } from '../options.js';
import { median, ratios, summary } from '../statistics.js';
import { formatTable } from '../table.js';
import { type ComposingFigures, type ComposingPlan, measureComposing, processes } from './measure.js';

const help = `Measures a chain of three replicated actors in turns with one actor, and the memory of pending timers.

${commandLine('composing')} [options]

  --rounds 5             measurements of each rate, after one that warms up
  --seconds 2            length of a measurement
  --timers 1000000       pending timers, each with a name
${jsonHelp}
  --help

Each of ${processes} processes has a member of every group. One sends small objects. In the chain, two actors pass each on with ctx.send.
`;

const spec = {
  rounds: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '2' },
  timers: { type: 'string', default: '1000000' },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

function readPlan(args: readonly string[]): { plan: ComposingPlan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const plan: ComposingPlan = {
    rounds: number('rounds', values.rounds, 1, 15, true),
    millis: 1000 * number('seconds', values.seconds, 0.01, 10, false),
    timers: number('timers', values.timers, 1, 2_000_000, true),
  };
  return { plan, json: values.json };
}

const figure = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

function tableOf({ rates, timers }: ComposingFigures): string {
  const ratio = summary(ratios(rates.chain, rates.single));
  const range = `${ratio.least.toFixed(2)} - ${ratio.most.toFixed(2)}`;
  const rows = [
    ['one actor, messages a second', figure.format(median(rates.single)), ''],
    ['a chain of three', figure.format(median(rates.chain)), ''],
    ['their ratio', ratio.median.toFixed(2), range],
    ['bytes of a timer beyond its message', figure.format(timers.bytes), ''],
    ['the same at a joiner', figure.format(timers.bytesAtJoiner), ''],
    ['milliseconds until a new process has them', figure.format(timers.joinMillis), ''],
  ];
  return formatTable(['', 'median', '(range)'], rows, 1);
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'composing',
    help,
    readPlan,
    subject: ({ rounds, timers }) => `${processes} processes on loopback, ${rounds} rounds, ${timers} timers`,
    parts: ({ rounds }) => rounds + 2,
    async measure(plan, to) {
      const figures = await measureComposing(plan, to);
      return { tables: tableOf(figures), figures, isPartial: false };
    },
  });
}
