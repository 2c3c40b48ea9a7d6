/**
 * Chooses the handshake of a node's connections: the plain one without a key (`handshake.ts`), otherwise the
 * authenticated one (`encrypted-handshake.ts`).
 */
import { domainTag } from '../addresses.js';
import type { Keyring } from '../keyring.js';
import { encodeHandshake, HandshakeReader, type Handshake, type Magic } from './handshake.js';
import { HandshakeBudget } from './handshake-budget.js';
import { AcceptingHandshake, ConnectingHandshake } from './encrypted-handshake.js';

/** What the handshakes of a node depend on. */
export interface HandshakerOptions {
  readonly domain: string;
  /** The address that this node advertises. */
  readonly address: string;
  /** The keys of the domain; undefined: none. */
  readonly keyring: Keyring | undefined;
  /** Tells a mesh from the streams beside multicast. */
  readonly magic: Magic;
  /** Whether the accepting end sends a handshake as well. Under a key it always does. */
  readonly isAnswered: boolean;
}

/** How this end begins a connection that it makes. */
export interface Opening {
  readonly handshakeMessage: Uint8Array;
  /** Reads the answer; undefined: none will come. */
  readonly handshake: Handshake | undefined;
}

/** Begins the handshakes of one node, on outgoing and on incoming connections. */
export class Handshaker {
  /** The handshake of a node without a key; undefined under a key, where each handshake differs. */
  readonly plain: Uint8Array | undefined;
  readonly #tag: Uint8Array;
  readonly #budget = new HandshakeBudget();

  constructor(private readonly options: HandshakerOptions) {
    this.#tag = domainTag(options.domain);
    if (options.keyring === undefined) this.plain = encodeHandshake(this.#tag, options.address, options.magic);
  }

  /** Begins a connection to another node. `address`: what to advertise in place of this node's own. */
  open(address = this.options.address): Opening {
    const { keyring, magic, isAnswered } = this.options;
    if (keyring === undefined) {
      const handshake = isAnswered ? new HandshakeReader(this.#tag, magic) : undefined;
      return { handshakeMessage: encodeHandshake(this.#tag, address, magic), handshake };
    }
    const handshake = new ConnectingHandshake({ keyring, tag: this.#tag, address, magic });
    return { handshakeMessage: handshake.handshakeMessage, handshake };
  }

  /** Reads the handshake of a connection that came from this host. */
  accept(remoteHost: string): Handshake {
    const { keyring, magic, address } = this.options;
    if (keyring === undefined) return new HandshakeReader(this.#tag, magic);
    return new AcceptingHandshake({ keyring, tag: this.#tag, address, magic }, () => this.#budget.take(remoteHost));
  }
}
