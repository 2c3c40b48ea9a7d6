/**
 * The operations of a batch as bytes. Each has its number of fields, then a tag and a value for each field. Kinds,
 * names and options seldom change from one operation to the next, so one tag says "as before".
 *
 * Logs hold this format. The library's codec only copies these bytes, and
 * encodes the `others`. It could take all fields as `others`, but the short texts that it decodes keep their neighbours
 * in memory: a map's entry of 270 bytes may then hold on to 6 KB.
 */
import type { Operation } from './machine.js';

/** The bytes, and the values that are left to the library's codec. */
export type EncodedOperations = readonly [bytes: Uint8Array, others: readonly unknown[]];

/** The operations of a batch may count so many bytes, unless there is only one. */
export const batchBytesMax = 128 * 1024;

const Tag = { same: 0, integer: 1, float: 2, ascii: 3, text: 4, other: 5 } as const;
/** Longer texts are not compared with the one before. */
const comparedMax = 64;
/** Longer texts are left to the codec. */
const textMax = 8192;

let scratch: Buffer | undefined;
/** V8 keeps arrays up to this length in its heap. To move one out, as `buffer` does, takes longer than to read it. */
const inHeapMax = 64;
/** Buffers for copies of such arrays, by length. */
const copies: Buffer[] = [];

/** An upper bound for the bytes of an operation, or of a part of one, by either encoding. It encodes nothing. */
export function bytesAtMost(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return 3 * value.length + 9;
  if (typeof value !== 'object' || value === null) return 9;
  let bytes = 32;
  for (const part of Array.isArray(value) ? value : Object.entries(value)) bytes += bytesAtMost(part);
  return bytes;
}

/** Encodes a batch. The bytes are valid until the next call. */
export function encodeOperations(ops: readonly (Operation | null)[]): EncodedOperations {
  const bytes = (scratch ??= Buffer.alloc(batchBytesMax));
  const others: unknown[] = [];
  let before: readonly unknown[] = [];
  let at = 0;
  for (const op of ops) {
    bytes[at++] = op?.length ?? 0;
    if (!op) continue;
    for (let field = 0; field < op.length; field++) {
      const value = op[field];
      const isCompared = field < before.length && (typeof value !== 'string' || value.length <= comparedMax);
      if (isCompared && Object.is(value, before[field])) bytes[at++] = Tag.same;
      else at = write(bytes, at, value, others);
    }
    before = op;
  }
  return [new Uint8Array(bytes.buffer, 0, at), others];
}

/** Returns the offset after the value. */
function write(bytes: Buffer, at: number, value: unknown, others: unknown[]): number {
  if (typeof value === 'number') {
    const isInteger = Object.is(value, value | 0);
    bytes[at] = isInteger ? Tag.integer : Tag.float;
    return isInteger ? bytes.writeInt32LE(value, at + 1) : bytes.writeDoubleLE(value, at + 1);
  }
  if (typeof value === 'string' && value.length <= textMax) {
    const length = bytes.write(value, at + 3);
    bytes[at] = length === value.length ? Tag.ascii : Tag.text;
    return bytes.writeUInt16LE(length, at + 1) + length;
  }
  bytes[at] = Tag.other;
  others.push(value);
  return at + 1;
}

/** The same bytes, until the next call. */
function bufferOf(bytes: Uint8Array): Buffer {
  if (bytes.length > inHeapMax) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const copy = (copies[bytes.length] ??= Buffer.alloc(bytes.length));
  copy.set(bytes);
  return copy;
}

/** Calls `f` for each operation. All calls get the same array. */
export function forEachOperation([encoded, others]: EncodedOperations, f: (op: Operation | null) => void): void {
  const bytes = bufferOf(encoded);
  const op: [string, ...unknown[]] = [''];
  for (let at = 0, other = 0; at < bytes.length;) {
    const fields = bytes[at++] as number;
    for (let field = 0; field < fields; field++) {
      const tag = bytes[at++];
      if (tag === Tag.same) continue;
      if (tag === Tag.other) op[field] = others[other++];
      else if (tag === Tag.integer || tag === Tag.float) {
        op[field] = tag === Tag.integer ? bytes.readInt32LE(at) : bytes.readDoubleLE(at);
        at += tag === Tag.integer ? 4 : 8;
      } else {
        const start = at + 2;
        at = start + bytes.readUInt16LE(at);
        op[field] = bytes.toString(tag === Tag.ascii ? 'latin1' : undefined, start, at);
      }
    }
    if (fields > 0 && fields < op.length) op.length = fields;
    f(fields === 0 ? null : op);
  }
}
