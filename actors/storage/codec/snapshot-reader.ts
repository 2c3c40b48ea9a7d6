/**
 * Reads chunks that a {@link SnapshotWriter} or anybody else wrote. Refuses malformed ones, and allocates at most a
 * small multiple of the bytes. See `snapshot-format.ts`.
 *
 * The strings of a chunk are cut from its text, which costs a third of reading them one by one. So each string keeps
 * the text of its chunk in memory; in total that is never more than the text of the snapshot.
 */
import { announcedBytesMax, depthMax } from '../../../lib/limits.js';
import { NotDecodable } from './errors.js';
import { copyOf } from './pool.js';
import { headBytes, Tag, Content, refusalCharsMax, refusalMark, snapshotVersion } from './snapshot-format.js';
import { decodeValue } from './values.js';
import type { RefCodec } from './wire-format.js';

/** The donor cannot give the state, and says why. */
export class StateRefused extends Error {
  override readonly name = 'StateRefused';
}

/** The values of the first tags. */
const constants = [undefined, null, false, true];

/** An open container. Values are added to it until it is closed. */
interface Open {
  /** True if `put` copies the bytes that it gets. */
  readonly copies?: boolean;
  put(value: unknown): void;
  close(): unknown;
}

/** The narrow or the wide text of a chunk, and how much of it was read. */
interface ChunkText {
  readonly text: string;
  at: number;
}

/** Decodes a snapshot from its chunks. */
export class SnapshotDecoder {
  /** Number of bytes so far. */
  bytes = 0;
  /** True if the snapshot came from an iterable; known from the first chunk on. */
  iterable = false;
  #completed = 0;
  readonly #open: Open[] = [];
  /** The keys of each shape. */
  readonly #shapes: (readonly string[])[] = [];
  #chunk!: Uint8Array;
  #view!: DataView;
  #narrow!: ChunkText;
  #wide!: ChunkText;
  #at = 0;
  #isPadded = false;

  constructor(private readonly refs: RefCodec) {}

