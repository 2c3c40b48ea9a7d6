/**
 * The handshake of an encrypted connection: mutual authentication by the domain's pre-shared key, and an ephemeral
 * X25519 key agreement.
 *
 * hello = magic (4) · version (1) · key id (4) · domain tag (8) · nonce (16) · share (32) · length of the address (1) ·
 * address · proof (32)
 *
 *   hello →   ← hello   an empty record →
 *
 * Each proof is an HMAC. The first covers its own hello. The second covers both, so it cannot be a replay. The
 * connection's keys are derived from both hellos, so the empty record cannot be a replay either. Until that record
 * arrives, the dialler counts as unauthenticated and replaces no other connection. A hello with a wrong proof gets no
 * answer.
 *
 * The keys also depend on the ephemeral secret, which gives forward secrecy: the domain's key does not decrypt a
 * recorded connection. It does allow a man in the middle.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import {
  type HandshakeMessage,
  type Handshake,
  type RecordChannel,
  encryptedVersion,
  type HandshakeOptions,
} from './handshake.js';
import { drawShare, type Share } from '../encryption/key-agreement.js';
import type { DomainKey, Keyring } from '../keyring.js';
import { RecordReader, RecordWriter, type RecordsOptions } from '../encryption/records.js';

const nonceBytes = 16;
const proofBytes = 32;
const at = { version: 4, keyId: 5, tag: 9, nonce: 17, share: 33, length: 65 };
const fixedBytes = 66;

/** The options of a node that has a key. */
export type EncryptedHandshakeOptions = HandshakeOptions & { readonly keyring: Keyring };

/** The two ends of a connection. */
type Role = RecordsOptions['writer'];

const none = Buffer.alloc(0);
const more = { kind: 'more' } as const;

/** The hello of this end. `before`: the earlier bytes that its proof covers too. */
function handshakeOf(own: HandshakeOptions, key: DomainKey, role: Role, share: Share, before: Uint8Array): Buffer {
  const { magic, tag, address } = own;
  const text = Buffer.from(address, 'latin1');
  const start = Buffer.from([...magic, encryptedVersion, 0, 0, 0, 0]);
  start.writeUInt32BE(key.id, at.keyId);
  const body = Buffer.concat([start, tag, randomBytes(nonceBytes), share.bytes, Buffer.from([text.length]), text]);
  return Buffer.concat([body, proofOf(tag, key, role, before, body)]);
}

function proofOf(tag: Uint8Array, key: DomainKey, role: Role, before: Uint8Array, body: Uint8Array): Buffer {
  const macKey = key.derive(`greeting of who is ${role}`, tag);
  return createHmac('sha256', macKey).update(before).update(body).digest();
}

/** Reads the other end's handshake. The reasons are for the log of this node only. */
function readHandshake(options: EncryptedHandshakeOptions, role: Role, before: Uint8Array, bytes: Buffer) {
  const { magic, tag, keyring } = options;
  if (magic.some((byte, i) => (bytes[i] ?? byte) !== byte)) return bad('it does not speak this protocol');
  if (bytes.length <= at.version) return more;
  const version = bytes.readUInt8(at.version);
  if (version !== encryptedVersion) return bad(version === 1 ? 'it has no key' : `it speaks version ${version}`);
  if (bytes.length < fixedBytes) return more;
  const key = keyring.find(bytes.readUInt32BE(at.keyId));
  if (Buffer.compare(bytes.subarray(at.tag, at.nonce), tag) !== 0) return bad('it belongs to another domain');
  if (key === undefined) return bad('it has another key');
  const bodyEnd = fixedBytes + bytes.readUInt8(at.length);
  const end = bodyEnd + proofBytes;
  if (bytes.length < end) return more;
  const proof = proofOf(tag, key, role, before, bytes.subarray(0, bodyEnd));
  if (!timingSafeEqual(proof, bytes.subarray(bodyEnd, end))) return bad('its greeting is not authentic');
  const address = bytes.toString('latin1', fixedBytes, bodyEnd);
  const share = bytes.subarray(at.share, at.length);
  return { kind: 'read', key, share, address, bytes: bytes.subarray(0, end), rest: bytes.subarray(end) } as const;
}

