/** What connects a node to the others: its transport, its keys and its letterbox. They serve all its incarnations. */
import type { Transport } from '../../../../transport/transport.js';
import type { HeldKeys } from '../options/keys.js';
import type { Letterbox } from '../runtime/letterbox.js';

/** The open connections of a node. node/opening.ts opens them. */
export class Network {
  /**
   * The buffers of multicast packets that the transport has queued. It may still read them, so they must not change.
   */
  readonly beingSent = new WeakSet<ArrayBufferLike>();
  #transport: Transport | undefined;
  #keys: HeldKeys | undefined;
  #letterbox: Letterbox | undefined;
  #next: Transport | undefined;
  #isMoving = false;

  /** Undefined until it is open, and after the node's end. */
  get transport(): Transport | undefined {
    return this.#transport;
  }

  /** The keys of the domain; undefined if it has none, or until they are read. */
  get keys(): HeldKeys | undefined {
    return this.#keys;
  }

  /**
   * The socket at which other nodes leave a notice before they exclude this one: see runtime/letterbox.ts. Only nodes
   * with the quorum `verified-deaths` have one.
   */
  get letterbox(): Letterbox | undefined {
    return this.#letterbox;
  }

  /** The transport at this node's new address, while the node still waits at the old one. */
  get next(): Transport | undefined {
    return this.#next;
  }

  /** True from the loss of the node's address until the node uses a new one, or has failed to open that. */
  get isMoving(): boolean {
    return this.#isMoving;
  }

  /** Takes over the keys. {@link close} stops watching their file. */
  useKeys(keys: HeldKeys): void {
    this.#keys = keys;
  }

  /** Takes over an open letterbox, which {@link close} closes. */
  useLetterbox(letterbox: Letterbox): void {
    this.#letterbox = letterbox;
  }

  /** Takes over an open transport, which {@link close} closes. */
  useTransport(transport: Transport): void {
    this.#transport = transport;
  }

  /** Notes that the node's address has changed, and that a second transport is being opened. */
  beginMove(): void {
    this.#isMoving = true;
  }

  /** Keeps the transport at the new address ready. */
  prepareMove(next: Transport): void {
    this.#next = next;
  }

  /** Goes on at the new address, and closes the transport at the old one. */
  completeMove(): void {
    [this.#transport, this.#next] = [this.#next, this.#transport];
    this.endMove();
  }

  /** Closes the transport that the node does not use, if there is one. */
  endMove(): void {
    const unused = this.#next;
    this.#next = undefined;
    this.#isMoving = false;
    void unused?.close();
  }

  /** Closes everything. A transport drops what its peers have not taken within `millisMax`. */
  close(millisMax?: number): Promise<unknown> {
    const closed = Promise.all([this.#transport?.close(millisMax), this.#next?.close(millisMax)]);
    this.#transport = undefined;
    this.#keys?.close();
    this.#letterbox?.close();
    return closed;
  }
}
