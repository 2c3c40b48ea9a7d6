/** Writes values as JSON. */

/** JSON that loses no map, set, bigint or bytes. Undefined becomes null. */
export function jsonOf(value: unknown): string {
  return (
    JSON.stringify(value, function (this: Record<string, unknown>, name, part: unknown) {
      if (typeof part !== 'object') return typeof part === 'bigint' ? String(part) : part;
      const original = this[name];
      if (original instanceof ArrayBuffer) return Buffer.from(original).toString('base64');
      if (original instanceof Uint8Array || original instanceof DataView)
        return Buffer.from(original.buffer, original.byteOffset, original.byteLength).toString('base64');
      if (part instanceof Promise) {
        part.catch(() => undefined);
        throw new TypeError('a promise has no JSON: watch must not be async');
      }
      return part instanceof Map || part instanceof Set || ArrayBuffer.isView(part)
        ? [...(part as Iterable<unknown>)]
        : part;
    }) ?? 'null'
  );
}
