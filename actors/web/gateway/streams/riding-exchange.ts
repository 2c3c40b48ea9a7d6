/**
 * The call of a tab that rides. If its answer becomes a stream, that rides too, and the request ends at once. Otherwise a
 * few long answers would take all of a browser's connections. If the carrier is gone, the stream takes the usual way.
 */
import type { Environment } from '../../../groups/api/index.js';
import type { BodyReader, Exchange, Outcome, StreamOptions } from '../exchange.js';
import { peersOf } from '../peers/peers.js';
import type { Sink } from '../sink.js';
import { LateSink } from './late-sink.js';

/** The exchange itself, unless it is a POST that names a carrier. */
export function ridingIfAsked(env: Environment, exchange: Exchange): Exchange {
  const [, via, ride] = /&via=([\w.-]+)&ride=([\w.-]+)/.exec(exchange.query) ?? [];
  if (!via || !ride || exchange.method !== 'POST') return exchange;
  return new RidingExchange(exchange, () => peersOf(env).rides.open(via, ride));
}

class RidingExchange implements Exchange {
  readonly method: string;
  readonly query: string;
  #sink: LateSink | undefined;

  constructor(
    private readonly inner: Exchange,
    private readonly open: () => Promise<Sink | undefined>,
  ) {
    this.method = inner.method;
    this.query = inner.query;
  }

  get connection(): object | undefined {
    return this.inner.connection;
  }

  get isClosed(): boolean {
    return (this.#sink ?? this.inner).isClosed;
  }

  get isAnswered(): boolean {
    return this.#sink !== undefined || this.inner.isAnswered;
  }

  get bodyRead(): Exchange['bodyRead'] {
    return this.inner.bodyRead;
  }

  header(name: string): string | undefined {
    return this.inner.header(name);
  }

  readBody(reader: BodyReader): () => void {
    return this.inner.readBody(reader);
  }

  setHeader(name: string, value: string): void {
    this.inner.setHeader(name, value);
  }

  appendHeader(name: string, value: string): void {
    this.inner.appendHeader(name, value);
  }

  answer(outcome: Outcome): void {
    this.inner.answer(outcome);
  }

  stream(options?: StreamOptions): Sink {
    this.#sink = new LateSink(this.#choose(options));
    return this.#sink;
  }

  destroy(): void {
    (this.#sink ?? this.inner).destroy();
  }

  onClose(handler: () => void): void {
    if (this.#sink) void this.#sink.closed.then(handler);
    else this.inner.onClose(handler);
  }

  async #choose(options: StreamOptions | undefined): Promise<Sink> {
    const ride = await this.open();
    try {
      const own = this.inner.stream(options);
      if (!ride) return own;
      // an answer without events says that they come by the ride
      own.end();
      return ride;
    } catch (error) {
      ride?.destroy();
      throw error;
    }
  }
}
