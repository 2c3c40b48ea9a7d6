/** Nodes with a durable shop on real files, through the public API. */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { start, type Ref } from 'nact';
import {
  flush,
  groups,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  read,
  ready,
  spawnReplicated,
  type GroupRef,
} from '../../../../actors/index.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { patience, within } from '../../../harness/waiting.js';
import { apply, initialState, onView, type Sale, type Shop } from './shop.js';

/** A running node. */
export interface ShopNode {
  readonly system: Ref<unknown>;
  readonly ref: GroupRef<Sale, Shop>;
  readonly log: readonly string[];
  /** The state, once the member has it. */
  state(): Promise<Shop>;
}

let systems = 0;

/** Starts a node. By default it is alone in its network. */
export function startShop(
  directory: string,
  name: string,
  {
    hub = memoryHub(),
    snapshotEvery = 1e6,
    domain = 'shop',
    timeout = 20_000,
    voters = undefined as number | undefined,
  } = {},
): ShopNode {
  const { logger, lines } = rememberingLogger();
  const plugin = groups({
    domain,
    name,
    directory,
    voters,
    logger,
    transport: memory(hub),
    detector: { timeout },
    onFailure: () => undefined,
  });
  const system = start({ name: `shop-${(systems += 1)}` }, plugin);
  const ref = spawnReplicated(system, apply, 'stock', { initialState, onView, durable: true, snapshotEvery });
  const state = async (): Promise<Shop> => {
    const [, shop] = await within(
      patience,
      `the state of ${name}`,
      Promise.all([ready(system), read(ref, (now) => now)]),
    );
    return shop;
  };
  return { system, ref, log: lines, state };
}

/** Sends the next sales, and waits until they are on all disks. Returns the number of the last one. */
export async function sell(node: ShopNode, count: number, note = 'tea'): Promise<number> {
  await flush(node.ref);
  const { sales } = await node.state();
  await Promise.all(Array.from({ length: count }, (_, i) => multicast(node.ref, { n: sales + i + 1, note }).durable));
  return sales + count;
}

/** The state that a lone node finds in the directory. */
export async function stateIn(directory: string, name = 'a', domain = 'shop'): Promise<Shop> {
  const node = startShop(directory, name, { domain });
  return node.state().finally(() => leaveDomain(node.system));
}

/** Runs nodes that join one after the other, and leaves their files in `to` as a kill of all would. Returns their state. */
export async function writeShops(to: string, names: readonly string[]): Promise<Shop> {
  const hub = memoryHub();
  const nodes: ShopNode[] = [];
  let state = initialState;
  for (const name of names) {
    const node = startShop(`${to}-running`, name, { hub, snapshotEvery: 40 });
    nodes.push(node);
    for (const count of nodes.length === 1 ? [30, 12, 1, 1, 3] : [1, 4]) await sell(node, count, `tea for ${name} ☕`);
    state = await node.state();
  }
  cpSync(`${to}-running`, to, { recursive: true });
  for (const { system } of nodes) await leaveDomain(system);
  return state;
}

/** The path of the log in a node's folder. */
export function logIn(directory: string, name = 'a'): string {
  return join(directory, name, readdirSync(join(directory, name)).find((file) => file.endsWith('.log')) ?? 'no log');
}

/** A state without what a restart adds to it. */
export function salesOf({ sales, chain, notes }: Shop): object {
  return { sales, chain, notes: [...notes] };
}
