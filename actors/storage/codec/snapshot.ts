/**
 * A state as a stream of chunks. Each takes a few milliseconds to encode or decode, whatever the size of the state.
 *
 * The content is the state itself or the result of a user's `snapshot` function. That is either a value or an iterable,
 * whose values are encoded as they come and passed on at the other end as soon as their last byte is there.
 */
import { depthMax } from '../../../lib/limits.js';
import { summaryOf } from './thrown.js';
import { NotEncodable } from './errors.js';
import { Content, headBytes, refusalMark, snapshotVersion, refusalCharsMax } from './snapshot-format.js';
import { SnapshotWriter } from './snapshot-writer.js';
import { unsendable } from './unsendable.js';
import type { RefCodec } from './wire-format.js';

export { SnapshotDecoder, StateRefused } from './snapshot-reader.js';

/** Gives out a state chunk by chunk. */
export interface SnapshotEncoder<Next = SnapshotChunk | Promise<SnapshotChunk>> {
  /**
   * The next chunk, or a promise of it if it waits for the user's iterable. Must not be called after the last chunk.
   */
  next(): Next;
  /** Says that no more chunks are needed, so that a user's iterable can close its resources. */
  cancel(): void;
}

/** A chunk of a snapshot. */
export interface SnapshotChunk {
  readonly chunk: Uint8Array;
  readonly last: boolean;
}

/** The last chunk of a snapshot that could not be finished. Its decoder throws {@link StateRefused}. */
export function refusalOf(why: string): SnapshotChunk {
  const text = Buffer.from(why.slice(0, refusalCharsMax));
  const chunk = Buffer.alloc(headBytes + text.length);
  chunk.writeUInt32LE(refusalMark, 0);
  text.copy(chunk, headBytes);
  return { chunk, last: true };
}

/** Encodes the result of a user's `snapshot`. `next` throws {@link NotEncodable}. */
export function snapshotEncoder(value: unknown, refs: RefCodec): SnapshotEncoder {
  const content = contentOf(value);
  return content === undefined ? stateEncoder(value, refs) : encoderOf(Content.iterable, content, refs);
}

type SnapshotSource = Iterator<unknown> | AsyncIterator<unknown>;

/** The iterator of a value, unless the value can be sent as it is. */
export function contentOf(value: unknown): SnapshotSource | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (Symbol.asyncIterator in value) return (value as AsyncIterable<unknown>)[Symbol.asyncIterator]();
  if (!(Symbol.iterator in value) || Array.isArray(value) || ArrayBuffer.isView(value)) return undefined;
  if (value instanceof Map || value instanceof Set) return undefined;
  return (value as Iterable<unknown>)[Symbol.iterator]();
}

/** Encodes a state as it is, and never waits. `next` throws {@link NotEncodable}. */
export function stateEncoder(state: unknown, refs: RefCodec): SnapshotEncoder<SnapshotChunk> {
  return encoderOf(Content.state, [state].values(), refs) as SnapshotEncoder<SnapshotChunk>;
}

/** Encodes the values of a source. It waits only if the source does. */
function encoderOf(content: number, source: SnapshotSource, refs: RefCodec): SnapshotEncoder {
  const writer = new SnapshotWriter(refs);
  writer.byte(snapshotVersion);
  writer.byte(content);
  let value: unknown;
  let writing: Iterator<void> | undefined;

  /** Goes on with the value. Returns a chunk if one is full. Errors name the path to the part that caused them. */
  function write(): SnapshotChunk | undefined {
    try {
      return writing?.next().done === false ? { chunk: writer.take(), last: false } : undefined;
    } catch (error) {
      const name = content === Content.state ? 'state' : 'a value of the snapshot';
      throw unsendable(value, name, refs, error instanceof NotEncodable ? undefined : summaryOf(error));
    }
  }

  function take(result: IteratorResult<unknown>): SnapshotChunk | undefined {
    if (result.done) return { chunk: writer.take(), last: true };
    ({ value } = result);
    writing = writer.stream(value);
    return write();
  }

  async function later(pending: Promise<IteratorResult<unknown>>): Promise<SnapshotChunk> {
    let chunk = take(await pending);
    while (!chunk) chunk = take(await source.next());
    return chunk;
  }

  return {
    next() {
      let chunk = write();
      while (!chunk) {
        const result = source.next();
        if (result instanceof Promise) return later(result);
        chunk = take(result);
      }
      return chunk;
    },
    cancel() {
      const closed = source.return?.();
      if (closed instanceof Promise) closed.catch(() => undefined);
    },
  };
}

/** An estimate of the bytes that a value takes. Stops counting above `most`, at a cycle and at a getter that throws. */
export function sizeOf(value: unknown, most: number, depth = 0): number {
  if (typeof value === 'string') return 4 + value.length;
  if (typeof value !== 'object' || value === null) return 8;
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return 8 + value.byteLength;
  if (depth > depthMax) return Infinity;
  let size = 8;
  try {
    if (Array.isArray(value) || value instanceof Set) {
      for (const item of value as Iterable<unknown>) if ((size += sizeOf(item, most - size, depth + 1)) > most) break;
    } else if (value instanceof Map) {
      for (const [key, item] of value)
        if ((size += sizeOf(key, most - size, depth + 1) + sizeOf(item, most - size, depth + 1)) > most) break;
    } else {
      for (const key in value)
        if ((size += 4 + key.length + sizeOf((value as Record<string, unknown>)[key], most - size, depth + 1)) > most)
          break;
    }
  } catch {
    return Infinity;
  }
  return size;
}
