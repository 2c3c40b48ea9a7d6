/** Runs the `upgrade` of a state or a row. */
import { types } from 'node:util';
import type { Packed } from '../../common/packing.js';
import { summaryOf } from '../../common/thrown.js';
import { upgradeErrors } from '../../common/upgrade-errors.js';
import { CallFailed } from './errors.js';

const failures = new WeakSet<CallFailed>();
const failuresByCause = new WeakMap<Error, CallFailed>();

/** True if this code cannot read a stored value. That stays as it is, so other code may. */
export function isFailedUpgrade(error: unknown): error is CallFailed {
  return failures.has(error as CallFailed);
}

/** What a call or a read of a state fails with: the error of an `upgrade` that has thrown, and otherwise this one. */
export function asThrown(error: unknown): unknown {
  if (!isFailedUpgrade(error) || !('cause' in error)) return error;
  const { cause } = error;
  const thrown = cause instanceof Error || types.isNativeError(cause) ? cause : new Error(summaryOf(cause));
  failuresByCause.set(thrown, error);
  upgradeErrors.set(thrown, true);
  return thrown;
}

/** Undoes {@link asThrown}, for a message that names the object and the remedy. */
export function asLogged(error: unknown): unknown {
  return failuresByCause.get(error as Error) ?? error;
}

/** One value whose version is not that of the code. */
export interface Upgrade {
  /** The value as errors show it. */
  readonly title: string;
  readonly what: 'state' | 'value';
  readonly from: number;
  readonly to: number;
  /** Calls the user's function. */
  readonly run: () => unknown;
}

/** The upgraded value as `store` packs it, or why there is none. */
export function tryUpgrade(upgrade: Upgrade, store: (value: unknown) => Packed): Packed | CallFailed {
  const { title, what, from, to, run } = upgrade;
  const failed = (why: string, options?: ErrorOptions): CallFailed => {
    const text = `${title} has version ${from}, and this code has ${to}: ${why}`;
    const error = new CallFailed('unknown', text, false, options);
    failures.add(error);
    upgradeErrors.set(error, true);
    return error;
  };
  if (from > to) return failed('start the newer program');
  try {
    const value = run();
    if (value !== undefined && !(value instanceof Promise)) return store(value);
    value?.catch(() => undefined);
    return failed(`upgrade must return a ${what} for it, and no promise`);
  } catch (cause) {
    const remedy = 'deploy a mended upgrade, or remove the object by removeObject or nact-groups actor remove';
    return failed(`upgrade has thrown (${summaryOf(cause)}); ${remedy}`, { cause });
  }
}

/** Undefined if `read` meets a value that this code cannot upgrade. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch (error) {
    if (isFailedUpgrade(error)) return undefined;
    throw error;
  }
}
