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

/** The key of a direction after so many renewals. */
function derive(key: DomainKey, { writer, transcript }: RecordsOptions, renewals: number): Buffer {
  return key.derive(renewals === 0 ? `${writer} connection` : `${writer} connection ${renewals}`, transcript);
}

const nothing = new Uint8Array(0);
const renewalBlocks = blocksOf(0, headerBytes);

/** Encrypts one direction. */
export class RecordWriter {
  #domainKey: DomainKey;
  #key: Buffer;
  #counter = 0;
  #renewals = 0;
  #blocks = 0;

  constructor(private readonly options: RecordsOptions) {
    this.#domainKey = options.key;
    this.#key = derive(options.key, options, 0);
  }

  /** Encrypts bytes. Returns the pieces to write in their place. */
  encrypt(bytes: Uint8Array): Uint8Array[] {
    const pieces = this.rekey();
    let from = 0;
    do {
      this.#record(pieces, Kind.bytes, bytes.subarray(from, from + recordBytesMax));
      from += recordBytesMax;
    } while (from < bytes.length);
    return pieces;
  }

  /** An empty record under the key that the connection began with. It proves that the end that connected has the key and is there. */
  prove(): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    this.#record(pieces, Kind.bytes, new Uint8Array(0));
    return pieces;
  }

  /** Goes over to the domain's key if that has changed. Returns the pieces to write, none if it has not changed. */
  rekey(): Uint8Array[] {
    const { used } = this.options.keyring;
    const pieces: Uint8Array[] = [];
    if (used.id === this.#domainKey.id) return pieces;
    const id = Buffer.alloc(4);
    id.writeUInt32BE(used.id);
    this.#record(pieces, Kind.rekey, id);
    this.#domainKey = used;
    this.#key = derive(used, this.options, this.#renewals);
    return pieces;
  }

  #record(pieces: Uint8Array[], kind: number, bytes: Uint8Array): void {
    const blocks = blocksOf(bytes.length, headerBytes);
    // the old key still has to encrypt the record that renews it
    if (this.#blocks + blocks + renewalBlocks > this.options.keyring.blocksMax) {
      this.#encrypt(pieces, Kind.renew, nothing);
      this.#renewals += 1;
      this.#blocks = 0;
      this.#key = derive(this.#domainKey, this.options, this.#renewals);
    }
    this.#blocks += blocks;
    this.#encrypt(pieces, kind, bytes);
  }

  #encrypt(pieces: Uint8Array[], kind: number, bytes: Uint8Array): void {
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt32BE(kind * 0x100_0000 + bytes.length);
    pieces.push(head, encrypt(this.#key, this.#counter, bytes, head.subarray(0, headerBytes), head, headerBytes));
    this.#counter += 1;
  }
}

/** Decrypts one direction. */
export class RecordReader {
  #domainKey: DomainKey;
  #key: Buffer;
  #counter = 0;
  #renewals = 0;
  readonly #head = Buffer.alloc(headBytes);
  #headFilled = 0;
  #kind: number = Kind.bytes;
  #missing = 0;
  #pieces: Uint8Array[] = [];

  constructor(private readonly options: RecordsOptions) {
    this.#domainKey = options.key;
    this.#key = derive(options.key, options, 0);
  }

  /** True if a record has come: the other end has the key and is there. */
  get isProven(): boolean {
    return this.#counter > 0;
  }

  /** Takes in a chunk that nobody will write to again, and hands on what is authentic. Returns a reason to hang up, or null. */
  push(chunk: Uint8Array, take: (bytes: Uint8Array) => void): string | null {
    let at = 0;
    while (at < chunk.length || this.#isWhole) {
      if (this.#headFilled < headBytes) {
        const end = Math.min(chunk.length, at + headBytes - this.#headFilled);
        this.#head.set(chunk.subarray(at, end), this.#headFilled);
        this.#headFilled += end - at;
        at = end;
        if (this.#headFilled < headBytes) return null;
        const word = this.#head.readUInt32BE(0);
        this.#kind = word >>> 24;
        this.#missing = word & 0xff_ffff;
        if (this.#kind > Kind.renew || this.#missing > this.#bytesMax) return notAuthentic;
        continue;
      }
      if (this.#missing > 0) {
        const end = Math.min(chunk.length, at + this.#missing);
        this.#pieces.push(chunk.subarray(at, end));
        this.#missing -= end - at;
        at = end;
      }
      if (this.#missing > 0) return null;
      const reason = this.#open(take);
      if (reason !== null) return reason;
    }
    return null;
  }

  /** The first record of the end that connected is empty: nothing is kept for it before it has proven itself. */
  get #bytesMax(): number {
    return this.#counter === 0 && this.options.writer === 'connecting' ? 0 : recordBytesMax;
  }

  /** All of a record has come. */
  get #isWhole(): boolean {
    return this.#headFilled === headBytes && this.#missing === 0;
  }

  #open(take: (bytes: Uint8Array) => void): string | null {
    if (this.options.keyring.find(this.#domainKey.id) === undefined) {
      return `the other end still uses key ${this.#domainKey.name}, which was removed here`;
    }
    const opened = decryptPieces(
      this.#key,
      this.#counter,
      this.#pieces,
      this.#head.subarray(0, headerBytes),
      this.#head.subarray(headerBytes),
    );
    this.#pieces = [];
    this.#headFilled = 0;
    if (opened === null) return notAuthentic;
    this.#counter += 1;
    if (this.#kind === Kind.rekey) return this.#rekey(Buffer.concat(opened));
    if (this.#kind === Kind.renew) {
      this.#renewals += 1;
      this.#key = derive(this.#domainKey, this.options, this.#renewals);
      return null;
    }
    for (const bytes of opened) take(bytes);
    return null;
  }

  #rekey(content: Buffer): string | null {
    const key = content.length === 4 ? this.options.keyring.find(content.readUInt32BE(0)) : undefined;
    if (key === undefined) return 'the other end uses a key that is not installed here';
    this.#domainKey = key;
    this.#key = derive(key, this.options, this.#renewals);
    return null;
  }
}

const notAuthentic = 'what came is not authentic: it was damaged or forged';
