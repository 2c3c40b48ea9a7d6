/** The writing end of a ride. It sends as much as the carrier's gateway has given credit for, and keeps the rest. */
import { StringDecoder } from 'node:string_decoder';
import type { Sink } from '../sink.js';
import type { Peer } from './link.js';

const pieceBytesMax = 16 * 1024;

/** The credit that a piece uses up: its text, and about the event around it. */
export const costOf = (text: string): number => Buffer.byteLength(text) + 64;

/** A sink whose text goes to `peer`. It calls `forget` when it closes, and leaves `onClose` to that. */
export class RideSink implements Sink {
  bufferedBytes = 0;
  isRenewed = false;
  onDrain?: () => void;
  onClose?: () => void;
  readonly #waiting: Uint8Array[] = [];
  /** A piece may end within a character. */
  readonly #decoder = new StringDecoder();
  #credit = 0;
  #phase: 'open' | 'ending' | 'closed' = 'open';

  constructor(
    readonly peer: Peer,
    private readonly number: number,
    private readonly forget: () => void,
  ) {}

  write(data: string | Uint8Array): boolean {
    if (this.#phase !== 'open') return true;
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    if (bytes.length > 0) this.#waiting.push(bytes);
    this.bufferedBytes += bytes.length;
    this.#send();
    return this.bufferedBytes === 0;
  }

  end(): void {
    if (this.bufferedBytes === 0) this.destroy();
    else this.#phase = 'ending';
  }

  destroy(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#waiting.length = 0;
    this.bufferedBytes = 0;
    this.peer.send(['done', this.number]);
    this.forget();
  }

  /** Takes further credit. */
  allow(size: number): void {
    this.#credit += size;
    if (this.bufferedBytes === 0) return;
    this.#send();
    if (this.bufferedBytes > 0) return;
    if (this.#phase === 'ending') this.destroy();
    else this.onDrain?.();
  }

  #send(): void {
    while (this.#credit > 0 && this.#waiting[0]) {
      const bytes = this.#waiting[0];
      const piece = bytes.subarray(0, pieceBytesMax);
      if (piece.length === bytes.length) this.#waiting.shift();
      else this.#waiting[0] = bytes.subarray(piece.length);
      const text = this.#decoder.write(piece);
      this.bufferedBytes -= piece.length;
      this.#credit -= costOf(text);
      this.peer.send(['text', this.number, text]);
    }
  }
}
