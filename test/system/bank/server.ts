/** A server of the bank: a durable voter with a gateway, of either release. It takes commands from its standard input. */
import { createServer } from 'node:http';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { start } from 'nact';
import { z } from 'zod';
import type * as Gateway from '../../../actors/web/gateway/index.js';
import type * as Core from '../../../actors/index.js';
import type * as Objects from '../../../actors/objects/index.js';
import { commits } from '../processes/release.js';
import { spawnBank } from './methods.js';
import type { Order } from './orders.js';
import type { Question, Service } from './services.js';

/** The argument, as JSON. */
export interface ServerSetup {
  /** The folder of the release's programs. */
  readonly release: string;
  readonly options: Core.GroupsOptions & { readonly name: string };
  readonly listen: string;
  readonly seeds: string[];
  readonly gatewayPort: number;
  readonly servicesUrl: string;
}

const { release, options, listen, seeds, gatewayPort, servicesUrl } = JSON.parse(process.argv[2] ?? '') as ServerSetup;
const load = (file: string): Promise<unknown> => import(pathToFileURL(path.join(release, 'actors', file)).href);
const core = (await load('index.js')) as typeof Core;
const library = (await load('objects/index.js')) as typeof Objects;
const { expose, gateway } = (await load('web/gateway/index.js')) as typeof Gateway;
/** Shorter than the default, since held methods use all of it. */
const grace = 1500;
/** These releases retry strictly only if they are asked to. */
const asksForStrictRetries = [commits['0.5.0'], commits['0.6.0']].some((commit) => release.includes(commit));

async function ask(service: Service, order: Order, idempotencyKey = ''): Promise<void> {
  const question: Question = { machine: options.name, service, order, idempotencyKey };
  const { ok } = await fetch(servicesUrl, { method: 'POST', body: JSON.stringify(question) });
  if (!ok) throw Object.assign(new Error(`${service} has declined ${order.id}`), { name: 'Declined' });
}

const transport = core.tcp({ listen, seeds });
const system = start(core.groups({ ...options, transport }));
const { accounts, tellers, tills } = spawnBank({ library, system, ask, asksForStrictRetries });
const rule = { input: [z.custom<Order>()], errors: ['TooLittle', 'Declined'] } as const;
const api = gateway(system, {
  authenticate: ({ headers: { customer } }) => (typeof customer === 'string' ? { id: customer } : undefined),
  expose: {
    tellers: expose(tellers, {
      allow: () => true,
      methods: {
        transfer: rule,
        viaBranch: rule,
        byPost: rule,
        overnight: rule,
        checked: rule,
        checkedViaBranch: rule,
        basket: rule,
        voucherOrCard: rule,
        refunding: rule,
      },
    }),
    tills: expose(tills, { allow: () => true, methods: { checkout: rule, checkoutLater: rule } }),
  },
});
createServer(api).listen(gatewayPort, '127.0.0.1');
process.once('SIGTERM', () => void core.leaveDomain(system, { grace }).then(() => process.exit(0)));

/** What clients can call. */
export type Api = typeof api;

/** Reads, and calls no method: a call could wake an object that should have gone on by itself. */
async function statesOf<State>(objects: Objects.Objects<State, object>): Promise<State[]> {
  const states: Promise<State>[] = [];
  for await (const key of objects.keys()) states.push(core.read(objects.of(key), (state) => state));
  return Promise.all(states);
}

const commands = {
  async settle() {
    while (!core.readiness(system).isSafe) await sleep(50);
  },
  books: async () => ({
    accounts: await statesOf(accounts),
    served: [...(await statesOf(tellers)), ...(await statesOf(tills))].flat(),
  }),
};

/** A line of input. The server answers with an event of that name. */
export type Command = keyof typeof commands;

for await (const command of createInterface({ input: process.stdin }))
  console.log(JSON.stringify({ event: command, result: await commands[command as Command]() }));
process.exit(1);
