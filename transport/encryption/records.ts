/**
 * The record layer of an encrypted connection, as in TLS. Each record is encrypted under a nonce that both ends count.
 * Bytes that were changed, dropped, duplicated or reordered, or that belong to another connection, end the connection.
 *
 * record = kind (1) · length of the ciphertext (3, big-endian) · tag (16) · ciphertext
 *
 * - Kind 0 holds bytes of the stream.
 * - Kind 1 names another key of the keyring, from which all later records derive theirs. So a domain rotates its key
 *   while its connections last.
 * - Kind 2 is empty, and renews the key of this direction before it reaches its usage limit.
 *
 * Each direction has its own key, derived from the domain's key, the handshake's transcript and its ephemeral secret.
 */
import { recordBytesMax } from '../../lib/limits.js';
import { blocksOf, decryptPieces, encrypt, tagBytes } from './aes-gcm.js';
import type { DomainKey, Keyring } from '../keyring.js';
import { isInReadBuffer } from '../read-buffer.js';

const Kind = { bytes: 0, rekey: 1, renew: 2 } as const;

const headerBytes = 4;
const headBytes = headerBytes + tagBytes;

/** The inputs from which the keys of one direction of a connection are derived. */
export interface RecordsOptions {
  readonly keyring: Keyring;
  /** The key that the connection began with. */
  readonly key: DomainKey;
  /** A hash of both hellos and of the ephemeral secret. */
  readonly transcript: Uint8Array;
  /** The end that writes in this direction. */
  readonly writer: 'connecting' | 'accepting';
}

/** The key and the nonce of one direction. Its writer and its reader change them in step. */
class Direction {
  protected domainKey!: DomainKey;
  protected key!: Buffer;
  protected counter = 0;
  #renewals = 0;

  constructor(protected readonly options: RecordsOptions) {
    this.use(options.key);
  }

  protected use(domainKey: DomainKey): void {
    const { writer, transcript } = this.options;
    this.domainKey = domainKey;
    this.key = domainKey.derive(`${writer} connection${this.#renewals === 0 ? '' : ` ${this.#renewals}`}`, transcript);
  }

  protected renew(): void {
    this.#renewals += 1;
    this.use(this.domainKey);
  }
}

const nothing = new Uint8Array(0);
const renewalBlocks = blocksOf(0, headerBytes);

/** Encrypts one direction. */
export class RecordWriter extends Direction {
  #blocks = 0;

  /** Encrypts bytes. Returns the pieces to write in their place. */
  encrypt(bytes: Uint8Array): Uint8Array[] {
    const pieces = this.rekey();
    for (let from = 0; from === 0 || from < bytes.length; from += recordBytesMax) {
      pieces.push(...this.#record(Kind.bytes, bytes.subarray(from, from + recordBytesMax)));
    }
    return pieces;
  }

  /** An empty record under the key that the connection began with. It proves that the end that connected has the key and is there. */
  prove(): Uint8Array[] {
    return this.#record(Kind.bytes, nothing);
  }

  /** Goes over to the domain's key if that has changed. Returns the pieces to write, none if it has not changed. */
  rekey(): Uint8Array[] {
    const { used } = this.options.keyring;
    if (used.id === this.domainKey.id) return [];
    const id = Buffer.alloc(4);
    id.writeUInt32BE(used.id);
    const pieces = this.#record(Kind.rekey, id);
    this.use(used);
    return pieces;
  }

  #record(kind: number, bytes: Uint8Array): Uint8Array[] {
    const blocks = blocksOf(bytes.length, headerBytes);
    this.#blocks += blocks;
    // the old key still has to encrypt the record that renews it
    if (this.#blocks + renewalBlocks <= this.options.keyring.blocksMax) return this.#encrypt(kind, bytes);
    const renewal = this.#encrypt(Kind.renew, nothing);
    this.renew();
    this.#blocks = blocks;
    return [...renewal, ...this.#encrypt(kind, bytes)];
  }

  #encrypt(kind: number, bytes: Uint8Array): Uint8Array[] {
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt32BE(kind * 0x100_0000 + bytes.length);
    return [head, encrypt(this.key, this.counter++, bytes, head.subarray(0, headerBytes), head, headerBytes)];
  }
}

/** Decrypts one direction. It collects a head and its ciphertext in turn. */
export class RecordReader extends Direction {
  /** Undefined while a head is collected. */
  #head: Buffer | undefined;
  readonly #pieces: Uint8Array[] = [];
  #missing = headBytes;

  /** True if a record has come: the other end has the key and is there. */
  get isProven(): boolean {
    return this.counter > 0;
  }

  /**
   * Takes in a chunk of the read buffer, or one that nobody will write to again, and hands on what is authentic. Returns a
   * reason to hang up, or null.
   */
  push(chunk: Uint8Array, take: (bytes: Uint8Array) => void): string | null {
    for (let at = 0; ;) {
      const piece = chunk.subarray(at, at + this.#missing);
      at += piece.length;
      this.#missing -= piece.length;
      const mustCopy = this.#missing > 0 && isInReadBuffer(piece);
      if (piece.length > 0) this.#pieces.push(mustCopy ? new Uint8Array(piece) : piece);
      if (this.#missing > 0) return null;
      const pieces = this.#pieces.splice(0);
      const reason = this.#head ? this.#open(this.#head, pieces, take) : this.#begin(Buffer.concat(pieces));
      if (reason !== null) return reason;
    }
  }

  #begin(head: Buffer): string | null {
    this.#head = head;
    this.#missing = head.readUIntBE(1, 3);
    // the first record of the end that connected is empty: nothing is kept for it before it has proven itself
    const bytesMax = !this.isProven && this.options.writer === 'connecting' ? 0 : recordBytesMax;
    return head.readUInt8(0) > Kind.renew || this.#missing > bytesMax ? notAuthentic : null;
  }

  #open(head: Buffer, pieces: readonly Uint8Array[], take: (bytes: Uint8Array) => void): string | null {
    this.#head = undefined;
    this.#missing = headBytes;
    if (this.options.keyring.find(this.domainKey.id) === undefined) {
      return `the other end still uses key ${this.domainKey.name}, which was removed here`;
    }
    const tag = head.subarray(headerBytes);
    const opened = decryptPieces(this.key, this.counter, pieces, head.subarray(0, headerBytes), tag);
    if (opened === null) return notAuthentic;
    this.counter += 1;
    if (head[0] === Kind.rekey) return this.#rekey(Buffer.concat(opened));
    if (head[0] === Kind.renew) this.renew();
    else for (const bytes of opened) take(bytes);
    return null;
  }

  #rekey(content: Buffer): string | null {
    const key = content.length === 4 ? this.options.keyring.find(content.readUInt32BE(0)) : undefined;
    if (key === undefined) return 'the other end uses a key that is not installed here';
    this.use(key);
    return null;
  }
}

const notAuthentic = 'what came is not authentic: it was damaged or forged';
