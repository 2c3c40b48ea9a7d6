/** Writes arguments as JSON. */

let hasWarned = false;

/** Throws `TypeError` if an argument would arrive as another. */
export function bodyOf(all: readonly unknown[]): string {
  const args = all.slice(0, all.findLastIndex((each) => each !== undefined) + 1);
  if (!args.includes(undefined)) return JSON.stringify(args, plain);
  throw new TypeError(`argument ${args.indexOf(undefined)} is undefined, which JSON lacks: put it last, or pass null`);
}

/** Writes in the gateway's way what JSON would lose. */
function plain(this: Record<string, unknown>, name: string, part: unknown): unknown {
  let original = this[name];
  if (typeof part === 'number' && !isFinite(part) && !hasWarned) {
    hasWarned = true;
    console.warn(`an argument has ${part}, which JSON lacks: the gateway gets null`);
  }
  if (original instanceof ArrayBuffer) original = new Uint8Array(original);
  if (original instanceof DataView)
    original = new Uint8Array(original.buffer, original.byteOffset, original.byteLength);
  if (original instanceof Uint8Array) return btoa(Array.from(original, (byte) => String.fromCharCode(byte)).join(''));
  if (part instanceof Map || part instanceof Set || ArrayBuffer.isView(part)) return [...(part as Iterable<unknown>)];
  return typeof part === 'bigint' ? String(part) : part;
}
