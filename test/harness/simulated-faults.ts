/** Faults of a test domain that the test kit does not offer to its users: clocks that stand, one-way cuts, and middleboxes. */
import type { TestDomain } from '../../actors/testkit/index.js';
import { addressOf, type SimulatedProcess } from '../../actors/testkit/station.js';
import type { NodeEvent } from '../../lib/events.js';
import { type ControlMessage, controlMessage } from '../../lib/membership/messages.js';
import { Reader } from '../../lib/wire/bytes.js';
import { readHeader, readSection, Section } from '../../lib/wire/packet.js';
import { schedule } from '../../transport/simulation/event-queue.js';
import { severStream } from '../../transport/simulation/medium.js';
import { deliverHeld } from './held-packets.js';
import {
  cut,
  isStreamCut,
  type Middlebox,
  type NetworkRule,
  type SimulatedPacket,
  withoutPort,
} from '../../transport/simulation/network.js';

function processOf({ simulation }: TestDomain<unknown>, name: string): SimulatedProcess {
  const process = simulation.processes.find((each) => each.name === name);
  if (!process) throw new Error(`no process '${name}' has run`);
  return process;
}

/** The monotonic clock of a paused process has not counted so many milliseconds of the pause: its machine has slept. */
export function haveSlept(domain: TestDomain<unknown>, name: string, millis: number): void {
  processOf(domain, name).lost.monotonic += millis;
}

/** Sets the wall clock of a process ahead. */
export function setClockAhead(domain: TestDomain<unknown>, name: string, millis: number): void {
  processOf(domain, name).lost.wall -= millis;
}

/** Neither clock of a paused process has counted so many milliseconds of the pause, as if both ran slow. */
export function haveLagged(domain: TestDomain<unknown>, name: string, millis: number): void {
  haveSlept(domain, name, millis);
  processOf(domain, name).lost.wall += millis;
}

/** Replaces the partition by these one-way link failures. They also hold for processes that start later. */
export function cutOnly(
  { simulation }: TestDomain<unknown>,
  directions: readonly (readonly [from: string, to: string])[],
): void {
  const cuts = directions.map(([from, to]) => [addressOf(from), addressOf(to)] as const);
  // these come first, so that a stream which stays cut does not go on for a moment
  for (const [from, to] of cuts) cut(simulation.network, from, to);
  simulation.join();
  simulation.cuts.push(...cuts);
}

/** Puts a middlebox into the network, until the returned function is called. */
function interpose({ simulation: { network } }: TestDomain<unknown>, box: Middlebox): () => void {
  network.middleboxes.add(box);
  return () => void network.middleboxes.delete(box);
}

const isAt = (address: string, name: string): boolean => withoutPort(address) === addressOf(name);

/**
 * A firewall resets the connections of these nodes to `target`, and refuses their new ones until the returned function is
 * called. So a living node looks ended to them. The caller cuts the links.
 */
export function rejectConnections(domain: TestDomain<unknown>, names: readonly string[], target: string): () => void {
  const { address } = processOf(domain, target);
  for (const name of names) severStream(domain.simulation, processOf(domain, name).address, address);
  return interpose(domain, {
    answer: (from, to) => (isAt(to, target) && names.some((name) => isAt(from, name)) ? 'nobody' : undefined),
  });
}

/** A firewall that resets connections does so at most once in so many milliseconds for each link. */
const resetEvery = 500;

/**
 * All partitions, present and future, refuse new connections until the returned function is called, as `reject` does in
 * nftables. With `resets` they also break the open ones, as `reject with tcp reset` does.
 */
export function rejectInCuts(domain: TestDomain<unknown>, resets = false): () => void {
  const { simulation } = domain;
  const resetAt = new Map<string, number>();
  return interpose(domain, {
    answer: (from, to) => (isStreamCut(simulation.network, from, to) ? 'nobody' : undefined),
    keep({ from, to }) {
      const link = [from, to].sort().join();
      if (!resets || simulation.now < (resetAt.get(link) ?? -Infinity) + resetEvery) return;
      resetAt.set(link, simulation.now);
      schedule(simulation.agenda, simulation.now, () => severStream(simulation, from, to));
    },
  });
}

