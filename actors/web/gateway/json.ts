/** Writes values as JSON. A replacer makes that several times slower, so plain data goes without one. */

/** A deeper value takes the slow way, which also finds cycles. */
const plainDepthMax = 64;
const nameLengthMax = 60;

/**
 * JSON that loses no map, set, bigint or bytes. Undefined becomes null. `onChanged` learns of the first part that a
 * reader may not get as it is, in words such as `NaN in the field "price"`.
 */
export function jsonOf(value: unknown, onChanged?: (what: string) => void): string {
  if (isPlain(value, plainDepthMax)) return JSON.stringify(value) ?? 'null';
  // the items of an array count as the field that holds it
  const fields = new Map<unknown, string>();
  let report = onChanged;
  function replacer(this: Record<string, unknown>, name: string, part: unknown): unknown {
    const original = typeof part === 'object' ? this[name] : part;
    const written = writable(original, part);
    if (!report) return written;
    const field = Array.isArray(this) ? (fields.get(this) ?? '') : name;
    if (Array.isArray(written)) fields.set(written, field);
    const change = changeOf(original);
    if (change === undefined) return written;
    report(field === '' ? change : `${change} in the field ${JSON.stringify(field.slice(0, nameLengthMax))}`);
    report = undefined;
    return written;
  }
  return JSON.stringify(value, replacer) ?? 'null';
}

/** True only if no part needs to be replaced or reported. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return isExact(value);
  if (typeof value !== 'object') return typeof value !== 'bigint' && typeof value !== 'function';
  if (value === null) return true;
  if (depth === 0) return false;
  const { toJSON } = value as { toJSON?: unknown };
  if (toJSON !== undefined) return toJSON === Date.prototype.toJSON && changeOf(value) === undefined;
  if (Array.isArray(value)) {
    for (const item of value) if (!isPlain(item, depth - 1)) return false;
    return true;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) if (!isPlain(value[name as never], depth - 1)) return false;
  return true;
}

/** Beyond the safe integers, the digits that JSON has are in general not those of the number. */
function isExact(number: number): boolean {
  return Math.abs(number) <= Number.MAX_SAFE_INTEGER;
}

function changeOf(value: unknown): string | undefined {
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'an invalid Date' : undefined;
  if (typeof value !== 'number' || isExact(value)) return undefined;
  return Number.isFinite(value) ? 'an integer beyond 2^53' : String(value);
}

/** `part` is what `toJSON` has made of the original. */
function writable(original: unknown, part: unknown): unknown {
  if (typeof part !== 'object') return typeof part === 'bigint' ? String(part) : part;
  if (original instanceof ArrayBuffer) return Buffer.from(original).toString('base64');
  if (original instanceof Uint8Array || original instanceof DataView)
    return Buffer.from(original.buffer, original.byteOffset, original.byteLength).toString('base64');
  if (part instanceof Promise) {
    part.catch(() => undefined);
    throw new TypeError('a promise has no JSON: the rules events and watch must not be async');
  }
  return part instanceof Map || part instanceof Set || ArrayBuffer.isView(part)
    ? [...(part as Iterable<unknown>)]
    : part;
}
