/**
 * Toy cryptography for group keys, and a ledger of all that was done with it. The ledger knows who could open what, so it sees at each
 * encryption whether a rule is broken. It believes the worst: a key that was encrypted for a node is in that node's hands, whether the packet
 * arrives or not.
 */
import { crc32 } from 'node:zlib';
import { groupKeyBytes, givenBytes, authTagBytes, type Cipher } from '../../../lib/keying/cipher.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { blocksOf } from '../../../transport/encryption/aes-gcm.js';
import { type SimulationRandom, draw } from '../../../transport/simulation/random.js';

/** Everything that was ever done with keys in one world. */
export interface Ledger {
  readonly random: SimulationRandom;
  /** By group key: the public keys of the incarnations that have it. */
  readonly holders: Map<string, Set<string>>;
  /** By sender's key: the counters that it was used with, and what it has encrypted, in blocks. */
  readonly uses: Map<string, { readonly counters: Set<number>; blocks: number }>;
  /** The state in which each incarnation came into its domain, by public key. */
  readonly joined: Map<string, number>;
  /** Checksums of the packets that nodes have encrypted. No other packet has to be read. */
  readonly sent: Set<number>;
  /** Reports a broken rule. */
  readonly fail: (property: string, detail: string) => void;
}

/** An empty ledger. */
export function createLedger(random: SimulationRandom, fail: Ledger['fail']): Ledger {
  return { random, holders: new Map(), uses: new Map(), joined: new Map(), sent: new Set(), fail };
}

/** A key that nobody has had before. */
export function drawKey({ random }: Ledger): Uint8Array {
  const key = new Uint8Array(groupKeyBytes);
  const view = new DataView(key.buffer);
  for (let at = 0; at < groupKeyBytes; at += 4) view.setUint32(at, draw(random));
  return key;
}

/** What a cipher has to know of its incarnation. */
export interface Holder {
  readonly publicKey: string;
  readonly blocksMax: number;
  readonly config: () => Config | null;
}

/** The cryptography of one incarnation. */
export function toyCipher(ledger: Ledger, holder: Holder): Cipher {
  const { publicKey } = holder;
  return {
    publicKey,
    give(to, context, key) {
      learn(ledger, key, publicKey);
      learn(ledger, key, to);
      const given = new Uint8Array(givenBytes);
      given.set(key, authTagBytes);
      writeTag(given, 0, checksum(key, publicKey, to, context));
      return given;
    },
    take(from, context, given) {
      const key = given.slice(authTagBytes);
      return readTag(given) === checksum(key, from, publicKey, context) ? key : null;
    },
    keepOnly: () => {},
    senderKey(groupKey, sender, renewals) {
      const key = groupKey.slice();
      new DataView(key.buffer).setUint32(groupKeyBytes - 4, checksum(groupKey, sender, String(renewals)));
      return key;
    },
    blocksOf,
    encrypt(key, counter, bytes, authenticated, head, tagAt) {
      judge(ledger, holder, key, counter, blocksOf(bytes.length, authenticated.length));
      writeTag(head, tagAt, tagOf(key, counter, bytes, authenticated));
      return disguised(bytes);
    },
    decrypt(key, counter, bytes, authenticated, tag) {
      const plain = disguised(bytes);
      return readTag(tag) === tagOf(key, counter, plain, authenticated) ? plain : null;
    },
  };
}

/** A sender's key begins like the group key that it follows from. */
function nameOf(key: Uint8Array): string {
  return String(new DataView(key.buffer, key.byteOffset).getBigUint64(0));
}

function learn({ holders }: Ledger, key: Uint8Array, who: string): void {
  const name = nameOf(key);
  const known = holders.get(name) ?? new Set();
  holders.set(name, known.add(who));
}

/** An incarnation encrypts something under a key. */
function judge(ledger: Ledger, holder: Holder, key: Uint8Array, counter: number, blocks: number): void {
  const { publicKey, blocksMax } = holder;
  const own = `${nameOf(key)} ${new DataView(key.buffer, key.byteOffset).getUint32(groupKeyBytes - 4)}`;
  const use = ledger.uses.get(own) ?? { counters: new Set(), blocks: 0 };
  ledger.uses.set(own, use);
  if (use.counters.has(counter)) ledger.fail('KEY-ONCE', `${publicKey} uses a key with the counter ${counter} again`);
  use.counters.add(counter);
  const config = holder.config();
  if (config === null) return ledger.fail('KEY-GONE', `${publicKey} seals something and is in no domain`);
  if (use.blocks > 0 && use.blocks + blocks > blocksMax) {
    ledger.fail('KEY-WORN', `${publicKey} seals more than ${blocksMax} blocks under one key`);
  }
  use.blocks += blocks;
  judgeHolders(ledger, publicKey, key, config);
}

/** An incarnation that knows this state is ready to encrypt under a key that follows from the group key. */
export function judgeHolders(ledger: Ledger, publicKey: string, key: Uint8Array, { number, nodes }: Config): void {
  for (const other of ledger.holders.get(nameOf(key)) ?? []) {
    const isPresent = nodes.some((node) => node.publicKey === other);
    if (isPresent || (ledger.joined.get(other) ?? Infinity) > number) continue;
    ledger.fail('KEY-GONE', `${publicKey} uses a key that ${other} has, which is gone in state ${number}`);
  }
}

/** No cipher: only bytes that a core cannot read by mistake. */
function disguised(bytes: Uint8Array): Uint8Array {
  return bytes.map((byte) => byte ^ 0xa5);
}

function tagOf(key: Uint8Array, counter: number, bytes: Uint8Array, authenticated: Uint8Array): number {
  return crc32(bytes, crc32(authenticated, checksum(key, String(counter))));
}

function checksum(key: Uint8Array, ...texts: readonly string[]): number {
  return crc32(texts.join('\n'), crc32(key));
}

function writeTag(to: Uint8Array, at: number, tag: number): void {
  new DataView(to.buffer, to.byteOffset).setUint32(at, tag);
}

function readTag(from: Uint8Array): number {
  return new DataView(from.buffer, from.byteOffset).getUint32(0);
}
