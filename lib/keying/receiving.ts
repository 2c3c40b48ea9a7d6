/**
 * Decrypts incoming packets for the core. A section under a key that this node does not have yet waits for that key, in
 * a bounded queue.
 */
import { incarnationOf, type Millis } from '../ids.js';
import { frameOverheadBytes, waitingForKeyBytesMax } from '../limits.js';
import { concat, Malformed, owned, Reader } from '../wire/bytes.js';
import { sectionHeaderBytes, whose } from '../wire/packet.js';
import { takeApart, type PacketParts } from '../wire/parts.js';
import { hear } from './distribution.js';
import { epochOf, latestEpoch, open } from './group-keys.js';
import { groupKeyMessage, type GroupKeyMessage } from './messages.js';
import type { ReceivedPacket, Keying, Encrypted } from './state.js';

/** Counts malformed bytes and goes on. They may show whenever this node reads a section, also after it has waited. */
export function unlessMalformed({ counts }: Keying, take: () => void): void {
  try {
    take();
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    counts.payloadsRefused += 1;
  }
}

/** Takes in a packet. Throws `Malformed`. */
export function receive(keying: Keying, { by, bytes, from }: ReceivedPacket, now: Millis): void {
  // the core tells the sender, or stops this node
  if (whose(bytes, keying.domain) === 'another-version')
    return void keying.effects.push({ kind: 'take', by, bytes, from });
  const whole = takeApart(bytes);
  const { header, head, parts } = whole;
  if (parts.every(({ purpose }) => purpose === 'plain'))
    return void keying.effects.push({ kind: 'take', by, bytes, from });
  hearAll(keying, whole, now);
  const opened: Uint8Array[] = [];
  for (const { purpose, bytes: part } of parts) {
    if (purpose === 'plain') opened.push(part);
    // a node of this domain never sends a payload in the clear
    if (purpose === 'payload') keying.counts.payloadsRefused += 1;
    if (purpose !== 'sealed') continue;
    const plain = openOrWait(keying, { by, from, header, head, section: part }, now);
    if (plain !== null) opened.push(plain);
  }
  if (opened.length > 0) keying.effects.push({ kind: 'take', by, bytes: concat([head, ...opened]), from });
}

function hearAll(keying: Keying, { header, parts }: PacketParts, now: Millis): void {
  if (header.destination !== incarnationOf(keying.options.self)) return;
  const source = keying.nodes.get(header.source);
  const said = parts.filter(({ purpose }) => purpose === 'keys').map(({ bytes }) => read(bytes));
  // send the held packets before decrypting the waiting ones: on a stream, the core's answers must not overtake them
  const hasNewKey = said.map((each) => hear(keying, source, each, now)).includes(true);
  if (hasNewKey) openWaiting(keying, now);
}

function read(section: Uint8Array): GroupKeyMessage {
  const r = new Reader(section, sectionHeaderBytes);
  const said = groupKeyMessage.read(r);
  r.mustEnd();
  return said;
}

/** The plaintext of a section. Null if the section waits, or if this node refuses it. */
function openOrWait(keying: Keying, encrypted: Encrypted, now: Millis): Uint8Array | null {
  const { header, head, section } = encrypted;
  // a node that is in no domain has no part in what others say in one
  if (keying.config === null) return null;
  const sender = keying.nodes.get(header.source);
  const epoch = epochOf(section);
  // an unknown sender is gone, unless it names a configuration that this node does not know yet
  if (sender === undefined ? header.number > keying.config.number : epoch > latestEpoch(keying.keys)) {
    wait(keying, encrypted);
    return null;
  }
  const plain = sender === undefined ? null : open(keying.keys, head, section, sender.publicKey, now);
  if (plain === null) keying.counts.payloadsRefused += 1;
  return plain;
}

function wait(keying: Keying, encrypted: Encrypted): void {
  keying.waiting.add({ ...encrypted, head: owned(encrypted.head), section: owned(encrypted.section) });
  keying.waitingBytes += encrypted.section.length + frameOverheadBytes;
  for (const oldest of keying.waiting) {
    if (keying.waitingBytes <= waitingForKeyBytesMax) return;
    forget(keying, oldest);
    keying.counts.payloadsDropped += 1;
  }
}

function forget(keying: Keying, encrypted: Encrypted): void {
  if (keying.waiting.delete(encrypted)) keying.waitingBytes -= encrypted.section.length + frameOverheadBytes;
}

/** Tries again to decrypt what waits: this node has a new key, or knows a new node. */
export function openWaiting(keying: Keying, now: Millis): void {
  for (const encrypted of [...keying.waiting]) {
    forget(keying, encrypted);
    unlessMalformed(keying, () => {
      const plain = openOrWait(keying, encrypted, now);
      if (plain === null) return;
      const { by, from, head } = encrypted;
      keying.effects.push({ kind: 'take', by, bytes: concat([head], plain), from });
    });
  }
}
