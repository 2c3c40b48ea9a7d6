/** A sink that can be written while the real one is still being opened. */
import type { Sink } from '../sink.js';

/** It closes if the opening fails. */
export class LateSink implements Sink {
  onDrain?: () => void;
  onClose?: () => void;
  isClosed = false;
  readonly closed: Promise<void>;
  #sink: Sink | undefined;
  readonly #early: Buffer[] = [];
  #earlyBytes = 0;
  #ending: 'end' | 'destroy' | undefined;

  constructor(opening: Promise<Sink>) {
    const close = (): void => {
      this.isClosed = true;
      this.onClose?.();
    };
    this.closed = opening.then((sink) => this.#serve(sink)).then(close, close);
  }

  get bufferedBytes(): number {
    return this.#sink?.bufferedBytes ?? this.#earlyBytes;
  }

  write(data: string | Uint8Array): boolean {
    if (this.#sink) return this.#sink.write(data);
    if (this.isClosed || this.#ending) return true;
    const bytes = Buffer.from(data);
    this.#early.push(bytes);
    this.#earlyBytes += bytes.length;
    return false;
  }

  end(): void {
    this.#ending ??= 'end';
    this.#sink?.end();
  }

  destroy(): void {
    this.#ending = 'destroy';
    this.#sink?.destroy();
  }

  /** Resolves when the real sink has closed. */
  #serve(sink: Sink): Promise<void> {
    return new Promise((resolve) => {
      this.#sink = sink;
      sink.onClose = resolve;
      sink.onDrain = () => this.onDrain?.();
      const isTaken = sink.write(Buffer.concat(this.#early.splice(0)));
      if (this.#ending) sink[this.#ending]();
      else if (isTaken) this.onDrain?.();
    });
  }
}
