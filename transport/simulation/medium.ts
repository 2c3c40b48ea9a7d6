/**
 * Delivers packets between simulated processes in virtual time, keeps their connections, and answers their probes.
 *
 * {@link Network} decides whether and when a packet arrives; this file schedules that. Here a process is only an
 * address that takes events, and that may be down, paused or lost with its machine. The simulator's processes are bare
 * cores, those of the test kit are whole nodes.
 */
import type { Found, NodeEvent } from '../../lib/events.js';
import { type EventQueue, schedule } from './event-queue.js';
import {
  type Network,
  type SimulatedPacket,
  breakStream,
  connectionOf,
  datagramDelays,
  isCut,
  isStreamCut,
  sendOnStream,
  withoutPort,
} from './network.js';
import { type SimulationRandom, between } from './random.js';

/** A process as the network sees it. */
export interface Station {
  readonly address: string;
  /** Whatever runs there; null while it is down. */
  readonly node: unknown;
  /** Counts starts and ends, so that nothing meant for an earlier incarnation reaches a later one. */
  readonly incarnation: number;
  /** It reads nothing, and its socket holds what comes. */
  readonly paused: boolean;
  /** What has come and was not read. */
  readonly inbox: readonly NodeEvent[];
  /** The addresses to which it has liveness connections. */
  readonly livenessConnections: readonly string[];
  /** It died with its machine, which answers nothing any more. */
  readonly machineGone: boolean;
}

/** Processes, what connects them, and their time. */
export interface Medium<S extends Station> {
  readonly network: Network;
  readonly agenda: EventQueue;
  readonly random: SimulationRandom;
  /** In milliseconds. */
  readonly now: number;
  readonly processes: readonly S[];
  readonly options: {
    readonly delayMin: number;
    readonly delayMax: number;
    /** A multicast comes back to its sender. */
    readonly loopback: boolean;
    /** A stream or a probe that gets nowhere for so long is given up. */
    readonly streamPatience: number;
    /** Bytes that the socket of a paused process holds. */
    readonly socketBytes: number;
  };
  readonly counters: { packets: number };
  /** Called with each packet that a process sends, once for each multicast, before the process does anything else. */
  readonly onSend: Set<(process: S, bytes: Uint8Array) => void>;
  /** Hands an event to a process. */
  post(process: S, event: NodeEvent): void;
}

function after<S extends Station>(medium: Medium<S>, millis: number, run: () => void): void {
  schedule(medium.agenda, medium.now + millis, run);
}

function processAt<S extends Station>({ processes }: Medium<S>, address: string): S | undefined {
  return processes.find((process) => process.address === address);
}

// Datagrams -------------------------------------------------------------------------------------------------------

/** Sends one datagram to every process, or to the subscribers of a channel. */
export function sendMulticast<S extends Station>(
  medium: Medium<S>,
  process: S,
  bytes: Uint8Array,
  receivers: readonly S[] = medium.processes,
): void {
  medium.counters.packets += 1;
  for (const peer of receivers) {
    if (peer === process && !medium.options.loopback) continue;
    sendDatagram(medium, { kind: 'multicast', from: process.address, to: peer.address, bytes }, peer);
  }
  for (const listener of medium.onSend) listener(process, bytes);
}

/** Sends one datagram to an address. */
export function sendUnicast<S extends Station>(medium: Medium<S>, process: S, to: string, bytes: Uint8Array): void {
  medium.counters.packets += 1;
  const peer = processAt(medium, to);
  if (peer !== undefined) sendDatagram(medium, { kind: 'unicast', from: process.address, to, bytes }, peer);
  for (const listener of medium.onSend) listener(process, bytes);
}

/** Sends one datagram to one process. Each receiver gets bytes of its own. */
export function sendDatagram<S extends Station>(medium: Medium<S>, packet: SimulatedPacket, peer: S): void {
  for (const delay of datagramDelays(medium.network, packet)) arriveLater(medium, packet, peer, delay);
}

/** Has a datagram arrive after this delay, unless a partition or a full socket keeps it out. */
export function arriveLater<S extends Station>(
  medium: Medium<S>,
  packet: SimulatedPacket,
  peer: S,
  delay: number,
): void {
  after(medium, delay, () => {
    if (isCut(medium.network, packet.from, packet.to) || peer.address !== packet.to) return;
    if (peer.paused && queuedBytes(peer) > medium.options.socketBytes) return;
    medium.post(peer, { kind: 'datagram', bytes: packet.bytes.slice(), from: packet.from });
  });
}

function queuedBytes({ inbox }: Station): number {
  return inbox.reduce((bytes, event) => bytes + (event.kind === 'datagram' ? event.bytes.length : 0), 0);
}

// Streams ---------------------------------------------------------------------------------------------------------

/** Sends one message on the stream to an address. */
export function sendStream<S extends Station>(medium: Medium<S>, process: S, to: string, bytes: Uint8Array): void {
  medium.counters.packets += 1;
  sendStreamPacket(medium, { kind: 'stream', from: process.address, to, bytes });
  for (const listener of medium.onSend) listener(process, bytes);
}

