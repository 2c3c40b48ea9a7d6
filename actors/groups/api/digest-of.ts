/** The digest function for users. It needs no node. */
import { digestWith } from '../../storage/codec/digest.js';
import { anyRefs } from '../messages/references.js';

/**
 * SHA-256 of a value's canonical form, in hex. Values that cannot be sent in a message count as `undefined`.
 *
 * @example
 * ```ts
 * console.log(await read(stock, digestOf)); // the same at each replica, at the same position
 * ```
 */
export function digestOf(value: unknown): string {
  return digestWith(anyRefs, value);
}
