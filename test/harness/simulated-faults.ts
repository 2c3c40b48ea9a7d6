/** Faults of a test domain that the test kit does not offer to its users: clocks that stand, and choosy firewalls. */
import type { TestDomain } from '../../actors/testkit/index.js';
import { addressOf, type SimulatedProcess } from '../../actors/testkit/station.js';
import { type ControlMessage, controlMessage } from '../../lib/membership/messages.js';
import { Reader } from '../../lib/wire/bytes.js';
import { readHeader, readSection, Section } from '../../lib/wire/packet.js';
import { schedule } from '../../transport/simulation/event-queue.js';
import { deliverHeld, severStream } from '../../transport/simulation/medium.js';
import type { NetworkRule, SimulatedPacket } from '../../transport/simulation/network.js';

function processOf({ simulation }: TestDomain<unknown>, name: string): SimulatedProcess {
  const process = simulation.processes.find((each) => each.name === name);
  if (!process) throw new Error(`no process '${name}' has run`);
  return process;
}

/** The monotonic clock of a paused process has not counted so many milliseconds of the pause: its machine has slept. */
export function haveSlept(domain: TestDomain<unknown>, name: string, millis: number): void {
  processOf(domain, name).lost.monotonic += millis;
}

/** Neither clock of a paused process has counted so many milliseconds of the pause, as if both ran slow. */
export function haveLagged(domain: TestDomain<unknown>, name: string, millis: number): void {
  haveSlept(domain, name, millis);
  processOf(domain, name).lost.wall += millis;
}

/**
 * A firewall resets the connections of these nodes to `target`, and refuses their new ones until the returned function is
 * called. So they take a living node for ended. The caller cuts the links.
 */
export function rejectConnections(domain: TestDomain<unknown>, names: readonly string[], target: string): () => void {
  const { simulation } = domain;
  const to = addressOf(target);
  let isOver = false;
  const refuse = (): void => {
    if (isOver) return;
    for (const name of names) {
      const process = processOf(domain, name);
      if (process.probes.has(to)) simulation.post(process, { kind: 'probed', to, found: 'nobody' });
    }
    schedule(simulation.agenda, simulation.now + 2, refuse);
  };
  for (const name of names) severStream(simulation, addressOf(name), to);
  refuse();
  return () => void (isOver = true);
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
    if ((from && packet.from !== addressOf(from)) || (to && packet.to !== addressOf(to))) return undefined;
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
