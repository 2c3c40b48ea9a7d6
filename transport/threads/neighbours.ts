/**
 * A node's neighbours: the nodes of its domain in other threads of its process. They find each other on a
 * BroadcastChannel. Each writes into a ring of its own, and rings the bells of those that are to read.
 *
 * Only the network says who is in the domain. A neighbour that the network has stopped hearing, for instance because
 * its key was withdrawn, gets nothing through memory either.
 */
import { BroadcastChannel, threadId } from 'node:worker_threads';
import type { Millis, NodeId } from '../../lib/ids.js';
import { Ring, ringMemory } from './ring.js';

/** Twice the largest window that a node chooses. The system gives memory only to the pages that were written. */
const ringBytes = 8 * 1024 * 1024;
/** Beyond so many neighbours some share a bit, and read packets that they do not need. */
const maskBits = 31;

/** A method of ES2024, which the types lack. */
const { waitAsync } = Atomics as Atomics & {
  waitAsync: (array: Int32Array, index: number, value: number) => { value: string | Promise<string> };
};

/** What a node needs to read from its neighbour, and to wake it. */
interface Offer {
  readonly to: NodeId;
  readonly memory: SharedArrayBuffer;
  readonly position: number;
  readonly bit: number;
  readonly bell: Int32Array;
}

/** A message on the channel. */
interface Note {
  readonly from: NodeId;
  readonly thread: number;
  /** Nodes of which the sender knows nothing. They forget the sender too, and make an offer. */
  readonly asked?: readonly NodeId[];
  readonly offer?: Offer;
}

interface Neighbour {
  readonly address: string;
  /** Its bit in this node's ring. */
  readonly bit: number;
  heardAt: Millis;
  /** Undefined until its offer has come. */
  link: { readonly bell: Int32Array; readonly read: () => void } | undefined;
}

/** The neighbours of one life of a node. */
export class Neighbours {
  readonly #channel: BroadcastChannel;
  readonly #known = new Map<NodeId, Neighbour>();
  #addresses: ReadonlyMap<NodeId, string> = new Map();
  /** Made for the first neighbour. */
  #own: { readonly ring: Ring; readonly bell: Int32Array } | undefined;
  #met = 0;
  #isClosed = false;

  constructor(
    domain: string,
    private readonly self: NodeId,
    private readonly received: (packet: Uint8Array, from: string) => void,
  ) {
    // the number is the version of notes and rings: threads may load different releases
    this.#channel = new BroadcastChannel(`nact-groups 1 ${domain}`);
    this.#channel.onmessage = (event) => this.#takeNote((event as { data: Note }).data);
    this.#channel.unref();
  }

  /** Follows the nodes of the domain: greets new ones, and forgets those that have gone. */
  follow(nodes: readonly { readonly id: NodeId; readonly address: string }[]): void {
    const asked = nodes.map(({ id }) => id).filter((id) => !this.#addresses.has(id));
    this.#addresses = new Map(nodes.map(({ id, address }) => [id, address]));
    for (const id of this.#known.keys()) if (!this.#addresses.has(id)) this.#known.delete(id);
    if (asked.length > 0) this.#post({ asked });
  }

  #post(content: Pick<Note, 'asked' | 'offer'>): void {
    if (!this.#isClosed) this.#channel.postMessage({ from: this.self, thread: threadId, ...content } satisfies Note);
  }

  /** Ignores a node that is not in the domain yet: {@link follow} will ask it again. */
  #takeNote({ from, thread, asked, offer }: Note): void {
    const address = this.#addresses.get(from);
    if (address === undefined || thread === threadId || !(asked?.includes(this.self) ?? offer?.to === this.self))
      return;
    const known = this.#known.get(from);
    if (known && asked) known.link = undefined;
    if (known?.link) return;
    const neighbour = known ?? { address, bit: 1 << (this.#met++ % maskBits), heardAt: -Infinity, link: undefined };
    this.#known.set(from, neighbour);
    const { ring, bell } = this.#own ?? this.#open();
    this.#post({ offer: { to: from, memory: ring.memory, position: ring.position, bit: neighbour.bit, bell } });
    if (!offer) return;
    const theirs = new Ring(offer.memory, offer.position);
    const take = (packet: Uint8Array): void => this.received(packet, address);
    neighbour.link = { bell: offer.bell, read: () => theirs.read(offer.bit, take) };
    neighbour.link.read();
  }

  #open(): { ring: Ring; bell: Int32Array } {
    this.#own = { ring: new Ring(ringMemory(ringBytes)), bell: new Int32Array(new SharedArrayBuffer(4)) };
    void this.#listen(this.#own.bell);
    return this.#own;
  }

  async #listen(bell: Int32Array): Promise<void> {
    while (!this.#isClosed) {
      const rung = Atomics.load(bell, 0);
      for (const { link } of this.#known.values()) link?.read();
      // the node works on these packets before more are read
      await new Promise(setImmediate);
      await waitAsync(bell, 0, rung).value;
    }
  }

  /** The network has brought a datagram. Hands on first what its sender has written, so that nothing is overtaken. */
  heard(address: string): void {
    for (const neighbour of this.#known.values()) {
      if (neighbour.address !== address) continue;
      neighbour.heardAt = performance.now();
      neighbour.link?.read();
    }
  }

  /** The bit of a neighbour that the network has heard since this time; 0 for any other node. */
  bitOf(node: NodeId, since: Millis): number {
    const neighbour = this.#known.get(node);
    return neighbour?.link && neighbour.heardAt >= since ? neighbour.bit : 0;
  }

  /** Sends a packet to the neighbours whose bits are in the mask. */
  send(packet: Uint8Array, mask: number): void {
    this.#own?.ring.write(packet, mask);
    for (const { bit, link } of this.#known.values()) if (link && (bit & mask) !== 0) wake(link.bell);
  }

  /** Receives nothing more. */
  close(): void {
    this.#isClosed = true;
    this.#channel.close();
    this.#known.clear();
    if (this.#own) wake(this.#own.bell);
    this.#own = undefined;
  }
}

function wake(bell: Int32Array): void {
  Atomics.add(bell, 0, 1);
  Atomics.notify(bell, 0);
}
