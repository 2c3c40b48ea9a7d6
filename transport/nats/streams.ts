/**
 * Streams over NATS. NATS silently loses messages whenever a connection or a route breaks, even while both nodes keep
 * their servers. So the two ends count the bytes themselves.
 *
 * Invariants:
 * - A reader delivers a prefix of the stream: nothing after a gap, and nothing of a stream that a newer one replaced.
 * - The writer learns of each loss: the reader says so, the server knows no reader, or the reader stays silent.
 * - A break of both directions is reported once.
 * - A liveness connection is a stream without messages. Its break says that the peer is out of reach, not that it is
 *   dead.
 */
import { Backoff } from '../../lib/backoff.js';
import { guestsMax, silentMillisMax, streamBacklogBytesMax } from '../../lib/limits.js';
import { MessageReader } from '../connections/messages.js';
import { pollUntil, silentTicksMax, startTicks, tickMillis } from '../waiting.js';
import type { TransportHandlers } from '../transport.js';
import { PacketKind, type Signal, type Signalling } from './signals.js';
import { StreamWriter } from './stream-writer.js';

/** A stream that is no liveness connection ends after so many ticks without a message, since each costs two packets a tick. */
const idleTicksMax = 60;
const silent = `silent for ${silentMillisMax / 1000} s`;

interface NatsStreamReader {
  readonly number: number;
  readonly messages: MessageReader;
  offset: number;
  silentTicks: number;
  /** True if a break of the other direction was reported, and the writer has sent nothing since. */
  isTold: boolean;
}

/** The streams of one node, to and from any number of addresses. */
export class NatsStreams {
  readonly #writers = new Map<string, StreamWriter>();
  readonly #readers = new Map<string, NatsStreamReader>();
  /** `wait`: the milliseconds left until the next attempt. */
  readonly #livenessConnections = new Map<string, { readonly backoff: Backoff; wait: number }>();
  readonly #timer: NodeJS.Timeout;
  /** Undefined from the call of `close` on. */
  #handlers: Pick<TransportHandlers, 'stream' | 'streamDown'> | undefined;

  constructor(
    private readonly signalling: Signalling,
    handlers: Pick<TransportHandlers, 'stream' | 'streamDown'>,
    ticks = startTicks,
  ) {
    this.#timer = ticks((weight) => this.#tick(weight));
    this.#handlers = handlers;
  }

