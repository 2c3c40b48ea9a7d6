/** The keys of the stores for rate limits. */

/** A `keyGenerator` may return a number, nothing, or a client's malformed text. The default stores count those too. */
export function textOf(key: unknown): string {
  return String(key).replace(/\p{Surrogate}/gu, '\ufffd');
}
