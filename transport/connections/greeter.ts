/**
 * Chooses the handshake of a node's connections: the plain one without a key (`greeting.ts`), otherwise the
 * authenticated one (`sealed-greeting.ts`).
 */
import { domainTag } from '../addresses.js';
import type { Keyring } from '../keyring.js';
import { encodeGreeting, GreetingReader, type Handshake, type Magic } from './greeting.js';
import { GreetingBudget } from './greeting-budget.js';
import { AcceptingHandshake, ConnectingHandshake } from './sealed-greeting.js';

/** What the greetings of a node depend on. */
export interface GreeterOptions {
  readonly domain: string;
  /** The address that this node tells others. */
  readonly address: string;
  /** The keys of the domain; undefined: none. */
  readonly keyring: Keyring | undefined;
  /** Tells a mesh from the streams beside multicast. */
  readonly magic: Magic;
  /** Whether the accepting end greets as well. Under a key it always does. */
  readonly isAnswered: boolean;
}

/** How this end begins a connection that it makes. */
export interface Opening {
  readonly greeting: Uint8Array;
  /** Reads the answer; undefined: none will come. */
  readonly handshake: Handshake | undefined;
}

/** Greets for one node. */
export class Greeter {
  /** The greeting of a node without a key; undefined under a key, where each greeting is another. */
  readonly plain: Uint8Array | undefined;
  readonly #tag: Uint8Array;
  readonly #budget = new GreetingBudget();

  constructor(private readonly options: GreeterOptions) {
    this.#tag = domainTag(options.domain);
    if (options.keyring === undefined) this.plain = encodeGreeting(this.#tag, options.address, options.magic);
  }

  /** Begins a connection to another node. `address`: what to tell in place of this node's own. */
  open(address = this.options.address): Opening {
    const { keyring, magic, isAnswered } = this.options;
    if (keyring === undefined) {
      const handshake = isAnswered ? new GreetingReader(this.#tag, magic) : undefined;
      return { greeting: encodeGreeting(this.#tag, address, magic), handshake };
    }
    const handshake = new ConnectingHandshake({ keyring, tag: this.#tag, address, magic });
    return { greeting: handshake.greeting, handshake };
  }

  /** Reads the greeting of a connection that came from this host. */
  accept(remoteHost: string): Handshake {
    const { keyring, magic, address } = this.options;
    if (keyring === undefined) return new GreetingReader(this.#tag, magic);
    return new AcceptingHandshake({ keyring, tag: this.#tag, address, magic }, () => this.#budget.take(remoteHost));
  }
}
