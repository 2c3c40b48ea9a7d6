/**
 * The group keys of one node, one for each *epoch*. The whole domain shares them, not a single process group. The latest
 * encrypts. Former ones still decrypt for a while, because some senders learn of a new epoch later than others.
 *
 * section = epoch · counter (6, big-endian) · tag (16) · ciphertext
 *
 * The packet's header is authenticated as well. Each sender has its own key, derived from the group key and the public
 * key of the sender's incarnation. The nonce is a counter over that incarnation, so it is never reused.
 *
 * A sender renews its key before the usage limit. The number of renewals travels in the high bits of the epoch.
 */
import type { ConfigNumber, Millis } from '../ids.js';
import { assert } from '../assert.js';
import { formerKeyMillis, formerKeysMax } from '../limits.js';
import { Reader, Writer } from '../wire/bytes.js';
import { beginSection, endSection, Section, sectionHeaderBytes } from '../wire/packet.js';
import { authTagBytes, type Cipher } from './cipher.js';

/** The number of the configuration of the domain with which an epoch begins; 0 before the first. */
export type Epoch = ConfigNumber;

const counterBytes = 6;
const epochBytesMax = 8;

/** Encryption makes a packet longer by at most so many bytes. */
export const encryptedSectionBytes = sectionHeaderBytes + epochBytesMax + counterBytes + authTagBytes;

/** Epochs are below this number. Its multiples count the renewals of the sender's key. */
const renewalUnit = 2 ** 40;
const renewalsMax = 2 ** 13 - 1;

/** A sender's key after so many renewals. */
interface SenderKey {
  readonly renewals: number;
  readonly key: Uint8Array;
}

interface HeldKey {
  readonly epoch: Epoch;
  readonly key: Uint8Array;
  /** By the sender's public key. */
  readonly senders: Map<string, SenderKey>;
  /** The node forgets the key at this time. */
  until: Millis;
}

/** The group keys that one incarnation of a node holds. */
export class GroupKeys {
  /** The latest first. */
  held: readonly HeldKey[] = [];
  /** Packets that this incarnation has encrypted. */
  counter = 0;
  /** How often this incarnation has renewed its key in the present epoch, and the blocks encrypted since. */
  renewals = 0;
  blocks = 0;

  constructor(
    readonly cipher: Cipher,
    /** What one key may encrypt, in blocks. */
    readonly blocksMax: number,
  ) {}
}

/** The latest epoch of which the node has the key; 0 if it has none. */
export function latestEpoch({ held }: GroupKeys): Epoch {
  return held[0]?.epoch ?? 0;
}

/** Begins a later epoch. */
export function beginEpoch(keys: GroupKeys, epoch: Epoch, key: Uint8Array, now: Millis): void {
  assert(epoch > latestEpoch(keys), 'epochs begin in order');
  const [former] = keys.held;
  if (former !== undefined) former.until = now + formerKeyMillis;
  forgetFormer(keys, now);
  keys.held = [{ epoch, key, senders: new Map(), until: Infinity }, ...keys.held.slice(0, formerKeysMax)];
  keys.renewals = 0;
  keys.blocks = 0;
}

/** Forgets the keys of all senders but these. */
export function forgetSenders({ held }: GroupKeys, publicKeys: ReadonlySet<string>): void {
  for (const { senders } of held) {
    for (const each of senders.keys()) if (!publicKeys.has(each)) senders.delete(each);
  }
}

/** Makes a packet of this head, the sections in the clear, and the payload under the latest key. */
export function encrypt(keys: GroupKeys, head: Uint8Array, plain: Uint8Array, payload: Uint8Array): Uint8Array {
  const { cipher } = keys;
  const latest = keys.held[0];
  assert(latest !== undefined, 'a node seals nothing before it has a key');
  const w = new Writer(head.length + plain.length + encryptedSectionBytes + payload.length);
  w.raw(head);
  w.raw(plain);
  const section = beginSection(w, Section.encrypted);
  wear(keys, cipher.blocksOf(payload.length, head.length));
  w.varint(latest.epoch + keys.renewals * renewalUnit);
  writeCounter(w, keys.counter);
  const tagAt = w.length;
  w.length += authTagBytes;
  const own = senderKeyOf(keys, latest, cipher.publicKey, keys.renewals);
  latest.senders.set(cipher.publicKey, own);
  w.raw(cipher.encrypt(own.key, keys.counter, payload, head, w.bytes, tagAt));
  keys.counter += 1;
  endSection(w, section);
  return w.bytes.subarray(0, w.length);
}

/** Counts blocks against the key's usage limit. Renews the key first if they would exceed it. */
function wear(keys: GroupKeys, blocks: number): void {
  if (keys.blocks + blocks > keys.blocksMax && keys.renewals < renewalsMax) {
    keys.renewals += 1;
    keys.blocks = 0;
  }
  keys.blocks += blocks;
}

/**
 * Decrypts a section that came with this head from the node with this public key. Null if the section is not authentic,
 * or if this node does not hold the key.
 */
export function open(
  keys: GroupKeys,
  head: Uint8Array,
  section: Uint8Array,
  publicKey: string,
  now: Millis,
): Uint8Array | null {
  const r = new Reader(section, sectionHeaderBytes);
  const { epoch, renewals, counter, tag } = readSeal(r);
  forgetFormer(keys, now);
  const held = keys.held.find((each) => each.epoch === epoch);
  if (held === undefined) return null;
  const theirs = senderKeyOf(keys, held, publicKey, renewals);
  const plain = keys.cipher.decrypt(theirs.key, counter, r.raw(r.left), head, tag);
  // a packet that comes late must not replace the sender's newer key
  if (plain !== null && renewals >= (held.senders.get(publicKey)?.renewals ?? 0)) held.senders.set(publicKey, theirs);
  return plain;
}

function forgetFormer(keys: GroupKeys, now: Millis): void {
  if ((keys.held.at(-1)?.until ?? Infinity) > now) return;
  keys.held = keys.held.filter(({ until }) => until > now);
}

/** The epoch that an encrypted section names. Throws `Malformed` if the section is too short for any key. */
export function epochOf(section: Uint8Array): Epoch {
  return readSeal(new Reader(section, sectionHeaderBytes)).epoch;
}

/** Reads what comes before the ciphertext. */
function readSeal(r: Reader): { epoch: Epoch; renewals: number; counter: number; tag: Uint8Array } {
  const value = r.varint();
  let counter = 0;
  for (let i = 0; i < counterBytes; i += 1) counter = counter * 256 + r.u8();
  return { epoch: value % renewalUnit, renewals: Math.floor(value / renewalUnit), counter, tag: r.raw(authTagBytes) };
}

function writeCounter(w: Writer, counter: number): void {
  for (let unit = 2 ** (8 * (counterBytes - 1)); unit >= 1; unit /= 256) w.u8(Math.floor(counter / unit) % 256);
}

function senderKeyOf({ cipher }: GroupKeys, { key, senders }: HeldKey, publicKey: string, renewals: number): SenderKey {
  const known = senders.get(publicKey);
  return known?.renewals === renewals ? known : { renewals, key: cipher.senderKey(key, publicKey, renewals) };
}
