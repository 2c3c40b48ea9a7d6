/**
 * Memory for packets. A sender of large messages uses it again, which halves its garbage. Otherwise the messages that
 * wait would outlive two minor collections, and V8 would mark the whole heap many times a second.
 */

/** Only memory of these sizes is kept, and as much of it as a window has. */
const spareBytes = { min: 32 * 1024, max: 64 * 1024 };
const sparesMax = 64;

const spares: ArrayBufferLike[] = [];

function isOfSpare(bytes: number): boolean {
  return bytes >= spareBytes.min && bytes <= spareBytes.max;
}

/** Memory for so many bytes. It is not filled with zeros. */
export function allocate(bytes: number): Uint8Array {
  const spare = isOfSpare(bytes) ? spares.pop() : undefined;
  if (spare && spare.byteLength >= bytes) return new Uint8Array(spare, 0, bytes);
  return new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
}

/** Takes back the memory of a packet that nothing refers to any more. */
export function giveBack({ buffer }: Uint8Array): void {
  if (spares.length < sparesMax && isOfSpare(buffer.byteLength)) spares.push(buffer);
}
