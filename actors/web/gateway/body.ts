/** Reads a request's body within the limits of size, time and memory. */
import type { Limits, Share } from './budget.js';
import type { Exchange } from './exchange.js';
import { Problem, quoted } from './problem.js';

const noBytes = Buffer.alloc(0);

/** The body's bytes, or what a middleware has parsed. Rejects with a {@link Problem}. */
export async function bodyOf(exchange: Exchange, limits: Limits, share: Share, limit: number): Promise<unknown> {
  // a client would try again in vain with a body that can never fit
  const bytesMax = Math.min(limit, share.bytesLeftAtBest);
  const length = Number(exchange.header('content-length'));
  const isChunked = exchange.header('transfer-encoding') !== undefined;
  if (length === 0 && !isChunked) return new Uint8Array();
  const { bodyRead } = exchange;
  if (bodyRead?.value instanceof Uint8Array && bodyRead.value.length === 0) return bodyRead.value;
  // in HTTP/2 no header need announce a body
  const announced = length > 0 ? length : 0;
  if (announced > 0 || isChunked || bodyRead) checkType(exchange);
  if (announced > bytesMax) throw tooLarge(bytesMax);
  if (bodyRead) {
    share.take('bytes', announced || Math.min(limits.bodyBytesMax, limits.bytesMax / 4));
    return bodyRead.value;
  }
  share.take('bytes', announced);
  return collect(exchange, new Collected(share, announced, bytesMax), limits.bodyMillis);
}

/** The problem of a body above its limit. */
export function tooLarge(bytesMax: number): Problem {
  return new Problem('too-large', `a body may have ${bytesMax} bytes`);
}

function checkType(exchange: Exchange): void {
  const type = exchange.header('content-type') ?? '';
  if (!/^application\/json\s*(;|$)/i.test(type) || (exchange.header('content-encoding') ?? 'identity') !== 'identity')
    throw new Problem('not-json', `send plain JSON with 'Content-Type: application/json', not ${quoted(type)}`);
}

/** One buffer, since a list would grow with the number of packets. */
class Collected {
  #buffer = noBytes;
  length = 0;

  constructor(
    private readonly share: Share,
    private counted: number,
    private readonly bytesMax: number,
  ) {}

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.length);
  }

  /** Throws a {@link Problem} beyond a limit. */
  add(chunk: Uint8Array): void {
    const needed = this.length + chunk.length;
    if (needed > this.bytesMax) throw tooLarge(this.bytesMax);
    if (needed > this.#buffer.length) this.#grow(needed);
    this.#buffer.set(chunk, this.length);
    this.length = needed;
  }

  #grow(needed: number): void {
    const size = Math.min(Math.max(2 * this.length, needed), needed > this.counted ? this.bytesMax : this.counted);
    if (size > this.counted) {
      this.share.take('bytes', size - this.counted);
      this.counted = size;
    }
    this.#buffer = Buffer.concat([this.#buffer], size);
  }
}

function collect(exchange: Exchange, collected: Collected, bodyMillis: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const end = (problem?: Problem): void => {
      clearTimeout(timer);
      stop();
      if (problem) reject(problem);
      else resolve(collected.bytes);
    };
    const late = (): void => end(new Problem('too-slow', `a body must arrive within ${bodyMillis} ms`));
    const stop = exchange.readBody({
      take(chunk) {
        try {
          if (collected.length === 0 && chunk.length > 0) checkType(exchange);
          collected.add(chunk);
        } catch (problem) {
          end(problem as Problem);
        }
      },
      end: (isWhole) => (isWhole ? end() : late()),
    });
    const timer = setTimeout(late, Math.min(bodyMillis, 2 ** 31 - 1));
  });
}
