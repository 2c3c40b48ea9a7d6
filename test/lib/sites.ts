/** Nodes at sites that are far apart, on the network of `network.ts`, and a load for them. */
import { statistics } from '../../lib/inspection/inspect.js';
import type { NodeOptions } from '../../lib/node/node.js';
import { between, chance, createRandom } from '../../transport/simulation/random.js';
import * as network from './network.js';
import type { Network } from './network.js';

/** The path between any two sites. A test may change it at any time. */
export interface Path {
  /** Milliseconds one way. Each packet takes up to a tenth more or less. */
  delay: number;
  /** The share of datagrams that are lost. */
  loss: number;
}

/** The detector that users get on a network. */
const detector = { heartbeat: 100, timeout: 1000, timeoutMax: 3000, discovery: 400, discoveryMax: 1500 };
const payload = new Uint8Array(4000);

/** Members of one group, oldest first. The first letter of a name is its site. */
export function apart(names: readonly string[], path: Path, options: Partial<NodeOptions> = {}): Network {
  const net = network.createNetwork({ ...detector, ...options });
  const random = createRandom(path.delay);
  const siteOf = (address: string): string => address.charAt('at-'.length);
  net.network.rules.add(({ kind, from, to }) => {
    if (siteOf(from) === siteOf(to)) return undefined;
    if (kind !== 'stream' && chance(random, path.loss)) return { kind: 'drop' };
    return { kind: 'delay', millis: path.delay * between(random, 0.9, 1.1) };
  });
  for (const name of names) add(net, name);
  network.run(net, 3000);
  return net;
}

/** Starts a node, and waits until it is a member with the state. */
export function add(net: Network, name: string): void {
  network.start(net, name);
  network.join(net, name);
  network.runUntil(net, () => network.isQuiet(net), `${name} is in the group`, 60_000);
}

/** Has each sender multicast so many bytes at once. */
export function pour(net: Network, senders: readonly string[], bytes: number): void {
  for (const name of senders) {
    const member = network.at(net, name);
    const events = Array.from({ length: bytes / payload.length }, () => network.multicastEvent(member, payload));
    network.act(net, member, ...events);
  }
}

/** Waits until everything is stable, and returns how long that took. */
export function drain(net: Network): number {
  const from = net.now;
  network.runUntil(net, () => network.isQuiet(net), 'all is stable', 120_000);
  return net.now - from;
}

/** The sum of one counter over all nodes. */
export function total(net: Network, counter: string): number {
  return [...net.members.values()].reduce((sum, { node }) => sum + (statistics(node)[counter] ?? NaN), 0);
}
