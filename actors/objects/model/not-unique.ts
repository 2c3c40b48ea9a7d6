/** How a call fails that wants a taken value. */
import { asContents } from '../../../lib/contents.js';

/**
 * Another object has this value in a `unique` index, so the method's own changes are dropped. The error does not name that object.
 *
 * @example
 * ```ts
 * const isTaken = (error: unknown) => error instanceof NotUnique && error.index === 'email';
 * ```
 */
export class NotUnique extends Error {
  override readonly name = 'NotUnique';

  constructor(
    readonly index: string,
    /** A date or an array comes as JSON. A text is cut after 200 characters. */
    readonly value: string | number,
  ) {
    super(`the value ${asContents(String(value))} of the unique index '${index}' is taken`);
  }
}
