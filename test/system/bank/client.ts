/**
 * A process with a client of either release. It tells each order before it makes the call, and then the answer.
 * Each line of input lists the kinds to order from then on. When the input ends, it awaits its answers and exits.
 */
import { randomInt } from 'node:crypto';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as Client from '../../../actors/web/client/index.js';
import type { Kind, Order } from './orders.js';
import type { Api } from './server.js';

/** The argument, as JSON. */
export interface ClientSetup {
  /** The folder of the release's programs. */
  readonly release: string;
  readonly name: string;
  readonly urls: string[];
  readonly kinds: readonly Kind[];
  /** How many orders it has open at most. */
  readonly lanes: number;
}

const setup = JSON.parse(process.argv[2] ?? '') as ClientSetup;
const entry = pathToFileURL(path.join(setup.release, 'actors/web/client/index.js')).href;
const { connect } = (await import(entry)) as typeof Client;
const client = connect<Api>(setup.urls, { headers: { customer: setup.name }, timeout: 240_000 });
const tell = (event: string, fields: object) =>
  new Promise((resolve) => process.stdout.write(`${JSON.stringify({ event, ...fields })}\n`, resolve));
let { kinds } = setup;
let orders = 0;
let isOpen = true;

function nextOrder(): Order {
  orders += 1;
  return {
    id: `${setup.name}-${orders}`,
    kind: kinds[orders % kinds.length] as Kind,
    shop: `shop-${randomInt(16)}`,
    amount: randomInt(10) === 0 ? 150 : randomInt(51, 90),
    isUnlucky: randomInt(3) > 0,
  };
}

/** Half of the orders go to an object that no later call wakes. A third have an idempotency key of their own. */
function place(order: Order, lane: number): Promise<string> {
  const { kind, id } = order;
  const key = randomInt(2) === 0 ? id : `${setup.name}-lane-${lane}`;
  const options = randomInt(3) === 0 ? { idempotencyKey: id } : {};
  if (kind === 'checkout' || kind === 'checkoutLater') return client.tills.of(key, options)[kind](order);
  return client.tellers.of(key, options)[kind](order);
}

async function keepOrdering(lane: number): Promise<void> {
  while (isOpen) {
    await sleep(randomInt(600));
    if (kinds.length === 0) continue;
    const order = nextOrder();
    await tell('ordered', { order });
    const told = await place(order, lane).catch(({ code, name, message }: Client.GatewayError) =>
      code === 'refused' ? name : `${code}: ${message}`,
    );
    await tell('told', { id: order.id, told });
  }
}

const lanes = Array.from({ length: setup.lanes }, (_, lane) => keepOrdering(lane));
for await (const line of createInterface({ input: process.stdin })) kinds = JSON.parse(line) as Kind[];
kinds = [];
isOpen = false;
await Promise.all(lanes);
await tell('finished', {});
process.exit(0);
