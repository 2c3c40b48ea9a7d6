/**
 * Encrypts the payloads of outgoing packets under the latest group key. While this node waits for a key, it queues the
 * payloads and sends the rest: heartbeats, acknowledgements, votes and flush messages.
 */
import { datagramBacklogBytesMax, streamBacklogBytesMax } from '../limits.js';
import { concat } from '../wire/bytes.js';
import { stampHeader } from '../wire/packet.js';
import { takeApart, type PacketParts } from '../wire/parts.js';
import { encrypt } from './group-keys.js';
import { isReady, stampOf, type Keying, type PacketRoute } from './state.js';

/** Sends a packet of the core. */
export function send(keying: Keying, bytes: Uint8Array, way: PacketRoute): void {
  const parts = takeApart(bytes);
  if (!parts.parts.some(({ purpose }) => purpose === 'payload')) keying.effects.push({ kind: 'send', way, bytes });
  else if (isReady(keying)) encryptAndSend(keying, parts, way);
  else hold(keying, parts, way);
}

/** Sends what was held back: there is a key. */
export function sendHeld(keying: Keying): void {
  const { held, config } = keying;
  keying.held = [];
  keying.heldBytes = { datagram: 0, stream: 0 };
  for (const { way, bytes } of held) {
    // a packet shows the configuration in which it leaves
    if (config !== null) stampHeader(bytes, stampOf(config));
    encryptAndSend(keying, takeApart(bytes), way);
  }
}

function encryptAndSend(keying: Keying, { head, parts }: PacketParts, way: PacketRoute): void {
  const bytes = encrypt(keying.keys, head, together(parts, 'plain'), together(parts, 'payload'));
  keying.effects.push({ kind: 'send', way, bytes });
}

/** Sends the rest of a packet at once. A multicast leaves even if nothing is left of it, as a sign of life. */
function hold(keying: Keying, { head, parts }: PacketParts, way: PacketRoute): void {
  const plain = together(parts, 'plain');
  if (plain.length > 0 || way.kind === 'multicast') {
    keying.effects.push({ kind: 'send', way, bytes: concat([head], plain) });
  }
  const bytes = concat([head], together(parts, 'payload'));
  keying.counts.payloadsHeld += 1;
  const by = way.kind === 'stream' ? 'stream' : 'datagram';
  if (keying.heldBytes[by] + bytes.length <= (by === 'stream' ? streamBacklogBytesMax : datagramBacklogBytesMax)) {
    keying.heldBytes[by] += bytes.length;
    keying.held.push({ way, bytes });
  } else {
    keying.counts.payloadsDropped += 1;
    if (way.kind === 'stream') breakStream(keying, way.to);
  }
}

/** Too much waits for a stream. Transports then break the stream, so this does the same. */
function breakStream(keying: Keying, to: string): void {
  const isOfStream = ({ way }: { readonly way: PacketRoute }): boolean => way.kind === 'stream' && way.to === to;
  for (const { bytes } of keying.held.filter(isOfStream)) keying.heldBytes.stream -= bytes.length;
  keying.held = keying.held.filter((each) => !isOfStream(each));
  const why = `more than ${streamBacklogBytesMax} bytes wait for a group key`;
  keying.effects.push({ kind: 'stream-down', to, why });
}

/** The parts for one purpose, one behind the other. */
function together(parts: PacketParts['parts'], purpose: PacketParts['parts'][number]['purpose']): Uint8Array {
  const all = parts.filter((part) => part.purpose === purpose).map(({ bytes }) => bytes);
  return all.length === 1 ? all[0]! : concat(all);
}
