/** The error for all that goes wrong with the files in a node's `directory`. */

/**
 * A node cannot use a file or a folder in its `directory`. The message names the cause and the remedy.
 *
 * @example
 * ```ts
 * try {
 *   await ready(system);
 * } catch (error) {
 *   if (!(error instanceof DiskFailed)) throw error;
 *   console.error(`look at ${error.file}: ${error.why}`);
 * }
 * ```
 */
export class DiskFailed extends Error {
  override readonly name = 'DiskFailed';
  constructor(
    /** The path of the file or folder. */
    readonly file: string,
    /** The cause and the remedy. */
    readonly why: string,
    /** Where the damaged part begins, in bytes from the start of the file; undefined if nothing is damaged. */
    readonly offset?: number,
  ) {
    super(`'${file}'${offset === undefined ? '' : ` at offset ${offset}`}: ${why}`);
  }
}
