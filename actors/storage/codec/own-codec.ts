/** What the option `codec` takes. */

/**
 * Turns messages into bytes and back, in place of the default codec. All members must use a codec with the same name.
 *
 * @example
 * ```ts
 * const json: Codec = {
 *   name: 'json', // the same at all members
 *   encode: (message) => Buffer.from(JSON.stringify(message)),
 *   decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()),
 * };
 * spawnReplicated(system, apply, 'stock', { initialState: {}, codec: json });
 * ```
 */
export interface Codec {
  /** The same at all members. */
  readonly name: string;
  /**
   * Returns the encoded message. The library keeps the bytes, so do not change them later. Throws if the message cannot
   * be sent.
   */
  encode(message: unknown): Uint8Array;
  /** Returns the message. Must copy the bytes that it keeps. Throws if the bytes are not a message. */
  decode(bytes: Uint8Array): unknown;
}
