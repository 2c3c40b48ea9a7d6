/** The command `gateway`: what gateways cost, beside their goals. */
import { perform } from '../command.js';
import { runRows } from '../objects/run.js';
import { commandLine, jsonHelp, list, number, oneOf, readArgs } from '../options.js';
import { defaultModules } from '../peers/command.js';
import type { GatewayPlan } from './measure.js';
import { rows } from './rows.js';
import { load } from './work.js';

type RowName = keyof typeof rows;
const names = Object.keys(rows) as RowName[];

const help = `Measures three gateways: their calls beside node:http, their watchers beside Socket.IO with Redis, and a crash.

${commandLine('gateway')} [options]

  --only calls,kill      rows; by default all
  --watchers 5000        each takes an open file in the clients' process
  --clients 1500         the watchers in 'kill' and 'frozen'
  --seconds 1            length of a measurement
  --rounds 3             measurements of each side
  --warm-up 20           seconds for each row of calls or changes before that
  --shards 6
  --modules FOLDER       folder with Socket.IO's npm packages, by default ${defaultModules}
${jsonHelp}
  --help

The gateways hold the shards in memory. One process has all clients of a side. The sides take short turns.

  calls                  ${load.users} users add to ${load.keys} counters, with idempotency keys
  change                 from a call until the last watcher has its change; thin clients on plain sockets
  change-clients         the same with each side's own client
  event                  the same for an event
  delta                  what a client gets when one line of a view of 100 kB comes, and one goes
  idle                   the processor time of the gateways, with heartbeats for all watchers
  copies                 what three other holders send for a change, counted at their sockets
  memory                 what an idle watcher takes at the servers, if all watch one key
  memory-keys            the same if each watches a key of its own
  kill                   kill -9 of the gateway that coordinates the watched key; each client knows all three
  frozen                 the same with SIGSTOP and default settings; ten of its clients also call

A goal is for the ratio, if its row has one. The exit status is 0 even if a goal is missed or Socket.IO is skipped.
`;

const spec = {
  only: { type: 'string', default: names.join() },
  watchers: { type: 'string', default: '5000' },
  clients: { type: 'string', default: '1500' },
  seconds: { type: 'string', default: '1' },
  rounds: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '20' },
  shards: { type: 'string', default: '6' },
  modules: { type: 'string', default: defaultModules },
  json: { type: 'string' },
  help: { type: 'boolean' },
} as const;

interface Plan extends GatewayPlan {
  readonly rows: readonly RowName[];
}

function readPlan(args: readonly string[]): { plan: Plan; json: string | undefined } | null {
  const values = readArgs(args, spec);
  if (values.help) return null;
  const plan: Plan = {
    rows: list('only', values.only, (item) => oneOf('only', item, names)),
    watchers: number('watchers', values.watchers, 30, 20_000, true),
    clients: number('clients', values.clients, 30, 20_000, true),
    shards: number('shards', values.shards, 1, 1024, true),
    millis: 1000 * number('seconds', values.seconds, 0.01, 10, false),
    rounds: number('rounds', values.rounds, 1, 9, true),
    warmUpMillis: 1000 * number('warm-up', values['warm-up'], 0, 60, false),
    modules: values.modules,
  };
  return { plan, json: values.json };
}

/** Runs the measurement. Resolves with the exit status: 1 if a measurement failed. */
export function run(args: readonly string[]): Promise<number> {
  return perform(args, {
    name: 'gateway',
    help,
    readPlan,
    subject: (plan) => `processes on loopback, ${plan.shards} shards, ${plan.watchers} watchers, ${plan.rounds} rounds`,
    parts: (plan) => plan.rows.length,
    measure: (plan, to) => runRows(rows, plan.rows, plan, to),
  });
}
