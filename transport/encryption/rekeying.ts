/**
 * Runs the group key protocol (`lib/keying/keying.ts`) between a node's core and its transport. This file gives it a
 * clock, random bytes and real cryptography, and carries out its effects.
 */
import { randomBytes } from 'node:crypto';
import { assertNever } from '../../lib/assert.js';
import type { NodeId } from '../../lib/ids.js';
import { groupKeyBytes } from '../../lib/keying/cipher.js';
import {
  end,
  nextTick,
  obstacleOf,
  ready,
  statisticsOf,
  step,
  type KeyingEvent,
  type PacketRoute,
  Keying,
} from '../../lib/keying/keying.js';
import { encryptedBlocksMax } from '../../lib/limits.js';
import type { Config } from '../../lib/membership/configuration.js';
import type { Transport } from '../transport.js';
import type { KeyPair } from './key-agreement.js';

/** A clock in milliseconds, and timers that run by it. */
export interface RekeyingClock {
  now(): number;
  after(millis: number, run: () => void): object;
  cancel(timer: object | undefined): void;
}

/** What the layer is made of. */
export interface RekeyingOptions {
  /** The name of the domain, and this incarnation. */
  readonly domain: string;
  readonly self: NodeId;
  readonly keyPair: KeyPair;
  /** Carries the packets. */
  readonly transport: Pick<Transport, 'multicast' | 'unicast' | 'stream' | 'channels'>;
  readonly clock: RekeyingClock;
  /** Takes received packets, decrypted. */
  readonly take: (by: 'datagram' | 'stream', bytes: Uint8Array, from: string) => void;
  /** Hears that a stream is down: what it was to carry is lost. */
  readonly streamDown: (to: string, why: string) => void;
  /** Hears what an operator should know, as often as it happens. */
  readonly warn: (message: string) => void;
  /** What one key may encrypt, in blocks of 16 bytes; default: see `encryptedBlocksMax`. */
  readonly blocksMax?: number;
}

/** The layer of one incarnation of a node, between its core and its transport. */
export class Rekeying {
  readonly #keying: Keying;
  #timer: object | undefined;
  #timerDue = Infinity;
  #isClosed = false;

  constructor(private readonly options: RekeyingOptions) {
    const { domain, self, keyPair, blocksMax = encryptedBlocksMax } = options;
    this.#keying = new Keying({ domain, self, cipher: keyPair, blocksMax });
  }

  /** This incarnation's key pair. The node tells the domain the public key. */
  get keyPair(): KeyPair {
    return this.options.keyPair;
  }

  /** Why this node holds back users' messages, in words; null if it does not. */
  get obstacle(): string | null {
    return obstacleOf(this.#keying);
  }

  /** Counters: keys that came into use, packets held back until there was a key, packets refused, and packets dropped above a limit. */
  statistics(): Readonly<Record<string, number>> {
    return statisticsOf(this.#keying);
  }

  /** Ends this incarnation: it asks for no more keys. */
  close(): void {
    this.#isClosed = true;
    end(this.#keying);
    this.options.clock.cancel(this.#timer);
  }

  /**
   * Takes a new configuration that contains this incarnation. The caller passes each configuration before it sends
   * anything that follows from it.
   */
  follow(config: Config): void {
    this.#step({ kind: 'state', config, key: randomBytes(groupKeyBytes) });
  }

  /** Sends a packet to all. True if the caller may use the memory of these bytes again. */
  multicast(bytes: Uint8Array): boolean {
    return this.#step({ kind: 'send', way: { kind: 'multicast' }, bytes }, bytes);
  }

  /** Sends a packet on a channel. True if the caller may use the memory of these bytes again. */
  publish(channel: number, bytes: Uint8Array): boolean {
    return this.#step({ kind: 'send', way: { kind: 'publish', channel }, bytes }, bytes);
  }

  /** Sends a packet to one node. */
  unicast(to: string, bytes: Uint8Array): void {
    this.#step({ kind: 'send', way: { kind: 'unicast', to }, bytes });
  }

  /** Sends a packet to one node over the stream. */
  stream(to: string, bytes: Uint8Array): void {
    this.#step({ kind: 'send', way: { kind: 'stream', to }, bytes });
  }

  /** Takes in a packet that came. */
  receive(by: 'datagram' | 'stream', bytes: Uint8Array, from: string): void {
    this.#step({ kind: 'receive', by, bytes, from });
  }

  /** Steps the protocol and carries out its effects. False if the transport still needs the memory of `given`. */
  #step(event: KeyingEvent, given?: Uint8Array): boolean {
    const { take, streamDown, warn, clock } = this.options;
    step(this.#keying, event, clock.now());
    let isDone = true;
    for (const effect of ready(this.#keying)) {
      if (effect.kind === 'send') {
        const wasSent = this.#carry(effect.bytes, effect.way);
        if (effect.bytes === given) isDone = wasSent;
      } else if (effect.kind === 'take') take(effect.by, effect.bytes, effect.from);
      else if (effect.kind === 'warn') warn(effect.message);
      // as transports do: never while the core sends
      else if (effect.kind === 'stream-down') clock.after(0, () => streamDown(effect.to, effect.why));
      else assertNever(effect);
    }
    this.#armTimer();
    return isDone;
  }

  #carry(bytes: Uint8Array, way: PacketRoute): boolean {
    const { transport } = this.options;
    if (way.kind === 'multicast') return transport.multicast(bytes);
    if (way.kind === 'publish') return transport.channels?.publish(way.channel, bytes) ?? true;
    transport[way.kind](way.to, bytes);
    return true;
  }

  #armTimer(): void {
    const due = nextTick(this.#keying);
    if (due === this.#timerDue || this.#isClosed) return;
    const { clock } = this.options;
    clock.cancel(this.#timer);
    this.#timer = undefined;
    this.#timerDue = due;
    if (due === Infinity) return;
    this.#timer = clock.after(Math.ceil(due - clock.now()), () => {
      this.#timerDue = Infinity;
      this.#step({ kind: 'tick' });
    });
  }
}