  /** Sends a message on the stream to this address. */
  write(to: string, bytes: Uint8Array): void {
    const writer = this.#writerTo(to);
    writer.write(bytes);
    if (writer.backlog <= streamBacklogBytesMax) return;
    writer.stop();
    setImmediate(() => this.#break(writer, `more than ${streamBacklogBytesMax} bytes wait for it`));
  }

  /** Bytes for this address that it has not confirmed. */
  backlog(to: string): number {
    return this.#writers.get(to)?.backlog ?? 0;
  }

  /** Keeps streams to these addresses open. */
  tether(addresses: readonly string[]): void {
    for (const to of this.#livenessConnections.keys())
      if (!addresses.includes(to)) this.#livenessConnections.delete(to);
    for (const to of addresses.filter((each) => !this.#livenessConnections.has(each))) {
      this.#livenessConnections.set(to, { backoff: new Backoff(tickMillis, silentMillisMax), wait: 0 });
      this.#writerTo(to);
    }
  }

  /** Takes a signal, if it is about a stream. */
  take(signal: Required<Signal>, from: string): void {
    const { kind, number, offset } = signal;
    const writer = this.#writers.get(from);
    if (kind === PacketKind.open) this.#accept(number, from);
    else if (kind === PacketKind.bytes) this.#read(signal, from);
    else if (kind === PacketKind.end && this.#readers.get(from)?.number === number) this.#readers.delete(from);
    else if (kind === PacketKind.broken && writer?.number === number) this.#break(writer, 'NATS lost a part of it');
    else if (kind === PacketKind.taken && writer?.number === number) {
      writer.confirm(offset);
      this.#livenessConnections.get(from)?.backoff.reset();
    }
  }

  /** The server knew no subscriber for the signal with this number. */
  bounced(number: number): void {
    const writer = [...this.#writers.values()].find((each) => each.number === number);
    if (writer !== undefined) this.#break(writer, 'the NATS server knows no way there');
  }

  /** This node has lost its server, and with it whatever was under way. */
  lost(why: string): void {
    for (const writer of [...this.#writers.values()]) this.#break(writer, why);
  }

  /** Ends both directions with a node that has left, or that is silent. */
  gone(from: string, why: string): void {
    const writer = this.#writers.get(from);
    const isUntold = this.#readers.get(from)?.isTold === false;
    this.#readers.delete(from);
    if (writer !== undefined) this.#break(writer, why, isUntold || writer.isUp);
    else if (isUntold) this.#handlers?.streamDown(from, why, true);
  }

  /** Waits a while for the readers to confirm what was written. Calls no handler any more. */
  async close(): Promise<void> {
    this.#handlers = undefined;
    this.#livenessConnections.clear();
    await pollUntil(silentMillisMax, () => [...this.#writers.values()].every(({ backlog }) => backlog === 0));
    clearInterval(this.#timer);
    this.lost('closed');
  }

  #writerTo(to: string): StreamWriter {
    return this.#writers.getOrInsertComputed(to, () => new StreamWriter(this.signalling, to));
  }

  #break(writer: StreamWriter, why: string, wasUp = writer.isUp): void {
    const { to } = writer;
    if (this.#writers.get(to) !== writer) return;
    this.#writers.delete(to);
    writer.stop();
    const [reader, livenessConnection] = [this.#readers.get(to), this.#livenessConnections.get(to)];
    if (reader !== undefined && wasUp) reader.isTold = true;
    if (livenessConnection !== undefined) livenessConnection.wait = livenessConnection.backoff.next();
    if (wasUp || writer.hasMessages) this.#handlers?.streamDown(to, why, wasUp);
  }

  #accept(number: number, from: string): void {
    const former = this.#readers.get(from);
    if (former === undefined ? this.#readers.size >= guestsMax : former.number > number) return;
    if (former?.number !== number) {
      this.#readers.set(from, { number, messages: new MessageReader(), offset: 0, silentTicks: 0, isTold: false });
    }
    this.signalling.send(from, { kind: PacketKind.taken, number, offset: 0 });
  }

  #read({ number, offset, bytes }: Required<Signal>, from: string): void {
    const reader = this.#readers.get(from);
    if (reader?.number !== number || reader.offset !== offset) {
      return this.signalling.send(from, { kind: PacketKind.broken, number, offset });
    }
    reader.offset += bytes.length;
    reader.silentTicks = 0;
    reader.isTold = false;
    const fault = reader.messages.push(bytes, (message) => this.#handlers?.stream(message, from));
    if (fault === null) this.signalling.send(from, { kind: PacketKind.taken, number, offset: reader.offset });
    else this.gone(from, `it broke the protocol: ${fault}`);
  }

  #tick(weight: number): void {
    for (const writer of [...this.#writers.values()]) this.#poll(writer, weight);
    for (const [from, reader] of this.#readers) {
      reader.silentTicks += weight;
      if (reader.silentTicks <= silentTicksMax) continue;
      // a stream in the other direction finds out by itself whether the peer is there
      if (reader.isTold || this.#writers.get(from)?.isUp === true) this.#readers.delete(from);
      else this.gone(from, silent);
    }
    for (const [to, livenessConnection] of this.#livenessConnections) {
      livenessConnection.wait -= tickMillis;
      if (livenessConnection.wait <= 0) this.#writerTo(to);
    }
  }

  #poll(writer: StreamWriter, weight: number): void {
    const { to, number } = writer;
    writer.silentTicks += weight;
    if (writer.silentTicks > silentTicksMax) return this.#break(writer, silent);
    if (++writer.idleTicks < idleTicksMax || writer.backlog > 0 || this.#livenessConnections.has(to))
      return writer.check();
    this.#writers.delete(to);
    this.signalling.send(to, { kind: PacketKind.end, number, offset: 0 });
  }
}
