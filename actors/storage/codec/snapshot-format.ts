/**
 * The layout of a snapshot's chunks, made for states of very many small values. A joiner spends most of its time on
 * creating strings and objects. So strings come in blocks, and objects with the same keys name them only once.
 *
 *     chunk = narrow (u32) · wide (u32) · narrow text · wide text · values
 *
 * Integers are little-endian. The texts hold the characters of all strings of the chunk, one after the other: `narrow`
 * those of Latin-1 strings with one byte each, `wide` those of all other strings with two bytes each.
 *
 * The values are written in the order of a walk through the state. Each begins with a {@link Tag}. A value ends in the chunk
 * in which it begins, unless it was opened. Then its content follows, value by value and through as many chunks as it
 * takes, up to {@link Tag.close}. Shapes (lists of keys) are numbered in the order of their first use in the snapshot.
 */

/** The first byte of a snapshot. A decoder for another layout would misread the rest. */
export const snapshotVersion = 1;

/**
 * Size at which a chunk is full, with one byte for each character. A chunk of wide text has up to twice as many bytes,
 * which is still below the limit for a message of the link.
 */
export const chunkBytes = 256 * 1024;

/** Greatest size, in bytes, of a value that is written in one go. Larger values are opened. */
export const wholeBytesMax = 32 * 1024;

/** Objects with more keys name all of them each time: they are tables rather than records. */
export const shapeKeysMax = 32;

/** Most shapes that are remembered. Objects whose keys are data would otherwise fill the memory. */
export const shapesMax = 4096;

/** Size of the lengths before the texts of a chunk. */
export const headBytes = 8;

/**
 * Stands in place of the length of narrow text and ends the snapshot early; the rest of the chunk gives the reason in
 * UTF-8. A reader that does not know this mark sees a truncated chunk, and so gets no state either.
 */
export const refusalMark = 0xffffffff;
/** Longest reason for a missing state, in characters. */
export const refusalCharsMax = 1000;

/** The first byte of a value. `n` is a varint. */
export const Tag = {
  undefined: 0,
  null: 1,
  false: 2,
  true: 3,
  /** 32 bits, as a zigzag varint. */
  integer: 4,
  /** f64. */
  number: 5,
  /** n: the next n characters of the narrow text, or of the wide one. */
  narrow: 6,
  wide: 7,
  /** f64: the milliseconds of a Date. */
  date: 8,
  /** n, then n bytes: a Uint8Array. It is a Buffer if n ends with a byte of zeros. */
  bytes: 9,
  /** n values. */
  array: 10,
  set: 11,
  /** n pairs of key and value. */
  map: 12,
  object: 13,
  /** n keys, which get the next number, then their values. */
  shape: 14,
  /** n: the number of a shape, then the values. */
  shaped: 15,
  /** n, then n bytes: any other value, encoded as in a message. */
  other: 16,
  openArray: 17,
  openSet: 18,
  openMap: 19,
  openObject: 20,
  /** The content comes in pieces: bytes, with n as their total length, or text. */
  openBytes: 21,
  openOther: 22,
  openText: 23,
  close: 24,
} as const;

/** The second byte of a snapshot: the meaning of the values at the top level. */
export const Content = { state: 0, iterable: 1 } as const;
