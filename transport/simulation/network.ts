/**
 * The simulated network. Datagrams may be lost, delayed, duplicated or reordered. Streams are ordered and complete
 * until they break.
 *
 * The network itself knows only delays and partitions. Every other fault is a rule beside it: a function from a packet
 * to a verdict. So random noise and a scenario's "hold the install from a to b" are the same thing.
 */
import type { Found } from '../../lib/events.js';
import { type SimulationRandom, between } from './random.js';

/** A packet on its way from one address to one other. */
export interface SimulatedPacket {
  readonly kind: 'multicast' | 'unicast' | 'stream';
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

/** What a rule does with a packet. A rule that returns nothing leaves the packet alone. */
export type PacketFate =
  | { readonly kind: 'drop' }
  /** The packet comes so many milliseconds later. */
  | { readonly kind: 'delay'; readonly millis: number }
  /** The packet comes once more, so many milliseconds after the first time. Datagrams only. */
  | { readonly kind: 'duplicate'; readonly millis: number }
  /** The rule keeps the packet. Whoever made the rule gives it back to the network. */
  | { readonly kind: 'hold' };

export type NetworkRule = (packet: SimulatedPacket) => PacketFate | undefined;

/** A firewall, a forwarded port or a proxy. */
export interface Middlebox {
  /** What it answers to a new connection, whatever the process behind it does; undefined if it lets that pass. */
  answer?(from: string, to: string): Found | undefined;
  /** Takes each packet that is sent into a partition. */
  keep?(packet: SimulatedPacket): void;
}

/** The stream connection between two addresses. */
interface SimulatedConnection {
  readonly ends: readonly [string, string];
  /** Counts the breaks. Messages of an earlier epoch never arrive. */
  epoch: number;
  /** By receiving address: when the last message arrives, so that the next one arrives after it. */
  readonly lastArrival: Map<string, number>;
  /** The messages that wait for a partition to heal. */
  readonly stalled: SimulatedPacket[];
}

/** The delays, rules, partitions and connections of a simulation. */
export class Network {
  readonly rules = new Set<NetworkRule>();
  readonly middleboxes = new Set<Middlebox>();
  /** By `from>to`: how many partitions keep packets of this direction from getting through. */
  readonly cuts = new Map<string, number>();
  readonly connections = new Map<string, SimulatedConnection>();

  constructor(
    readonly random: SimulationRandom,
    readonly delayMin: number,
    readonly delayMax: number,
  ) {}
}

/** An address may end in `#` and a port. A partition holds for all ports. */
export function withoutPort(address: string): string {
  const mark = address.indexOf('#');
  return mark < 0 ? address : address.slice(0, mark);
}

/** Stops packets from one address to another, including those on their way. {@link mend} must be called once for each partition. */
export function cut(network: Network, from: string, to: string): void {
  const key = `${from}>${to}`;
  network.cuts.set(key, (network.cuts.get(key) ?? 0) + 1);
}

export function mend(network: Network, from: string, to: string): void {
  const key = `${from}>${to}`;
  const reasons = (network.cuts.get(key) ?? 0) - 1;
  if (reasons > 0) network.cuts.set(key, reasons);
  else network.cuts.delete(key);
}

export function isCut(network: Network, from: string, to: string): boolean {
  return network.cuts.size > 0 && network.cuts.has(`${withoutPort(from)}>${withoutPort(to)}`);
}

/** A stream needs both directions: without acknowledgements the sender's kernel stops sending. */
export function isStreamCut(network: Network, a: string, b: string): boolean {
  return isCut(network, a, b) || isCut(network, b, a);
}

function delayOf(network: Network): number {
  return between(network.random, network.delayMin, network.delayMax);
}

/** After how many milliseconds each copy of a datagram arrives; none if it is lost or held. */
export function datagramDelays(network: Network, packet: SimulatedPacket): number[] {
  if (isCut(network, packet.from, packet.to)) {
    for (const box of network.middleboxes) box.keep?.(packet);
    return [];
  }
  const delays = [delayOf(network)];
  for (const rule of network.rules) {
    const verdict = rule(packet);
    if (verdict === undefined) continue;
    if (verdict.kind === 'drop' || verdict.kind === 'hold') return [];
    if (verdict.kind === 'delay') delays[0] = (delays[0] ?? 0) + verdict.millis;
    else delays.push((delays[0] ?? 0) + verdict.millis);
  }
  return delays;
}

export function connectionOf(network: Network, a: string, b: string): SimulatedConnection {
  const ends = a < b ? ([a, b] as const) : ([b, a] as const);
  const key = `${ends[0]}|${ends[1]}`;
  return network.connections.getOrInsertComputed(key, () => ({ ends, epoch: 0, lastArrival: new Map(), stalled: [] }));
}

/** What the network does with a stream message. */
export type StreamFate =
  | { readonly kind: 'arrives'; readonly at: number; readonly epoch: number }
  /** The message waits for a partition to heal; `first`: nothing waited before. */
  | { readonly kind: 'stalls'; readonly epoch: number; readonly first: boolean }
  | { readonly kind: 'held' };

/** Takes a message for the stream between two addresses. Rules may delay or hold it. A stream itself loses nothing. */
export function sendOnStream(network: Network, packet: SimulatedPacket, now: number): StreamFate {
  const connection = connectionOf(network, packet.from, packet.to);
  let delay = delayOf(network);
  for (const rule of network.rules) {
    const verdict = rule(packet);
    if (verdict?.kind === 'hold' || verdict?.kind === 'drop') return { kind: 'held' };
    if (verdict?.kind === 'delay') delay += verdict.millis;
  }
  if (connection.stalled.length > 0 || isStreamCut(network, packet.from, packet.to)) {
    for (const box of network.middleboxes) box.keep?.(packet);
    return { kind: 'stalls', epoch: connection.epoch, first: connection.stalled.push(packet) === 1 };
  }
  const at = Math.max(now + delay, (connection.lastArrival.get(packet.to) ?? 0) + 0.001);
  connection.lastArrival.set(packet.to, at);
  return { kind: 'arrives', at, epoch: connection.epoch };
}

/** Breaks the stream between two addresses. What was under way in either direction is lost. */
export function breakStream(network: Network, a: string, b: string): void {
  const connection = connectionOf(network, a, b);
  connection.epoch += 1;
  connection.stalled.length = 0;
  connection.lastArrival.clear();
}