  /**
   * Takes a chunk. Returns the values that it completes; for a state there is only one in total. Throws
   * {@link NotDecodable} and {@link StateRefused}.
   */
  push(chunk: Uint8Array): unknown[] {
    this.#readTexts(chunk);
    if (this.bytes === 0) this.#readStart();
    this.bytes += chunk.length;
    const complete: unknown[] = [];
    while (this.#at < chunk.length) this.#readItem(complete);
    if ([this.#narrow, this.#wide].some(({ text, at }) => at < text.length)) {
      throw new NotDecodable('text that nothing refers to');
    }
    this.#completed += complete.length;
    return complete;
  }

  /** Call this after the last chunk. Throws {@link NotDecodable} if something is missing. */
  finish(): void {
    if (this.#open.length > 0 || this.bytes === 0) throw new NotDecodable('the snapshot is cut off');
    if (!this.iterable && this.#completed !== 1) throw new NotDecodable(`${this.#completed} states`);
  }

  #readTexts(chunk: Uint8Array): void {
    const bytes = bufferOf(chunk);
    this.#chunk = chunk;
    this.#view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
    this.#at = 0;
    const narrow = bytes.readUInt32LE(this.#skip(headBytes));
    const wide = bytes.readUInt32LE(4);
    if (narrow === refusalMark) throw new StateRefused(bytes.toString('utf8', headBytes).slice(0, refusalCharsMax));
    if (wide % 2 !== 0) throw new NotDecodable('truncated');
    this.#narrow = { text: bytes.toString('latin1', this.#skip(narrow), this.#at), at: 0 };
    this.#wide = { text: bytes.toString('ucs2', this.#skip(wide), this.#at), at: 0 };
  }

  #readStart(): void {
    const version = this.#byte();
    if (version !== snapshotVersion) throw new NotDecodable(`a snapshot of layout ${version}, not ${snapshotVersion}`);
    const content = this.#byte();
    if (content !== Content.state && content !== Content.iterable) throw new NotDecodable('malformed snapshot');
    this.iterable = content === Content.iterable;
  }

  /** Opens a container, or adds a value to the innermost one. A value of the top level goes to `complete`. */
  #readItem(complete: unknown[]): void {
    const tag = this.#byte();
    const open = this.#open;
    const inner = open[open.length - 1];
    if (tag >= Tag.openArray && tag < Tag.close) {
      if (open.length >= depthMax) throw new NotDecodable('nested too deeply');
      open.push(this.#opened(tag));
    } else if (tag === Tag.bytes && inner?.copies) inner.put(this.#chunk.subarray(...this.#range()));
    else {
      const value = tag === Tag.close ? this.#closed() : this.#value(tag, open.length);
      const into = open[open.length - 1];
      if (into === undefined) complete.push(value);
      else into.put(value);
    }
  }

  #closed(): unknown {
    const open = this.#open.pop();
    if (!open) throw new NotDecodable('nothing to close');
    return open.close();
  }

  #opened(tag: number): Open {
    switch (tag) {
      case Tag.openArray: {
        const array: unknown[] = [];
        return { put: (value) => void array.push(value), close: () => array };
      }
      case Tag.openSet: {
        const set = new Set<unknown>();
        return { put: (value) => void set.add(value), close: () => set };
      }
      case Tag.openMap: {
        const map = new Map<unknown, unknown>();
        return pairs((key, value) => void map.set(key, value), map);
      }
      case Tag.openObject: {
        const object: Record<string, unknown> = {};
        return pairs((key, value) => void (object[checkedKey(key)] = value), object);
      }
      case Tag.openBytes:
        return pieces(this.#varint(), this.#isPadded ? bufferOf : (whole) => whole);
      case Tag.openOther:
        return pieces(this.#varint(), (whole) => decodeValue(whole, this.refs));
      default:
        return text();
    }
  }

  /** `#isPadded` then says whether the last byte was zero and so added nothing. */
  #varint(): number {
    let value = 0;
    for (let i = 0, scale = 1; i < 7; i++, scale *= 0x80) {
      const byte = this.#byte();
      value += (byte & 0x7f) * scale;
      this.#isPadded = byte === 0 && i > 0;
      if (byte < 0x80) return value;
    }
    throw new NotDecodable('a number that is too long');
  }

  #next(depth: number): unknown {
    return this.#value(this.#byte(), depth);
  }

  #value(tag: number, depth: number): unknown {
    if (tag <= Tag.true) return constants[tag];
    switch (tag) {
      case Tag.integer: {
        const zigzag = this.#varint();
        if (zigzag > 0xffff_ffff) throw new NotDecodable('an integer of more than 32 bits');
        return (zigzag >>> 1) ^ -(zigzag & 1);
      }
      case Tag.number:
        return this.#float();
      case Tag.narrow:
      case Tag.wide: {
        const from = tag === Tag.narrow ? this.#narrow : this.#wide;
        const start = from.at;
        from.at += this.#varint();
        if (from.at > from.text.length) throw new NotDecodable('text that is not there');
        return from.text.slice(start, from.at);
      }
      case Tag.date:
        return new Date(this.#float());
      case Tag.bytes: {
        const bytes = copyOf(this.#chunk, ...this.#range());
        return this.#isPadded ? bufferOf(bytes) : bytes;
      }
      case Tag.other:
        return decodeValue(this.#chunk.subarray(...this.#range()), this.refs);
      default:
        if (depth >= depthMax) throw new NotDecodable('nested too deeply');
        return this.#container(tag, depth + 1);
    }
  }

  #container(tag: number, depth: number): unknown {
    if (tag === Tag.shaped) return this.#shaped(this.#shapes[this.#varint()], depth);
    if (tag > Tag.shape) throw new NotDecodable(`unknown tag ${tag}`);
    const items: unknown[] = [];
    // each item takes at least a byte, so a false count soon finds the chunk truncated
    const count = this.#varint() * (tag === Tag.map || tag === Tag.object ? 2 : 1);
    while (items.length < count) items.push(this.#next(depth));
    if (tag === Tag.array) return items;
    if (tag === Tag.set) return new Set(items);
    if (tag === Tag.shape) {
      this.#shapes.push(items.map(checkedKey));
      return this.#shaped(this.#shapes.at(-1), depth);
    }
    const container = this.#opened(tag === Tag.map ? Tag.openMap : Tag.openObject);
    for (const item of items) container.put(item);
    return container.close();
  }

  #shaped(keys: readonly string[] | undefined, depth: number): unknown {
    if (keys === undefined) throw new NotDecodable('a shape that is not there');
    const object: Record<string, unknown> = {};
    for (const key of keys) object[key] = this.#next(depth);
    return object;
  }

  /** Passes over so many bytes. Returns where they begin. */
  #skip(length: number): number {
    if (length > this.#chunk.length - this.#at) throw new NotDecodable('truncated');
    return (this.#at += length) - length;
  }

  #byte(): number {
    if (this.#at >= this.#chunk.length) throw new NotDecodable('truncated');
    return this.#chunk[this.#at++] as number;
  }

  #float(): number {
    return this.#view.getFloat64(this.#skip(8), true);
  }

  #range(): readonly [number, number] {
    return [this.#skip(this.#varint()), this.#at];
  }
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

function checkedKey(key: unknown): string {
  if (typeof key !== 'string' || key === '__proto__') throw new NotDecodable('a key that is none');
  return key;
}

/** Takes keys and values in turn. */
function pairs(set: (key: unknown, value: unknown) => void, whole: unknown): Open {
  let key: unknown;
  let hasKey = false;
  return {
    put(value) {
      if (hasKey) set(key, value);
      else key = value;
      hasKey = !hasKey;
    },
    close() {
      if (hasKey) throw new NotDecodable('a key without a value');
      return whole;
    },
  };
}

function text(): Open {
  let whole = '';
  return {
    put(value) {
      if (typeof value !== 'string') throw new NotDecodable('a piece of text that is none');
      if (whole.length + value.length > textLengthMax) throw new NotDecodable('a text that is too long');
      whole += value;
    },
    close: () => whole,
  };
}

/** The longest string in V8. No writer has a longer one. */
const textLengthMax = 2 ** 29 - 24;

/** Collects so many bytes, of which `make` makes the value. */
function pieces(length: number, make: (whole: Uint8Array) => unknown): Open {
  let whole = new Uint8Array(Math.min(length, announcedBytesMax));
  let filled = 0;
  return {
    copies: true,
    put(value) {
      if (!(value instanceof Uint8Array) || value.length > length - filled) throw new NotDecodable('too many bytes');
      if (filled + value.length > whole.length) {
        const grown = new Uint8Array(Math.min(length, 2 * whole.length));
        grown.set(whole.subarray(0, filled));
        whole = grown;
      }
      whole.set(value, filled);
      filled += value.length;
    },
    close() {
      if (filled < length) throw new NotDecodable('bytes are missing');
      return make(whole);
    },
  };
}
