/**
 * Reads and writes bytes by hand: a writer that grows, and a reader that never reads past its end.
 *
 * The reader throws {@link Malformed}. The code that opens a datagram catches this once, counts it and drops the
 * datagram. Integers are unsigned LEB128 up to 2^53 - 1. Slices that the reader hands out alias what it reads.
 */

/** Thrown for bytes that no honest peer would send. */
export class Malformed extends Error {
  override readonly name = 'Malformed';

  /** It has no stack trace. That would cost many times as much as the rest of a stranger's datagram. */
  constructor(message: string) {
    const limit: unknown = Reflect.get(Error, 'stackTraceLimit');
    Reflect.set(Error, 'stackTraceLimit', 0);
    super(message);
    Reflect.set(Error, 'stackTraceLimit', limit);
  }
}

/** Counts malformed bytes. Any other error is a bug, and is thrown again. */
export function countMalformed(dropped: { malformed: number }, error: unknown): void {
  if (!(error instanceof Malformed)) throw error;
  dropped.malformed++;
}

/** The item at an index that came from outside. Throws {@link Malformed} if there is none. */
export function itemAt<T>(items: readonly T[], index: number, otherwise: string): T {
  if (index >= items.length) throw new Malformed(otherwise);
  return items[index] as T;
}

/** The bytes that {@link Writer.varint} takes for a number. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (; value >= 0x80; value = Math.floor(value / 0x80)) bytes++;
  return bytes;
}

/** Appends to a buffer of its own, which grows by doubling. */
export class Writer {
  bytes: Uint8Array;
  length = 0;

  constructor(memory: number | Uint8Array = 256) {
    this.bytes = typeof memory === 'number' ? new Uint8Array(memory) : memory;
  }

  /** Makes room for `count` more bytes. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed <= this.bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.bytes.length * 2));
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
  }

  u8(value: number): void {
    this.reserve(1);
    this.bytes[this.length++] = value;
  }

  /** An unsigned integer of 1 to 8 bytes. */
  varint(value: number): void {
    if (!(value >= 0 && value <= Number.MAX_SAFE_INTEGER))
      throw new RangeError(`not an unsigned 53-bit integer: ${value}`);
    this.reserve(8);
    while (value >= 0x80000000) {
      this.bytes[this.length++] = (value % 0x80) | 0x80;
      value = Math.floor(value / 0x80);
    }
    while (value >= 0x80) {
      this.bytes[this.length++] = (value & 0x7f) | 0x80;
      value >>>= 7;
    }
    this.bytes[this.length++] = value;
  }

  /** Raw bytes, without their length. */
  raw(value: Uint8Array): void {
    this.reserve(value.length);
    this.bytes.set(value, this.length);
    this.length += value.length;
  }

  /** A copy of what was written, with these bytes behind it. */
  followedBy(rest: Uint8Array): Uint8Array {
    return concat([this.bytes.subarray(0, this.length)], rest);
  }

  /** What was written, copied out. */
  take(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  /** Starts anew on the same buffer. */
  clear(): void {
    this.length = 0;
  }
}

/** Reads from `bytes[at, end)`. */
export class Reader {
  constructor(
    readonly bytes: Uint8Array,
    public at = 0,
    readonly end = bytes.length,
  ) {}

  get left(): number {
    return this.end - this.at;
  }

  u8(): number {
    if (this.at >= this.end) throw new Malformed('truncated');
    return this.bytes[this.at++] as number;
  }

  varint(): number {
    const first = this.at < this.end ? (this.bytes[this.at] as number) : 0x80;
    if (first >= 0x80) return this.#longVarint();
    this.at++;
    return first;
  }

  #longVarint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) throw new Malformed('integer above 2^53 - 1');
        if (byte === 0 && i > 0) throw new Malformed('integer not in shortest form');
        return value;
      }
      scale *= 0x80;
    }
    throw new Malformed('integer too long');
  }

  /** Throws {@link Malformed} unless everything was read. */
  mustEnd(): void {
    if (this.left > 0) throw new Malformed(`${this.left} bytes too many`);
  }

  /** Passes over `count` bytes. */
  skip(count: number): void {
    if (count > this.left) throw new Malformed('truncated');
    this.at += count;
  }

  /** The next `count` bytes, aliased. */
  raw(count: number): Uint8Array {
    this.skip(count);
    return this.bytes.subarray(this.at - count, this.at);
  }
}

/**
 * {@link owned} copies a part that is smaller than its array divided by this. So bytes that are kept hold at most this
 * many times their size in memory.
 */
const pinnedMax = 4;

/**
 * Returns these bytes for a caller that keeps them. It is a copy if they are a small part of a larger array, which
 * would otherwise be kept with them.
 */
export function owned(bytes: Uint8Array): Uint8Array {
  return bytes.length * pinnedMax >= bytes.buffer.byteLength ? bytes : bytes.slice();
}

/** One array of all these bytes. */
export function concat(pieces: readonly Uint8Array[], last: Uint8Array = new Uint8Array(0)): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + piece.length, last.length));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  whole.set(last, at);
  return whole;
}
