/** How objects and sharded maps tell `spawnSharded` that they run only in a domain that has switched (rule V15). */

/** The key of that prop, whose value is true. */
export const onlyAfterSwitch = Symbol('onlyAfterSwitch');
