/** The errors of values that cannot become bytes, and of bytes that are no value. */

/**
 * The message holds a value that would not arrive as it was sent. `path` leads to that value, such as `message.items[3].when`.
 *
 * @example
 * ```ts
 * const log = groupRef(system, 'log');
 * try {
 *   multicast(log, { at: new Date(), tell: () => 'me' });
 * } catch (error) {
 *   if (error instanceof NotEncodable) console.log(error.path, error.why); // message.tell it is a function
 * }
 * ```
 */
export class NotEncodable extends Error {
  override readonly name = 'NotEncodable';
  constructor(
    readonly path: string,
    readonly why: string,
  ) {
    super(`${path} cannot be sent: ${why}`);
  }
}

/**
 * The bytes that came are not an encoded value: their sender uses another codec, or made them to do harm.
 *
 * @example
 * ```ts
 * const codec: Codec = {
 *   name: 'json',
 *   encode: (message) => Buffer.from(JSON.stringify(message)),
 *   decode(bytes) {
 *     try {
 *       return JSON.parse(Buffer.from(bytes).toString());
 *     } catch (cause) {
 *       throw new NotDecodable('no JSON', { cause }); // the message is left out, at every member
 *     }
 *   },
 * };
 * ```
 */
export class NotDecodable extends Error {
  override readonly name = 'NotDecodable';
}
