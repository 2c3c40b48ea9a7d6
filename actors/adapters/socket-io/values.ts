/**
 * Carries values between servers by Socket.IO's own rules: JSON, with binary data at any depth. So a client gets the
 * same whichever server it is connected to, also for instances of classes, which a group's messages cannot hold.
 */
import { randomUUID } from 'node:crypto';

/** A value as a message of a group. In the JSON, `mark` and an index stand for each of the binaries. */
export interface PackedJson {
  readonly json: string;
  readonly mark: string;
  readonly binaries: readonly Uint8Array[];
}

/** Packs a value. Throws what `JSON.stringify` throws. */
export function pack(value: unknown): PackedJson {
  const binaries: Uint8Array[] = [];
  let mark = '';
  const marked = (item: unknown): unknown => {
    if (!isBinary(item)) return item;
    // random, so that no text of a client can pass for it
    mark ||= randomUUID();
    return `${mark}${binaries.push(bufferOf(item)) - 1}`;
  };
  // replaces a binary within its parent, before a Buffer's `toJSON` makes a list of all its bytes
  const json = JSON.stringify({ value }, (_key, parent: unknown) => {
    if (typeof parent !== 'object' || parent === null || !Object.values(parent).some(isBinary)) return parent;
    if (Array.isArray(parent)) return parent.map(marked);
    return Object.fromEntries(Object.entries(parent).map(([key, item]) => [key, marked(item)]));
  });
  return { json, mark, binaries };
}

/** Unpacks a value. Binary data arrives as Buffers. */
export function unpack({ json, mark, binaries }: PackedJson): unknown {
  const revive = (_key: string, item: unknown): unknown => {
    const bytes = typeof item === 'string' && item.startsWith(mark) && binaries[Number(item.slice(mark.length))];
    return bytes ? bufferOf(bytes) : item;
  };
  return (JSON.parse(json, binaries.length === 0 ? undefined : revive) as { readonly value: unknown }).value;
}

function isBinary(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return value instanceof ArrayBuffer || ArrayBuffer.isView(value);
}

/** The same bytes as a Buffer. */
export function bufferOf(data: ArrayBuffer | ArrayBufferView): Buffer {
  return ArrayBuffer.isView(data) ? Buffer.from(data.buffer, data.byteOffset, data.byteLength) : Buffer.from(data);
}
