/** How a call of an object fails. */
import { revive, type Thrown } from '../common/thrown.js';

/**
 * The library has ended a call. What a method throws reaches its caller in place of this.
 *
 * @example
 * ```ts
 * const isUncertain = (error: unknown) => error instanceof CallFailed && error.mayHaveTakenEffect;
 * ```
 */
export class CallFailed extends Error {
  override readonly name = 'CallFailed';

  constructor(
    /** The cause: see docs/errors.md. */
    readonly code:
      | 'timeout'
      | 'unavailable'
      | 'busy'
      | 'time-limit'
      | 'too-large'
      | 'cycle'
      | 'conflict'
      | 'unknown'
      | 'ended',
    message: string,
    /** True if the outcome is unknown: the call may have committed, or may still. */
    readonly mayHaveTakenEffect = false,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

const classes = { CallFailed, RangeError, ReferenceError, SyntaxError, TypeError, URIError };

/** The error for a caller. It has its class if that is one of JavaScript's, or {@link CallFailed}. */
export function errorOf(thrown: Thrown): Error {
  const error = typeof thrown === 'string' ? new Error(thrown) : (revive(thrown) as Error);
  if (Object.hasOwn(classes, error.name)) Object.setPrototypeOf(error, classes[error.name as 'TypeError'].prototype);
  return error;
}
