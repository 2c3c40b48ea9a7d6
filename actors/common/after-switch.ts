/** How objects and sharded maps tell `spawnSharded` that they run only in a domain that has switched (rule V15). */
const key = Symbol('onlyAfterSwitch');

/** The props that say so. */
export const onlyAfterSwitch = { [key]: true };

/** True for props that include {@link onlyAfterSwitch}. */
export function isOnlyAfterSwitch(props: object): boolean {
  return key in props;
}