/** Whoever fails to show the key counts as a stranger, and gets no farewell. */
function bad(reason: string): Extract<HandshakeMessage, { kind: 'bad' }> {
  return { kind: 'bad', reason, isStranger: true };
}

/** `transcript`: the ephemeral secret, the hello of the end that connects, and that of the end that accepts. */
function recordsOf(keyring: Keyring, key: DomainKey, transcript: readonly Uint8Array[], role: Role): RecordChannel {
  const hash = createHash('sha256');
  for (const part of transcript) hash.update(part);
  const common = { keyring, key, transcript: hash.digest() };
  const other = role === 'connecting' ? 'accepting' : 'connecting';
  return {
    writer: new RecordWriter({ ...common, writer: role }),
    reader: new RecordReader({ ...common, writer: other }),
  };
}

/** The end that connects. */
export class ConnectingHandshake implements Handshake {
  /** The first bytes to write. */
  readonly handshakeMessage: Buffer;
  readonly hint = 'it may have another key, or none';
  readonly #key: DomainKey;
  readonly #share = drawShare();
  #bytes = none;

  constructor(private readonly options: EncryptedHandshakeOptions) {
    this.#key = options.keyring.used;
    this.handshakeMessage = handshakeOf(options, this.#key, 'connecting', this.#share, none);
  }

  push(chunk: Uint8Array): HandshakeMessage {
    this.#bytes = Buffer.concat([this.#bytes, chunk]);
    const read = readHandshake(this.options, 'accepting', this.handshakeMessage, this.#bytes);
    if (read.kind !== 'read') return read;
    if (read.key.id !== this.#key.id) return bad('it answers under another key');
    const secret = this.#share.secretWith(read.share);
    if (secret === null) return bad('its share is none');
    const transcript = [secret, this.handshakeMessage, read.bytes];
    const records = recordsOf(this.options.keyring, read.key, transcript, 'connecting');
    const answer = Buffer.concat(records.writer.prove());
    return hello(read.address, records, read.rest, answer);
  }
}

/** The end that accepts. */
export class AcceptingHandshake implements Handshake {
  #bytes = none;
  #address = '';
  #records: RecordChannel | null = null;

  /**
   * `isAffordable` is called before an authentic handshake is answered, since an answer takes time. If it returns false
   * the connection is closed.
   */
  constructor(
    private readonly options: EncryptedHandshakeOptions,
    private readonly isAffordable = () => true,
  ) {}

  push(chunk: Uint8Array): HandshakeMessage {
    if (this.#records !== null) return this.#prove(this.#records, chunk);
    this.#bytes = Buffer.concat([this.#bytes, chunk]);
    const read = readHandshake(this.options, 'connecting', none, this.#bytes);
    if (read.kind !== 'read') return read;
    // an honest node waits for the answer before it writes more
    if (read.rest.length > 0) return bad('it did not wait for the answer to its greeting');
    if (!this.isAffordable()) return bad('too many others greet as well');
    const share = drawShare();
    const secret = share.secretWith(read.share);
    if (secret === null) return bad('its share is none');
    const answer = handshakeOf(this.options, read.key, 'accepting', share, read.bytes);
    this.#records = recordsOf(this.options.keyring, read.key, [secret, read.bytes, answer], 'accepting');
    this.#address = read.address;
    this.#bytes = none;
    return { kind: 'more', answer };
  }

  #prove(records: RecordChannel, chunk: Uint8Array): HandshakeMessage {
    const result = hello(this.#address, records, chunk);
    return result.kind === 'hello' && !records.reader.isProven ? more : result;
  }
}

/** The result of a finished handshake. `chunk`: records that have come already. */
function hello(address: string, records: RecordChannel, chunk: Uint8Array, answer?: Uint8Array): HandshakeMessage {
  const rest: Uint8Array[] = [];
  const reason = records.reader.push(chunk, (bytes) => rest.push(bytes));
  if (reason !== null) return bad(reason);
  return { kind: 'hello', address, rest: Buffer.concat(rest), records, ...(answer === undefined ? {} : { answer }) };
}
