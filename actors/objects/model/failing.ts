/** How objects and their gateway log failures. */

/** The key of a {@link CallTitle} in the result of `spawnObjects`. */
export const titleOfCall = Symbol('titleOfCall');

/** Names an object, and perhaps a method and its user, as the log shows them. */
export type CallTitle = (key: string, method?: string, user?: { readonly id: string }) => string;

/** True for the 1st, 2nd, 4th, 8th failure in a row and so on. A loop that logs only these never floods the log. */
export function isWorthLogging(failures: number): boolean {
  return (failures & (failures - 1)) === 0;
}
