/** Tells the errors that a mended `upgrade` would have prevented from those of methods (rule U7). */
import type { Thrown } from '../../storage/codec/thrown.js';

/** A mark on such errors, and on their copies at callers: whether a send or timer may wait for the mend. */
export const upgradeErrors = new WeakMap<Error, boolean>();

/** An encoded error, and all those inside it. */
function errorsIn(thrown: Thrown | undefined): Exclude<Thrown, string>[] {
  return typeof thrown === 'object' ? [thrown, ...[thrown.cause, ...(thrown.errors ?? [])].flatMap(errorsIn)] : [];
}

/** True if an encoded error, or one inside it, may wait for the mend. */
export function isOfUpgrade(thrown: Thrown | undefined): boolean {
  return errorsIn(thrown).some((each) => each.$ofUpgrade);
}

/** Lets nobody wait for the mend of an encoded error. It changes its argument. */
export function withoutWaiting(thrown: Thrown): Thrown {
  for (const each of errorsIn(thrown)) if (each.$ofUpgrade) Object.assign(each, { $ofUpgrade: false });
  return thrown;
}
