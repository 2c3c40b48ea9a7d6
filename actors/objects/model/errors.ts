/** How a call of an object fails. */
import { ErrorClasses } from '../../groups/errors/classes.js';
import { errorOfText, revive, type Reviver, type Thrown } from '../../storage/codec/thrown.js';
import { NotUnique } from './not-unique.js';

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
  /** The inner calls and steps of the failed method that have taken effect, or may have. At most 100 are named. */
  declare readonly tookEffect?: readonly string[];

  constructor(
    /** The cause: see docs/reference/errors.md. */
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

/** Some titles for a message. */
export function listed(titles: readonly string[]): string {
  const shown = titles.slice(0, 5).join(', ');
  return titles.length > 5 ? `${shown} and ${titles.length - 5} more` : shown;
}

/** The failure of a call whose inner calls have taken effect. */
export function failedAfter(code: CallFailed['code'], why: string, tookEffect: readonly string[]): CallFailed {
  const effects = tookEffect.length > 0 ? `. These took effect: ${listed(tookEffect)}` : '';
  return Object.assign(new CallFailed(code, why + effects, true), { tookEffect: tookEffect.slice(0, 100) });
}

/** The classes that only objects throw. */
export const ownErrors = { CallFailed, NotUnique };

/** The classes that no definition has to list. */
export const ownClasses = new ErrorClasses(ownErrors);

/** The method by which an object's ref gives the error classes of its type. */
export const errorClassesOf = Symbol('errorClassesOf');

/** The method by which it gives only those that its definitions list. */
export const listedErrorsOf = Symbol('listedErrorsOf');

/** The error for a caller. */
export function errorOf(thrown: Thrown, reviver: Reviver = ownClasses): Error {
  const error = typeof thrown === 'string' ? errorOfText(thrown) : (revive(thrown, reviver) as Error);
  // any error may call itself so
  if (error instanceof CallFailed && !Array.isArray(error.tookEffect)) Reflect.deleteProperty(error, 'tookEffect');
  return error;
}
