/** Runs the `upgrade` of a state or a row, and tells the errors of stored values that this code cannot read. */
import type { Packed } from '../../storage/codec/packed.js';
import { summaryOf, thrownOf } from '../../storage/codec/thrown.js';
import { unawaited } from '../../groups/host/runtime/unawaited.js';
import { upgradeErrors } from './upgrade-errors.js';
import { CallFailed, errorOf } from './errors.js';

/** A mark on the errors that {@link unreadable} has made. */
const failures = new WeakSet<CallFailed>();
/** A mark on what a user's `upgrade` has thrown: the error that it stands for. */
const failuresByCause = new WeakMap<Error, CallFailed>();

/** True if this code cannot read a stored value. That stays as it is, so other code may. */
export function isUnreadable(error: unknown): error is CallFailed {
  return failures.has(error as CallFailed);
}

/** The error for such a value. Sends and timers that meet it wait for a mend. */
export function unreadable(why: string, options?: ErrorOptions): CallFailed {
  const error = new CallFailed('unknown', why, false, options);
  failures.add(error);
  upgradeErrors.set(error, true);
  return error;
}

/** What a call or a read of a state fails with: the error of an `upgrade` that has thrown, and otherwise this one. */
export function asThrown(error: unknown): unknown {
  if (!isUnreadable(error) || !('cause' in error)) return error;
  const { cause } = error;
  const thrown = Error.isError(cause) ? cause : errorOf(thrownOf(cause));
  failuresByCause.set(thrown, error);
  upgradeErrors.set(thrown, true);
  return thrown;
}

/** Undoes {@link asThrown}, for a message that names the object and the remedy. */
export function asLogged(error: unknown): unknown {
  return failuresByCause.get(error as Error) ?? error;
}

/** One value whose version is not that of the code. */
interface Upgrade {
  /** The value as errors show it. */
  readonly title: string;
  readonly what: 'state' | 'value';
  readonly from: number;
  readonly to: number;
  /** Calls the user's function. */
  readonly run: () => unknown;
}

/** Why the result of an `upgrade` cannot be stored. */
export interface Refused {
  readonly why: string;
}

/** The upgraded value as `store` packs it, or why there is none. */
export function tryUpgrade(upgrade: Upgrade, store: (value: unknown) => Packed | Refused): Packed | CallFailed {
  const { title, what, from, to, run } = upgrade;
  const failed = (why: string, options?: ErrorOptions): CallFailed =>
    unreadable(`${title} has version ${from}, and this code has ${to}: ${why}`, options);
  const remedy = 'deploy a mended upgrade, or remove the object by removeObject or nact-groups actor remove';
  if (from > to) return failed('start the newer program');
  try {
    const value = unawaited(run());
    if (value === undefined || value instanceof Promise) {
      return failed(
        `upgrade must return a ${what} for it, and no promise; if there is none, bring it back until the migration`,
      );
    }
    const stored = store(value);
    return typeof stored === 'object' && 'why' in stored ? failed(`${stored.why}; ${remedy}`) : stored;
  } catch (cause) {
    return failed(`upgrade has thrown (${summaryOf(cause)}); ${remedy}`, { cause });
  }
}

/** Undefined if `read` meets a value that this code cannot read. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}
