/** The command `peers`: delivered messages a second of other systems, next to this library in the same run. */
import { tmpdir } from 'node:os';
import path from 'node:path';
import { lookAtMachine } from '../machine.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs, size, UsageError } from '../options.js';
import { openOutput } from '../output.js';
import { messageBytesMin } from '../payload.js';
import type { Contender, Measurement, Plan, Point } from '../plan.js';
import { senderChoices } from '../plan.js';
import { headOf } from '../report.js';
import { partsOf, runRounds } from '../rounds.js';
import { track } from '../track.js';
import { isJGroups, peers } from './catalogue.js';
import type { PeerName } from './catalogue.js';
import { eventsTable, runEvents } from './events/rounds.js';
import { compiled } from './jgroups/java.js';
import { absencesOf, lacksOf, presentOf, rowsOf, tableOf } from './report.js';

const parts = ['rates', 'events'] as const;

/** The folder with the npm packages of other systems, unless the user names one. */
export const defaultModules = path.join(tmpdir(), 'nact-groups-peers');

const help = `Measures other systems that deliver messages from one process to several, next to this library in total order.

${commandLine('peers')} [options]

  --peers ${peers.join(',')}
                         systems to measure; those that are not installed are skipped
  --parts rates,events   events: latency, view changes, joins and state transfer of four members, beside JGroups
  --modules FOLDER       folder with the npm packages of their clients, by default
                         ${defaultModules}
  --sizes 100,1k         bytes of a message (k: 1024)
  --senders one          any of ${senderChoices.join(', ')}: the first process, another one, or all
  --members 4            processes
  --rounds 5             each figure is the median of this many
  --seconds 2            measured time of one trial
  --warm-up 1            seconds before that
${jsonHelp}
  --quick                one short round
  --help

The receiver's function counts the messages and touches each one. A lost or repeated message is an error, and so is one out
of its sender's order. The benchmark starts the servers, on loopback and without data on disk, and counts their CPU time. For
systems without flow control it limits the messages under way to a window; the best window without a loss counts. corosync
needs Linux and root. Give Java a long --warm-up.
`;

const spec = {
  peers: { type: 'string' },
  parts: { type: 'string' },
  modules: { type: 'string' },
  sizes: { type: 'string' },
  senders: { type: 'string' },
  members: { type: 'string' },
  rounds: { type: 'string' },
  seconds: { type: 'string' },
  'warm-up': { type: 'string' },
  json: { type: 'string' },
  quick: { type: 'boolean' },
  help: { type: 'boolean' },
} as const;

/** Numbers of messages under way to try. */
const windows = [64, 256, 1024, 4096, 16_384];
/** corosync splits larger messages, and other systems keep a window of them in memory. */
const messageBytesMax = 64 * 1024;

/** The parsed command line. */
export interface Request {
  readonly chosen: readonly PeerName[];
  readonly parts: readonly (typeof parts)[number][];
  readonly modules: string;
  readonly points: readonly Point[];
  readonly effort: Plan['effort'];
  readonly json: string | undefined;
}

/** Parses the command line; null asks for help. Throws {@link UsageError}. */
export function readRequest(args: readonly string[]): Request | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const { quick = false } = values;
  const members = number('members', values.members ?? '4', 2, 16, true);
  const sizes = list('sizes', values.sizes ?? '100,1k', (item) =>
    size('sizes', item, messageBytesMin, messageBytesMax),
  );
  const senders = list('senders', values.senders ?? 'one', (item) => oneOf('senders', item, senderChoices));
  return {
    chosen: list('peers', values.peers ?? peers.join(','), (item) => oneOf('peers', item, peers)),
    parts: list('parts', values.parts ?? parts.join(), (item) => oneOf('parts', item, parts)),
    modules: values.modules ?? defaultModules,
    points: senders.flatMap((who) => sizes.map((bytes) => ({ bytes, values: 'bytes', senders: who, members }))),
    effort: {
      rounds: number('rounds', values.rounds ?? (quick ? '1' : '5'), 1, 100, true),
      warmUpMillis: 1000 * number('warm-up', values['warm-up'] ?? (quick ? '0.5' : '1'), 0, 60, false),
      measuredMillis: 1000 * number('seconds', values.seconds ?? (quick ? '1' : '2'), 0.1, 60, false),
      multicasts: null,
      sweepMillis: quick ? 200 : 400,
      sweepPasses: quick ? 1 : 2,
      windows,
    },
    json: values.json,
  };
}

/** Every contender at every point: first the library, then the installed systems. */
function measurementsOf({ modules, points }: Request, present: readonly PeerName[]): Measurement[] {
  const library: Contender = { kind: 'groups', order: 'total', transport: 'udp', through: 'multicast', keyed: false };
  const others = present.map((peer): Contender => ({ kind: 'peer', peer, modules }));
  return points.flatMap((point) => [library, ...others].map((contender) => ({ point, contender })));
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export async function run(args: readonly string[]): Promise<number> {
  const request = readRequest(args);
  if (request === null) {
    console.log(help);
    return 0;
  }
  const { chosen, modules, effort, json } = request;
  const output = openOutput(json);
  const absences = absencesOf(chosen, modules);
  const machine = lookAtMachine();
  output.say([headOf(machine, effort), ...absences].join('\n'));
  const present = presentOf(chosen, modules);
  if (present.length === 0) {
    throw new UsageError(`--peers ${chosen.join(',')}: none of them is installed; run the commands above first`);
  }
  const stacks = present.filter(isJGroups);
  const hasRates = request.parts.includes('rates');
  if (stacks.length > 0) compiled();
  else if (!hasRates) throw new UsageError('--parts events needs JGroups: install it, and name a stack in --peers');
  const plan = { measurements: hasRates ? measurementsOf(request, present) : [], effort, profiles: undefined };
  const rows = rowsOf(await track(partsOf(plan), (to) => runRounds(plan, to)));
  const events = request.parts.includes('events') ? await runEvents(stacks, effort) : [];
  if (hasRates) output.say(`\n${tableOf(rows)}`);
  if (events.length > 0) output.say(`\n${eventsTable(events)}`);
  output.say(`\n${lacksOf(present)}`);
  output.write({ command: commandLine('peers', ...args), machine, effort, absences, rows, events });
  return [...rows, ...events].some(({ failures }) => failures.length > 0) ? 1 : 0;
}
