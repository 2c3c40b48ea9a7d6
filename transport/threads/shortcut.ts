/**
 * The shortcut past the network, for groups whose members are all threads of this process. A group with one member is
 * such a group too.
 *
 * Invariant: a packet stays off the network only if it has nothing but frames and rows of installed views, and every
 * other member of these views gets it through memory. So a member from another process needs no hand-over: its view is
 * another one.
 *
 * A few of these packets take the network as well. They stand in for the heartbeats that a busy node omits, and
 * onlookers learn from them how far the group has come.
 */
import type { Millis } from '../../lib/ids.js';
import type { Group } from '../../lib/state/group.js';
import type { Node } from '../../lib/state/node.js';
import { Reader } from '../../lib/wire/bytes.js';
import { Section, readHeader, readSection } from '../../lib/wire/packet.js';
import { TokenBucket } from '../token-bucket.js';
import type { TransportFactory } from '../transport.js';
import { Neighbours } from './neighbours.js';

/** So many packets take the network as well: in the time of a heartbeat, and at once after a rest. */
const samplesPerHeartbeat = 5;
const samplesAtOnce = 64;
/** Larger packets belong to a burst, of which onlookers get only samples anyway. So only one goes at once. */
const smallBytesMax = 8 * 1024;

const allowing = new WeakSet<TransportFactory>();

/** Lets nodes with this transport take the shortcut. A transport that a user writes or wraps gets every packet. */
export function allowShortcut(factory: TransportFactory): TransportFactory {
  allowing.add(factory);
  return factory;
}

/** True for the transports of {@link allowShortcut}. */
export function allowsShortcut(factory: TransportFactory): boolean {
  return allowing.has(factory);
}

/** What a shortcut tells the runner of its node. */
export interface ShortcutHandlers {
  readonly received: (packet: Uint8Array, from: string) => void;
  /** The core has something to send. */
  readonly wake: () => void;
}

/** The shortcut of one life of a node. */
export class Shortcut {
  readonly neighbours: Neighbours;
  readonly counts = { packetsToThreads: 0, packetsOffNetwork: 0 };
  readonly #samples: TokenBucket;
  readonly #largeSamples: TokenBucket;
  /** Groups of which the network has missed a packet. */
  readonly #untold = new Set<Group>();
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly core: Node,
    private readonly handlers: ShortcutHandlers,
  ) {
    this.neighbours = new Neighbours(core.options.domain, core.self, handlers.received);
    const perSecond = (samplesPerHeartbeat * 1000) / core.options.heartbeat;
    this.#samples = new TokenBucket(perSecond, samplesAtOnce);
    this.#largeSamples = new TokenBucket(perSecond, 1);
  }

  /** Gives a multicast packet of the core to the threads that need it. False if the network has to carry it too. */
  carry(packet: Uint8Array): boolean {
    const r = new Reader(packet);
    const { now, options, groupsById, out } = this.core;
    const { destination, domain } = readHeader(r);
    // the packets of a side of a cut have another domain, in which the numbers mean other groups
    if (destination !== 0 || domain !== out.domain) return false;
    const groups: Group[] = [];
    let isAll = true;
    let mask = 0;
    while (r.left > 0) {
      const { kind, end } = readSection(r);
      const group = kind === Section.data || kind === Section.row ? groupsById.get(r.varint()) : undefined;
      const members = group && this.#maskOf(group, r.varint(), now - options.timeout / 2);
      if (group && members !== undefined) groups.push(group);
      else isAll = false;
      mask |= members ?? 0;
      r.at = end;
    }
    if (mask !== 0) {
      this.neighbours.send(packet, mask);
      this.counts.packetsToThreads++;
    }
    const maySample = packet.length <= smallBytesMax || this.#largeSamples.take(now);
    if (!isAll || (maySample && this.#samples.take(now))) return false;
    this.#noteUntold(groups);
    return true;
  }

  /** The bits of the other members of a view; undefined unless the view is installed and all of them are neighbours. */
  #maskOf({ current }: Group, view: number, heardSince: Millis): number | undefined {
    if (current?.view.id !== view) return undefined;
    let mask = 0;
    for (const { node } of current.view.members) {
      const bit = this.neighbours.bitOf(node, heardSince);
      if (bit === 0 && node !== this.core.self) return undefined;
      mask |= bit;
    }
    return mask;
  }

  #noteUntold(groups: readonly Group[]): void {
    this.counts.packetsOffNetwork++;
    for (const group of groups) this.#untold.add(group);
    this.#timer ??= setTimeout(() => this.#repeatRows(), this.core.options.heartbeat).unref();
  }

  /** Without a last row on the network, onlookers would take a member for behind after the traffic has ended. */
  #repeatRows(): void {
    this.#timer = undefined;
    for (const group of this.#untold) {
      if (!group.current || this.core.groupsById.get(group.id) !== group) continue;
      group.current.rowAsked = true;
      this.core.dirty.add(group);
    }
    this.#untold.clear();
    this.handlers.wake();
  }

  /** Ends with the life of the node. */
  close(): void {
    clearTimeout(this.#timer);
    this.neighbours.close();
  }
}
