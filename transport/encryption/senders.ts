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
import { setRecent } from '../../lib/lists.js';
import { formatAddress, type HostPort } from '../addresses.js';
import { kinds, type SenderIncarnation } from './frame.js';
import { ReplayWindow } from './replay-window.js';

/** Bytes of a challenge's nonce. */
export const numberBytes = 8;

/** An incarnation of another node. */
export class KnownSender {
  /** Its address, in canonical form. */
  readonly address: string;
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

  /** The sender of an authentic frame. */
  constructor(
    readonly incarnation: SenderIncarnation,
    readonly endpoint: HostPort,
  ) {
    this.address = formatAddress(endpoint.host, endpoint.port);
  }
}

/** The senders that one node knows, by the ids of their incarnations. */
export class Senders {
  /** The one that was not heard for longest comes first, and is evicted first. */
  readonly proven = new Map<string, KnownSender>();
  readonly #unproven = new Map<string, KnownSender>();

  /** The sender with this id, if it is known. */
  find(id: string): KnownSender | undefined {
    return this.proven.get(id) ?? this.#unproven.get(id);
  }

  /** An authentic frame of this sender came. */
  noteHeard(sender: KnownSender): void {
    if (sender.state !== 'unproven') setRecent(this.proven, sender.incarnation.id, sender, provenMax);
  }

  /** Keeps a sender that has not proven itself. If there are too many, a random one is evicted. */
  remember(sender: KnownSender): void {
    if (this.#unproven.size >= unprovenMax && !this.#unproven.has(sender.incarnation.id)) {
      const ids = [...this.#unproven.keys()];
      this.#unproven.delete(ids[Math.floor(Math.random() * ids.length)] as string);
    }
    this.#unproven.set(sender.incarnation.id, sender);
  }

  /** A sender has proven itself by the frame with this counter. Nothing that it sent before that frame is taken any more. */
  prove(sender: KnownSender, counter: number): void {
    sender.windows = windowsAfter(counter);
    this.#unproven.delete(sender.incarnation.id);
    setRecent(this.proven, sender.incarnation.id, sender, provenMax);
  }
}

function windowsAfter(counter: number): readonly ReplayWindow[] {
  return Array.from({ length: kinds }, () => new ReplayWindow(counter));
}
