/**
 * The command `latency`: the time from sending to the last member's function, next to raw UDP multicast in the same
 * run.
 */
import { perform } from '../command.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs, size } from '../options.js';
import { contenderNames, contenders } from './contenders.js';
import { latencyParts, loads, measureLatency, warmUpMessages } from './measure.js';
import type { LatencyPlan } from './measure.js';
import { messageBytesMin } from './messages.js';
import { askRows, latencyRows, tablesOf } from './report.js';

const help = `Measures the time of a multicast from its sender to the function of the last other member, and the time to ask
all members, next to raw UDP multicast in the same run.

${commandLine('latency')} [options]

  --sizes 100            bytes of a message (k: 1024)
  --loads low,half       low: messages 5 to 10 ms apart; half: half of the contender's highest rate
  --contenders NAMES     any of ${contenderNames.slice(1).join(', ')}; default all
  --members 4            number of processes, at least 2
  --rounds 5             each ratio is the median of this many; each round starts new processes
  --messages 500         messages in a trial at low load
  --seconds 1            duration of a trial at half load and of a trial that asks
  --warm-up 20000        messages of each contender before the first trial, 10,000 a second
  --no-ask               do not measure asking
${jsonHelp}
  --quick                one short round at low load, under 30 seconds
  --help

The oldest member, which sequences the total order, sends in fifo, causal, total and uniform. Another member sends in
total-other, where a message takes two hops. All contenders read the clock in the same way: just before a message is handed
over, and first thing in the handler. 'own p50' is the time to the sender's own function. Raw is one datagram for each
message from Node's dgram.
`;

const spec = {
  sizes: { type: 'string' },
  loads: { type: 'string' },
  contenders: { type: 'string' },
  members: { type: 'string' },
  rounds: { type: 'string' },
  messages: { type: 'string' },
  seconds: { type: 'string' },
  'warm-up': { type: 'string' },
  'no-ask': { type: 'boolean' },
  json: { type: 'string' },
  quick: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

/** Largest payload of a datagram. */
const messageBytesMax = 65_507;

/** Parses the command line; null asks for help. Throws {@link UsageError}. */
export function readPlan(args: readonly string[]): { plan: LatencyPlan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const { quick = false } = values;
  const names = list('contenders', values.contenders ?? contenderNames.slice(1).join(), (item) =>
    oneOf('contenders', item, contenderNames),
  );
  const millis = 1000 * number('seconds', values.seconds ?? (quick ? '0.4' : '1'), 0.1, 60, false);
  const plan: LatencyPlan = {
    sizes: list('sizes', values.sizes ?? '100', (item) => size('sizes', item, messageBytesMin, messageBytesMax)),
    loads: list('loads', values.loads ?? (quick ? 'low' : loads.join()), (item) => oneOf('loads', item, loads)),
    // always include the baseline
    contenders: contenders.filter(({ name, order }) => order === 'raw' || names.includes(name)),
    members: number('members', values.members ?? '4', 2, 64, true),
    rounds: number('rounds', values.rounds ?? (quick ? '1' : '5'), 1, 100, true),
    messages: number('messages', values.messages ?? (quick ? '100' : '500'), 10, 100_000, true),
    halfMillis: millis,
    askMillis: values['no-ask'] ? 0 : millis,
    warmUp: number('warm-up', values['warm-up'] ?? String(warmUpMessages(quick)), 100, 300_000, true),
  };
  return { plan, json: values.json };
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'latency',
    help,
    readPlan,
    subject: ({ rounds, members }) => `median of ${rounds} rounds; ${members} processes, UDP multicast on loopback`,
    parts: latencyParts,
    async measure(plan, to) {
      const measured = await measureLatency(plan, to);
      const [latencies, asks] = [latencyRows(measured), askRows(measured)];
      const isPartial = [...latencies, ...asks].some(({ failures }) => failures.length > 0);
      return { tables: tablesOf(latencies, asks), figures: { latencies, asks }, isPartial };
    },
  });
}