function sendStreamPacket<S extends Station>(medium: Medium<S>, packet: SimulatedPacket): void {
  const { from, to } = packet;
  const fate = sendOnStream(medium.network, packet, medium.now);
  if (fate.kind === 'arrives') arriveOnStream(medium, packet, fate.at);
  else if (fate.kind === 'stalls' && fate.first) {
    // a stream that has stalled for too long breaks at both ends
    after(medium, medium.options.streamPatience, () => {
      const { epoch, stalled } = connectionOf(medium.network, from, to);
      if (epoch === fate.epoch && stalled.length > 0 && isStreamCut(medium.network, from, to))
        severStream(medium, from, to);
    });
  }
}

/** Has a stream message arrive at this time, unless its stream breaks before. */
export function arriveOnStream<S extends Station>(medium: Medium<S>, packet: SimulatedPacket, at: number): void {
  const { epoch } = connectionOf(medium.network, packet.from, packet.to);
  schedule(medium.agenda, at, () => {
    if (connectionOf(medium.network, packet.from, packet.to).epoch !== epoch) return;
    const peer = processAt(medium, packet.to);
    if (peer === undefined || peer.node === null) {
      breakStream(medium.network, packet.from, packet.to);
      notifyStreamDown(medium, packet.from, packet.to, false);
      return;
    }
    medium.post(peer, { kind: 'stream', bytes: packet.bytes.slice(), from: packet.from });
  });
}

/** Breaks the stream between two addresses; both ends hear of it. */
export function severStream<S extends Station>(medium: Medium<S>, a: string, b: string): void {
  breakStream(medium.network, a, b);
  notifyStreamDown(medium, a, b, true);
  notifyStreamDown(medium, b, a, true);
}

/** Has streams go on where they stalled. Call it when partitions have ended. */
export function resumeStreams<S extends Station>(medium: Medium<S>): void {
  const open = [...medium.network.connections.values()].filter(({ ends }) => !isStreamCut(medium.network, ...ends));
  for (const packet of open.flatMap(({ stalled }) => stalled.splice(0))) sendStreamPacket(medium, packet);
}

/** Breaks all streams of a process, liveness connections included; the other ends hear of it unless the death was silent. */
export function dropStreams<S extends Station>(
  medium: Medium<S>,
  { address, livenessConnections }: S,
  silent = false,
): void {
  for (const peer of medium.processes) {
    if (peer.address === address) continue;
    const { lastArrival, stalled } = connectionOf(medium.network, address, peer.address);
    const isWatched =
      peer.node !== null && (livenessConnections.includes(peer.address) || peer.livenessConnections.includes(address));
    if (!isWatched && lastArrival.size === 0 && stalled.length === 0) continue;
    breakStream(medium.network, address, peer.address);
    if (!silent && !isStreamCut(medium.network, address, peer.address))
      notifyStreamDown(medium, peer.address, address, true);
  }
}

function notifyStreamDown<S extends Station>(medium: Medium<S>, address: string, to: string, wasUp: boolean): void {
  const process = processAt(medium, address);
  if (process === undefined) return;
  const { incarnation } = process;
  after(medium, between(medium.random, medium.options.delayMin, 2 * medium.options.delayMax), () => {
    if (process.incarnation === incarnation) medium.post(process, { kind: 'stream-down', to, wasUp });
  });
}

/** The local probe: tells a process whether a paused process that it can reach has unread packets, or the one `at` an address. */
export function look<S extends Station>(medium: Medium<S>, process: S, at?: string): Found {
  const isBehind = (other: S): boolean =>
    other !== process &&
    (at === undefined || other.address === at) &&
    other.node !== null &&
    other.paused &&
    other.inbox.length > 0 &&
    !isStreamCut(medium.network, process.address, other.address);
  return medium.processes.some(isBehind) ? 'somebody' : 'nobody';
}

/** Tries to connect to an address, and tells the process what it found. A machine answers for its processes, whether they run or not. */
export function probe<S extends Station>(medium: Medium<S>, process: S, to: string): void {
  const { incarnation } = process;
  const { delayMin, delayMax, streamPatience } = medium.options;
  const answer = (millis: number, found: Found): void =>
    after(medium, millis, () => {
      if (process.incarnation === incarnation) medium.post(process, { kind: 'probed', to, found });
    });
  after(medium, between(medium.random, delayMin, delayMax), () => {
    const found = answerTo(medium, process.address, to);
    answer(found === 'silence' ? streamPatience : between(medium.random, delayMin, delayMax), found);
  });
}

/** A middlebox may answer in the place of the machine. */
function answerTo<S extends Station>({ processes, network }: Medium<S>, from: string, to: string): Found {
  const intercepted = Array.from(network.middleboxes, (box) => box.answer?.(from, to)).find(Boolean);
  if (intercepted) return intercepted;
  const target = processes.find(({ address }) => withoutPort(address) === withoutPort(to));
  if (target === undefined || target.machineGone || isStreamCut(network, from, to)) return 'silence';
  return target.node === null || target.address !== to ? 'nobody' : 'somebody';
}
