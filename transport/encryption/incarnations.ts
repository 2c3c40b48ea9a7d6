/**
 * The keys under which a node encrypts datagrams. Each belongs to a sender incarnation: a random id of 96 bits, from
 * which, with the domain's key and name, the key is derived. The nonce is a counter. So no nonce is reused with a key,
 * even across restarts.
 *
 * Before a key reaches its usage limit, the node moves to a new id and key. The new id announces itself while the old
 * one still sends, so the others have authenticated it by the time of the switch.
 */
import { randomBytes } from 'node:crypto';
import type { HostPort } from '../addresses.js';
import type { DomainKey, Keyring } from '../keyring.js';
import { blocksOf, encrypt } from './aes-gcm.js';
import { authenticatedBytes, complete, incarnationBytes, isOf, type Frames, type Kind } from './frame.js';

/** A sender incarnation of this node: one id, with its key and counter. A node's own incarnation may use several. */
export interface SenderIncarnation {
  readonly id: Buffer;
  key: Buffer;
  header: Buffer;
  counter: number;
  /** Blocks that it has encrypted, under all its keys together. */
  blocks: number;
}

/** When a key has reached this share of its usage limit, the next incarnation announces itself. */
const successionShare = 3 / 4;

/** What incarnations need. */
export interface IncarnationsOptions {
  readonly frames: Frames;
  readonly keyring: Keyring;
  /** This node. */
  readonly own: HostPort;
  /** A clock, in milliseconds. */
  readonly now: () => number;
  /** Announces the next incarnation to the other nodes, by a challenge to everybody. */
  readonly challengeAll: (next: SenderIncarnation) => void;
}

/** The incarnations of one node. */
export class Incarnations {
  readonly #openedAt: number;
  #used: DomainKey;
  #current: SenderIncarnation;
  /** The successor, which has announced itself. */
  #next: SenderIncarnation | null = null;
  /** The predecessor, whose frames may still come back. */
  #former: SenderIncarnation | null = null;

  constructor(private readonly options: IncarnationsOptions) {
    this.#openedAt = options.now();
    this.#used = options.keyring.used;
    this.#current = this.#begin();
  }

  /** The incarnation that sends. */
  get current(): SenderIncarnation {
    return this.#current;
  }

  /** True if this node has sent the frame itself. */
  hasSent(frame: Buffer): boolean {
    return (
      isOf(this.#current.id, frame) ||
      (this.#next !== null && isOf(this.#next.id, frame)) ||
      (this.#former !== null && isOf(this.#former.id, frame))
    );
  }

  /** The incarnation with this id, if it is the current or the next one. */
  find(id: Uint8Array): SenderIncarnation | undefined {
    if (this.#current.id.equals(id)) return this.#current;
    return this.#next?.id.equals(id) === true ? this.#next : undefined;
  }

  /** Encrypts a datagram. Returns the pieces of one frame. `as`: the sender, if that is the next incarnation. */
  encrypt(kind: Kind, bytes: Uint8Array, as?: SenderIncarnation): readonly Uint8Array[] {
    const { used } = this.options.keyring;
    if (used !== this.#used) this.#use(used);
    const blocks = blocksOf(bytes.length, authenticatedBytes);
    const isNext = as !== undefined && as === this.#next;
    if (!isNext) this.#succeed(blocks);
    const by = isNext ? as : this.#current;
    const { counter } = by;
    by.counter += 1;
    by.blocks += blocks;
    const header = Buffer.from(by.header);
    complete(header, kind, bytes.length, counter, Math.floor(this.options.now() - this.#openedAt));
    const authenticated = header.subarray(0, authenticatedBytes);
    return [header, encrypt(by.key, counter, bytes, authenticated, header, authenticatedBytes)];
  }

  /** Announces the next incarnation, or switches to it, before the current key reaches its usage limit. */
  #succeed(blocks: number): void {
    const { keyring, challengeAll } = this.options;
    if (this.#current.blocks + blocks > keyring.blocksMax) {
      this.#former = this.#current;
      this.#current = this.#next ?? this.#begin();
      this.#next = null;
    } else if (this.#next === null && this.#current.blocks > keyring.blocksMax * successionShare) {
      this.#next = this.#begin();
      challengeAll(this.#next);
    }
  }

  #begin(): SenderIncarnation {
    const { frames, own } = this.options;
    const id = randomBytes(incarnationBytes);
    const header = frames.header(this.#used, id, own);
    return { id, key: frames.derive(this.#used, id), header, counter: 0, blocks: 0 };
  }

  /** The domain uses another key from now on. */
  #use(key: DomainKey): void {
    const { frames, own } = this.options;
    this.#used = key;
    for (const each of [this.#current, this.#next]) {
      if (each === null) continue;
      each.key = frames.derive(key, each.id);
      each.header = frames.header(key, each.id, own);
    }
  }
}
