/** The command line of `durable`. */
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkFile, checkFolder, commandLine, jsonHelp, list, number, oneOf, readArgs, size } from '../options.js';
import { systems, type System } from './systems.js';

const parts = ['writes', 'recovery'] as const;

/** What is measured. */
export interface DurablePlan {
  readonly parts: readonly (typeof parts)[number][];
  readonly systems: readonly System[];
  readonly members: readonly number[];
  readonly sizes: readonly number[];
  readonly outstanding: readonly number[];
  readonly rounds: number;
  readonly warmUpMillis: number;
  readonly measuredMillis: number;
  readonly stateMegabytes: number;
  readonly messages: number;
  readonly directory: string;
  readonly modules: string;
}

const defaultModules = path.join(tmpdir(), 'nact-groups-peers');

/** The help of the command. */
export const help = `Measures writes that are confirmed on disk, beside etcd, Redis and NATS JetStream, and the time of recovery.

${commandLine('durable')} [options]

  --parts LIST           any of ${parts.join(', ')}
  --systems LIST         any of ${systems.join(', ')}
  --members 1,3          processes that keep a copy
  --sizes 100,1k         bytes of a value
  --outstanding 1,10,100,1000  writes that wait for their confirmation at a time
  --rounds 20            turns of each system at each point
  --seconds 0.25         time of a turn
  --warm-up 10           seconds of writes at each system before the first turn; by default twice its turns at a point, at most 10
  --state 1000           megabytes of state to recover
  --messages 1000000     logged messages to recover
  --directory FOLDER     a folder on the disk to measure, by default the current one
  --modules FOLDER       folder with the npm packages of the clients, by default ${defaultModules}
${jsonHelp}
  --help

One process writes random values to 1,000 keys, at the leader or the oldest member. All members use one disk and loopback.
The servers come from the PATH. Redis with replicas needs version 7.2, and NATS needs 2.10; Debian 13 has both.
A system that is missing or too old is left out, and the tables say what it needs.
`;

const spec = {
  parts: { type: 'string', default: parts.join() },
  systems: { type: 'string', default: systems.join() },
  members: { type: 'string', default: '1,3' },
  sizes: { type: 'string', default: '100,1k' },
  outstanding: { type: 'string', default: '1,10,100,1000' },
  rounds: { type: 'string', default: '20' },
  seconds: { type: 'string', default: '0.25' },
  'warm-up': { type: 'string' },
  state: { type: 'string', default: '1000' },
  messages: { type: 'string', default: '1000000' },
  // the temporary folder is often in memory, where a sync costs nothing
  directory: { type: 'string', default: '.' },
  modules: { type: 'string', default: defaultModules },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

/** Parses the command line; null asks for help. Throws a `UsageError`. */
export function readPlan(args: readonly string[]): { plan: DurablePlan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const counts = (option: 'members' | 'outstanding', most: number) =>
    list(option, values[option], (item) => number(option, item, 1, most, true));
  const measuredMillis = 1000 * number('seconds', values.seconds, 0.05, 5, false);
  const rounds = number('rounds', values.rounds, 1, 100, true);
  const plan: DurablePlan = {
    parts: list('parts', values.parts, (item) => oneOf('parts', item, parts)),
    systems: list('systems', values.systems, (item) => oneOf('systems', item, systems)),
    members: counts('members', 5),
    sizes: list('sizes', values.sizes, (item) => size('sizes', item, 1, 8192)),
    outstanding: counts('outstanding', 2000),
    rounds,
    warmUpMillis:
      1000 *
      number('warm-up', values['warm-up'] ?? String(Math.min((2 * rounds * measuredMillis) / 1000, 10)), 0, 60, false),
    measuredMillis,
    stateMegabytes: number('state', values.state, 1, 4000, true),
    messages: number('messages', values.messages, 1, 1_000_000, true),
    directory: path.resolve(values.directory),
    modules: values.modules,
  };
  checkFolder('directory', plan.directory);
  checkFile('directory', path.join(plan.directory, 'any'));
  return { plan, json: values.json };
}
