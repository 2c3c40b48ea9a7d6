/**
 * The packets that nodes exchange over NATS. With a key all of them are encrypted.
 *
 * packet = datagram (1) · bytes | farewell (1) | clogged (1) · a node's id (8) | signal
 * signal = kind (1) · number (6) · offset (6) · the receiver's id (16) · bytes
 *
 * A signal is a control message of a stream or a probe. It names its receiver, so that nobody can replay it to another
 * node.
 */
import { idLength } from './subjects.js';

/** The first byte of a packet. */
export const PacketKind = {
  datagram: 0,
  /** The sender has closed its transport for good. */
  farewell: 1,
  /** Asks for `here`. */
  probe: 2,
  here: 3,
  /** Begins a stream, and asks for `taken`. */
  open: 4,
  /** Bytes of a stream from the offset on, or none. Asks for `taken`. */
  bytes: 5,
  /** The reader has the stream up to the offset. */
  taken: 6,
  /** The reader lacks bytes of the stream, or does not know it. */
  broken: 7,
  /** The writer ends a stream that has lost nothing. */
  end: 8,
  /** To all: the named node does not read (`audience.ts`). */
  clogged: 9,
} as const;

/** A control message of a stream or a probe. */
export interface Signal {
  readonly kind: number;
  /** Of the stream or probe. Each node counts its own upwards. */
  readonly number: number;
  readonly offset: number;
  readonly bytes?: Uint8Array;
}

/** How streams and probes reach other nodes. */
export interface Signalling {
  /** A number that no stream or probe of this node has had. */
  nextNumber(): number;
  /** Sends a signal, which may get lost. */
  send(to: string, signal: Signal): void;
  /** Sends a signal whose number bounces if the server knows no subscriber for the address. */
  ask(to: string, signal: Signal): void;
}

const at = { number: 1, offset: 7, id: 13, bytes: 13 + idLength };

/** The packet of a signal for the node with this id. */
export function writeSignal({ kind, number, offset, bytes }: Signal, id: string): Buffer {
  const header = Buffer.alloc(at.bytes);
  header[0] = kind;
  header.writeUIntBE(number, at.number, 6);
  header.writeUIntBE(offset, at.offset, 6);
  header.write(id, at.id, 'latin1');
  return bytes === undefined ? header : Buffer.concat([header, bytes]);
}

/** The signal in a packet; null if there is none for the node with this id. */
export function readSignal(packet: Uint8Array, id: string): Required<Signal> | null {
  const header = Buffer.from(packet.buffer, packet.byteOffset, packet.length);
  if (header.toString('latin1', at.id, at.bytes) !== id) return null;
  return {
    kind: header.readUInt8(0),
    number: header.readUIntBE(at.number, 6),
    offset: header.readUIntBE(at.offset, 6),
    bytes: packet.subarray(at.bytes),
  };
}

/** Pauses between the repetitions of a question. With a key a node drops the first packets of an unknown sender. */
const repeatMillis = 100;

/** Asks now, and again until the timer is cleared. */
export function keepAsking(signalling: Signalling, to: string, signal: Signal): NodeJS.Timeout {
  signalling.ask(to, signal);
  return setInterval(() => signalling.ask(to, signal), repeatMillis);
}
