/**
 * The writing end of one stream over NATS. It sends nothing twice: a loss ends the stream, and the core retransmits.
 */
import { Queue } from '../../lib/queue.js';
import { messageHeaderBytes, unitsOf } from '../connections/messages.js';
import { keepAsking, PacketKind, type Signalling } from './signals.js';
import { StreamWindow } from './stream-window.js';

/** Bytes of a stream in one packet. */
const chunkBytesMax = 60_000;

/** A stream to one address. */
export class StreamWriter {
  readonly number: number;
  /** True once the reader has answered. */
  isUp = false;
  /** Ticks since the reader's last signal, and since the last message. */
  silentTicks = 0;
  idleTicks = 0;
  readonly #opening: NodeJS.Timeout;
  readonly #chunks = new Queue<Uint8Array>();
  readonly #window = new StreamWindow();
  readonly #messages: Uint8Array[] = [];
  #written = 0;
  #isStopped = false;

  constructor(
    private readonly signalling: Signalling,
    readonly to: string,
  ) {
    this.number = signalling.nextNumber();
    this.#opening = keepAsking(signalling, to, { kind: PacketKind.open, number: this.number, offset: 0 });
  }

  /** True if messages may be lost with the stream. */
  get hasMessages(): boolean {
    return this.#written > 0;
  }

  /** Bytes that the reader has not confirmed. */
  get backlog(): number {
    return this.#isStopped ? 0 : this.#written - this.#window.taken;
  }

  /** Adds a message. Those of one turn of the event loop travel together. */
  write(bytes: Uint8Array): void {
    if (this.#isStopped) return;
    this.idleTicks = 0;
    this.#written += messageHeaderBytes + bytes.length;
    if (this.#messages.push(bytes) === 1) process.nextTick(() => this.#pack());
  }

  /** The reader has the stream up to this offset. */
  confirm(offset: number): void {
    if (offset < this.#window.taken || offset > this.#window.sent) return;
    clearInterval(this.#opening);
    this.isUp = true;
    this.silentTicks = 0;
    this.#window.confirm(offset);
    this.#send();
  }

  /** Tells the reader how far the stream has come, so that a loss of the last bytes shows too. */
  check(): void {
    if (this.isUp)
      this.signalling.ask(this.to, { kind: PacketKind.bytes, number: this.number, offset: this.#window.sent });
  }

  /** Sends nothing more. */
  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#opening);
  }

  #pack(): void {
    for (const bytes of unitsOf(this.#messages.splice(0)).flatMap(({ pieces }) => pieces)) {
      for (let at = 0; at < bytes.length; at += chunkBytesMax)
        this.#chunks.push(bytes.subarray(at, at + chunkBytesMax));
    }
    this.#send();
  }

  #send(): void {
    while (this.isUp && !this.#isStopped && this.#window.isOpen) {
      const bytes = this.#chunks.shift();
      if (bytes === undefined) return;
      this.signalling.send(this.to, { kind: PacketKind.bytes, number: this.number, offset: this.#window.sent, bytes });
      this.#window.send(bytes.length);
    }
  }
}
