/** The command `rates`: delivered multicasts a second, next to raw UDP multicast in the same run. */
import { writeFileSync } from 'node:fs';
import { datagramBytesMax } from './datagrams.js';
import { effortHelp, effortSpec, readEffort } from './effort.js';
import { lookAtMachine } from './machine.js';
import {
  checkFile,
  checkFolder,
  commandLine,
  jsonHelp,
  list,
  number,
  oneOf,
  readArgs,
  size,
  UsageError,
} from './options.js';
import { openOutput } from './output.js';
import { pollMillis } from './pauses.js';
import { messageBytesMin } from './payload.js';
import { measurementsOf, objectBytes, orders, senderChoices, throughChoices, ways, valueChoices } from './plan.js';
import type { Choices, Plan } from './plan.js';
import { plotOf } from './plot.js';
import type { Report } from './report.js';
import { headOf, rowsOf, seriesOf, tableOf } from './report.js';
import { partsOf, runRounds } from './rounds.js';
import { track } from './track.js';

/** What `--help` prints. */
const help = `Measures delivered multicasts a second, next to raw UDP multicast in the same run.

${commandLine('rates')} [options]

  --sizes 100,1k,10k     bytes of a message (k: 1024, m: 1024 k)
  --values bytes         any of ${valueChoices.join(', ')}: small objects are compared with datagrams of ${objectBytes} bytes
  --orders total         any of ${orders.join(', ')}
  --transports udp       any of ${ways.join(', ')}: the last makes the members worker threads of one process
  --senders one          any of ${senderChoices.join(', ')}: the oldest member, another one, or all
  --through multicast    any of ${throughChoices.join(', ')}: the library's function or nact's own
  --members 4            processes; several numbers for several groups
  --rounds 3             each figure is the median of this many
${effortHelp}
  --multicasts N         measure until every process has received N, instead of by time
  --key                  measure with encryption too
  --rekey                measure with a group key too: messages are encrypted twice
  --limit                measure the limit too: messages packed by hand without a protocol, and the same with a copy at each process
${jsonHelp}
  --svg FILE             write a plot: multiples of raw over the size of a message
  --profile FOLDER       write CPU profiles of the processes there (this slows them down)
  --quick                one short round, under 30 seconds
  --help

The user's function counts the messages and touches each one. A lost, repeated or misplaced message at any member is an
error. The raw baseline sends one datagram for each message, and limits the unacknowledged ones to a window; the best window
without a loss counts. It sends a message above ${datagramBytesMax} bytes in several datagrams.

A pause is the time between two checks of the clock by the event loop, which happen every ${pollMillis} ms without pauses. Protocol
bytes are all bytes in datagrams except those of the encoded messages.
`;

/** The parsed command line. */
export type Options =
  | { readonly kind: 'help' }
  | {
      readonly kind: 'run';
      readonly plan: Plan;
      readonly json: string | undefined;
      readonly svg: string | undefined;
    };

const spec = {
  ...effortSpec,
  sizes: { type: 'string' },
  values: { type: 'string' },
  orders: { type: 'string' },
  transports: { type: 'string' },
  senders: { type: 'string' },
  through: { type: 'string' },
  members: { type: 'string' },
  multicasts: { type: 'string' },
  key: { type: 'boolean' },
  rekey: { type: 'boolean' },
  limit: { type: 'boolean' },
  json: { type: 'string' },
  svg: { type: 'string' },
  profile: { type: 'string' },
  help: { type: 'boolean' },
} as const;

/** Several messages of this size fit into the memory that the library keeps for its senders. */
const messageBytesMax = 4 * 1024 * 1024;

/** Parses the command line. Throws {@link UsageError}. */
export function readOptions(args: readonly string[]): Options {
  const values = readArgs(args, spec);
  if (values.help) return { kind: 'help' };
  const plan = {
    measurements: measurementsOf(readChoices(values)),
    effort: { ...readEffort(values, 3), multicasts: readMulticasts(values) },
    profiles: values.profile,
  };
  return { kind: 'run', plan, json: values.json, svg: values.svg };
}

type Given = ReturnType<typeof readArgs<typeof spec>>;

function readChoices(given: Given): Choices {
  const choices = {
    sizes: list('sizes', given.sizes ?? '100,1k,10k', (item) => size('sizes', item, messageBytesMin, messageBytesMax)),
    values: list('values', given.values ?? 'bytes', (item) => oneOf('values', item, valueChoices)),
    orders: list('orders', given.orders ?? 'total', (item) => oneOf('orders', item, orders)),
    senders: list('senders', given.senders ?? 'one', (item) => oneOf('senders', item, senderChoices)),
    transports: list('transports', given.transports ?? 'udp', (item) => oneOf('transports', item, ways)),
    throughs: list('through', given.through ?? 'multicast', (item) => oneOf('through', item, throughChoices)),
    members: list('members', given.members ?? '4', (item) => number('members', item, 2, 64, true)),
    keyed: [false, ...(given.key ? [true] : []), ...(given.rekey ? ['rekey' as const] : [])],
    limit: given.limit ?? false,
  };
  if (choices.throughs.includes('dispatch') && choices.orders.includes('uniform')) {
    throw new UsageError('--through dispatch --orders uniform: a dispatch is never uniform; leave one of them out');
  }
  return choices;
}

function readMulticasts({ multicasts }: Given): number | null {
  return multicasts === undefined ? null : number('multicasts', multicasts, 1, 1e9, true);
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export async function run(args: readonly string[]): Promise<number> {
  const options = readOptions(args);
  if (options.kind === 'help') {
    console.log(help);
    return 0;
  }
  const { plan, json, svg } = options;
  const output = openOutput(json);
  checkFile('svg', svg);
  checkFolder('profile', plan.profiles);
  const machine = lookAtMachine();
  output.say(headOf(machine, plan.effort));
  const results = await track(partsOf(plan), (to) => runRounds(plan, to));
  const rows = rowsOf(results);
  output.say(`\n${tableOf(rows)}`);
  if (svg !== undefined) writeFileSync(svg, plotOf(seriesOf(rows), headOf(machine, plan.effort).split('\n')));
  const report: Report = { command: commandLine('rates', ...args), machine, effort: plan.effort, rows };
  output.write(report);
  return rows.some(({ failures }) => failures.length > 0) ? 1 : 0;
}
