/** Tells the shards that hold nothing, without opening their rows. It names no table, so it cannot miss a new one. */

/** True if `ctx.shared`, in either form, has no row and has counted nothing. */
export function isBlank(shared: object): boolean {
  for (const name in shared)
    if (name !== 'frontBytesMax' && !isEmpty((shared as Record<string, unknown>)[name])) return false;
  return true;
}

function isEmpty(value: unknown): boolean {
  if (!value) return true;
  if (value instanceof Map || value instanceof Set) return value.size === 0;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === 'object' && isBlank(value);
}
