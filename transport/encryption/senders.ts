/**
 * The senders of encrypted datagrams that a node knows, in two bounded tables: those that have answered a challenge,
 * and those that have not yet.
 *
 * Replayed frames of many dead nodes can fill a table. So an unproven sender never evicts a proven one. Among the
 * unproven a random one is evicted, not the oldest: otherwise frames that are replayed in a cycle would all be new
 * again.
 */
import { randomBytes } from 'node:crypto';
import { provenMax, unprovenMax } from '../../lib/limits.js';
import { formatAddress, type HostPort } from '../addresses.js';
import type { DomainKey, Keyring } from '../keyring.js';
import { incarnationOf, isOf, kinds, senderOf, type Frames } from './frame.js';
import { ReplayWindow } from './replay-window.js';

/** Bytes of a challenge's nonce. */
export const numberBytes = 8;

/** An incarnation of another node. */
export class KnownSender {
  readonly incarnation: Buffer;
  /** Its address, in canonical form. */
  readonly address: string;
  readonly endpoint: HostPort;
  /** Its keys, one for each domain key that it has used, the latest last. */
  keys: { readonly id: number; readonly key: Buffer }[];
  /** By kind of frame. */
  windows: readonly ReplayWindow[] = windowsAfter(-1);
  /** 'late': it was proven, and then a frame came too late. That frame was withheld, or the sender's clock stalled. */
  state: 'unproven' | 'proven' | 'late' = 'unproven';
  /** This node's nonce for it, which it must echo to prove itself. */
  number: Buffer = randomBytes(numberBytes);
  /** How far its clock is behind this node's, including the network's delay: the least that was seen. */
  lag = Infinity;
  challengedAt = -Infinity;
  challenges = 0;
  /** The count of decrypted frames when its last one came. The proven sender with the lowest is evicted first. */
  heardAt = 0;

  /** The sender of an authentic frame. */
  constructor(frame: Buffer, id: number, key: Buffer) {
    this.incarnation = Buffer.from(incarnationOf(frame));
    this.endpoint = senderOf(frame);
    this.address = formatAddress(this.endpoint.host, this.endpoint.port);
    this.keys = [{ id, key }];
  }
}

/** The senders that one node knows. */
export class Senders {
  readonly #proven = new Map<number, KnownSender>();
  readonly #unproven = new Map<number, KnownSender>();

  constructor(
    private readonly frames: Frames,
    private readonly keyring: Keyring,
  ) {}

  /** How many have proven themselves. */
  get provenCount(): number {
    return this.#proven.size;
  }

  /** The sender of a frame, if it is known. */
  find(frame: Buffer): KnownSender | undefined {
    const index = indexOf(incarnationOf(frame));
    const found = this.#proven.get(index) ?? this.#unproven.get(index);
    return found !== undefined && isOf(found.incarnation, frame) ? found : undefined;
  }

  /** The key of a sender under a key of the domain. It is derived once; those of keys that have left the ring are forgotten. */
  keyOf(sender: KnownSender, domainKey: DomainKey): Buffer {
    const { id } = domainKey;
    for (const each of sender.keys) if (each.id === id) return each.key;
    const key = this.frames.derive(domainKey, sender.incarnation);
    sender.keys = [...sender.keys.filter((each) => this.keyring.find(each.id) !== undefined), { id, key }];
    return key;
  }

  /** Keeps a sender that has not proven itself. If there are too many, a random one is evicted. */
  remember(sender: KnownSender): void {
    const index = indexOf(sender.incarnation);
    if (this.#unproven.size >= unprovenMax && !this.#unproven.has(index)) {
      const indexes = [...this.#unproven.keys()];
      this.#unproven.delete(indexes[Math.floor(Math.random() * indexes.length)] as number);
    }
    this.#unproven.set(index, sender);
  }

  /** A sender has proven itself by the frame with this counter. Nothing that it sent before that frame is taken any more. */
  prove(sender: KnownSender, counter: number): void {
    const index = indexOf(sender.incarnation);
    sender.windows = windowsAfter(counter);
    this.#unproven.delete(index);
    this.#proven.delete(index);
    if (this.#proven.size >= provenMax) this.#forgetQuietest();
    this.#proven.set(index, sender);
  }

  #forgetQuietest(): void {
    const [quietest] = [...this.#proven].reduce((one, other) => (other[1].heardAt < one[1].heardAt ? other : one));
    this.#proven.delete(quietest);
  }
}

function windowsAfter(counter: number): readonly ReplayWindow[] {
  return Array.from({ length: kinds }, () => new ReplayWindow(counter));
}

/**
 * Half of an incarnation's id, as a number: a map takes it as a key without making a string. Of two senders that share
 * it one is forgotten.
 */
function indexOf(incarnation: Buffer): number {
  return incarnation.readUIntBE(0, 6);
}
