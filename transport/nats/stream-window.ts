/**
 * The send window of a stream over NATS: how many bytes may be in flight. A node has one connection, so its heartbeats
 * to all others wait behind these bytes. The window therefore grows only while they form no long queue.
 */
import { Queue } from '../../lib/queue.js';

const bytesMin = 240_000;
/** A server drops a subscriber for which too much waits, by default 64 MiB. */
const bytesMax = 4 * 1024 * 1024;
/** A confirmation may take this much longer than two round trips, of which TCP needs one to repair a loss. */
const queueMillisMax = 200;

/** A time in milliseconds, and how long the process has had nothing to do until then. */
export interface IdleClock {
  readonly at: number;
  readonly idle: number;
}

function now(): IdleClock {
  return { at: performance.now(), idle: performance.nodeTiming.idleTime };
}

/** The window of one stream. */
export class StreamWindow {
  /** Offsets in the stream: taken ≤ sent. */
  sent = 0;
  taken = 0;
  readonly #chunks = new Queue<IdleClock & { readonly bytes: number }>();
  #bytes = bytesMin;
  #roundTrip = Infinity;

  /** True if another chunk may go. */
  get isOpen(): boolean {
    return this.sent - this.taken < this.#bytes;
  }

  /** Notes a chunk that goes now. */
  send(bytes: number, moment = now()): void {
    this.sent += bytes;
    this.#chunks.push({ ...moment, bytes });
  }

  /** The reader has the chunks up to this offset. */
  confirm(offset: number, { at, idle } = now()): void {
    for (let chunk = this.#chunks.first; chunk && this.taken + chunk.bytes <= offset; chunk = this.#chunks.first) {
      this.#roundTrip = Math.min(this.#roundTrip, at - chunk.at);
      // the time in which this process was busy says nothing about the network
      const isLate = idle - chunk.idle > 2 * this.#roundTrip + queueMillisMax;
      if (isLate) this.#bytes = Math.max(bytesMin, this.#bytes - chunk.bytes / 2);
      else if (!this.isOpen) this.#bytes = Math.min(bytesMax, this.#bytes + chunk.bytes);
      this.taken += chunk.bytes;
      this.#chunks.shift();
    }
  }
}