/**
 * A forwarded port or a proxy stands before this machine until the returned function is called. It accepts each new
 * connection, also for a dead or cut-off process, or refuses each, also for a living one. Packets pass as before.
 */
export function forward(domain: TestDomain<unknown>, name: string, does: 'accepts' | 'refuses'): () => void {
  const found = does === 'accepts' ? 'somebody' : 'nobody';
  return interpose(domain, { answer: (_, to) => (isAt(to, name) ? found : undefined) });
}

/** What a process has sent into a partition. Its system, or a proxy, keeps that also after the process has died. */
export interface LatePackets {
  /**
   * Lets the first `count` packets for each receiver arrive in their order, spread over so many milliseconds. Then their
   * connections close. Where the partition lasts, they are lost.
   */
  deliver(millis?: number, count?: number): void;
  /** Loses them all, and keeps no more. */
  discard(): void;
}

/** Keeps what the present process of this machine sends into partitions from now on. */
export function keepLatePackets(domain: TestDomain<unknown>, name: string): LatePackets {
  const { simulation } = domain;
  const sender = processOf(domain, name);
  const { incarnation, address: from } = sender;
  const kept = new Map<string, SimulatedPacket[]>();
  const remove = interpose(domain, {
    keep(packet) {
      if (packet.from !== from || sender.incarnation !== incarnation) return;
      if (!kept.has(packet.to)) kept.set(packet.to, []);
      kept.get(packet.to)?.push({ ...packet, bytes: packet.bytes.slice() });
    },
  });
  const arrive = (to: string, millis: number, event: NodeEvent): void =>
    void schedule(simulation.agenda, simulation.now + millis, () => {
      const receiver = simulation.processes.find(({ address }) => address === to);
      if (receiver && !isStreamCut(simulation.network, from, to)) simulation.post(receiver, event);
    });
  return {
    discard: remove,
    deliver(millis = 0, count = Infinity) {
      remove();
      for (const [to, all] of kept) {
        const packets = all.slice(0, count);
        for (const [i, { kind, bytes }] of packets.entries())
          arrive(to, (millis * i) / packets.length, { kind: kind === 'stream' ? kind : 'datagram', bytes, from });
        arrive(to, millis, { kind: 'stream-down', to: from, wasUp: true });
      }
      kept.clear();
    },
  };
}

type Kind = ControlMessage['kind'];

/** Which packets to hold back. Without a field, that does not matter. */
export interface Selection {
  readonly from?: string;
  readonly to?: string;
  /** The packet has a control message of one of these kinds. */
  readonly kinds?: readonly Kind[];
}

/** Packets that are held back. */
export interface Held {
  readonly packets: readonly SimulatedPacket[];
  /** Lets them arrive, and holds no more. */
  release(): void;
}

/** Holds packets back from now on. */
export function holdBack({ simulation }: TestDomain<unknown>, { from, to, kinds }: Selection): Held {
  const packets: SimulatedPacket[] = [];
  const rule: NetworkRule = (packet) => {
    if ((from && !isAt(packet.from, from)) || (to && !isAt(packet.to, to))) return undefined;
    if (kinds && !kindsIn(packet.bytes).some((kind) => kinds.includes(kind))) return undefined;
    packets.push({ ...packet, bytes: packet.bytes.slice() });
    return { kind: 'hold' };
  };
  simulation.network.rules.add(rule);
  return {
    packets,
    release() {
      simulation.network.rules.delete(rule);
      for (const packet of packets.splice(0)) deliverHeld(simulation, packet);
    },
  };
}

function kindsIn(bytes: Uint8Array): Kind[] {
  const kinds: Kind[] = [];
  const r = new Reader(bytes);
  for (readHeader(r); r.left > 0;) {
    const { kind, end } = readSection(r);
    if (kind === Section.control) kinds.push(controlMessage.read(new Reader(bytes, r.at, end)).kind);
    r.at = end;
  }
  return kinds;
}
