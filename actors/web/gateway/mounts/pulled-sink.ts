/**
 * A body that a framework pulls. What waits stays here, where it is counted and can be dropped. The framework gets it in
 * small pieces, since it may keep the last one for as long as a client that does not read keeps its connection.
 */
import type { Sink } from '../sink.js';

/** The most bytes that the framework gets at once. */
export const pieceBytes = 64 * 1024;
/** From so many waiting bytes on, `write` returns false. */
const highWaterBytes = 16 * 1024;

/** The framework's stream. */
export interface Outlet {
  /** Called once for each pull. */
  push(bytes: Uint8Array): void;
  end(): void;
  destroy(): void;
}

/** A sink in front of an outlet. */
export class PulledSink implements Sink {
  onDrain?: () => void;
  onClose?: () => void;
  bufferedBytes = 0;
  #waiting: Uint8Array[] = [];
  #phase: 'open' | 'ending' | 'ended' | 'closed' = 'open';
  #isWanted = false;
  #needsDrain = false;

  constructor(private readonly outlet: Outlet) {}

  write(data: string | Uint8Array): boolean {
    if (this.#phase !== 'open' || data.length === 0) return true;
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    this.#waiting.push(bytes);
    this.bufferedBytes += bytes.length;
    this.#flow();
    if (this.bufferedBytes < highWaterBytes) return true;
    this.#needsDrain = true;
    return false;
  }

  end(): void {
    if (this.#phase !== 'open') return;
    this.#phase = 'ending';
    this.#flow();
  }

  destroy(): void {
    if (this.#phase === 'closed') return;
    this.close();
    this.outlet.destroy();
  }

  /** Says that the framework wants a piece. */
  pull(): void {
    this.#isWanted = true;
    this.#flow();
  }

  /** Says that the exchange has closed. */
  close(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#waiting = [];
    this.bufferedBytes = 0;
    queueMicrotask(() => this.onClose?.());
  }

  #flow(): void {
    if (this.#isWanted && this.bufferedBytes > 0) {
      this.#isWanted = false;
      this.outlet.push(this.#takePiece());
    }
    if (this.bufferedBytes > 0) return;
    if (this.#phase === 'ending') {
      this.#phase = 'ended';
      this.outlet.end();
    } else if (this.#needsDrain) queueMicrotask(() => this.#drain());
  }

  #drain(): void {
    if (this.#phase !== 'open' || !this.#needsDrain || this.bufferedBytes > 0) return;
    this.#needsDrain = false;
    this.onDrain?.();
  }

  /** A copy: other streams share a frame, and a part of a large one would keep all of it alive. */
  #takePiece(): Uint8Array {
    const size = Math.min(this.bufferedBytes, pieceBytes);
    const waiting = this.#waiting;
    let count = 0;
    let bytes = 0;
    while (bytes < size) bytes += (waiting[count++] as Uint8Array).length;
    const parts = waiting.splice(0, count);
    if (bytes > size) waiting.unshift((parts.at(-1) as Uint8Array).subarray(size - bytes));
    this.bufferedBytes -= size;
    return Buffer.concat(parts, size);
  }
}
