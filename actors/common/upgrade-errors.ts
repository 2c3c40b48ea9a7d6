/** Tells the errors that a mended `upgrade` would have prevented from those of methods (rule U7). */
import type { Thrown } from './thrown.js';

/** Their copies at callers are here too. */
export const upgradeErrors = new WeakSet<Error>();

/** An encoded error, and all those inside it. */
function errorsIn(thrown: Thrown | undefined): Exclude<Thrown, string>[] {
  return typeof thrown === 'object' ? [thrown, ...[thrown.cause, ...(thrown.errors ?? [])].flatMap(errorsIn)] : [];
}

/** True if an encoded error, or one inside it, is among the {@link upgradeErrors}. */
export function isOfUpgrade(thrown: Thrown | undefined): boolean {
  return errorsIn(thrown).some((each) => each.$ofUpgrade);
}

/** Makes an encoded error an ordinary one, in place. */
export function unmarked(thrown: Thrown): Thrown {
  for (const each of errorsIn(thrown)) Reflect.deleteProperty(each, '$ofUpgrade');
  return thrown;
}
