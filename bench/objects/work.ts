/** The loads that the objects get. */

/** The size of a state, unless a row is about sizes. */
export const stateBytes = 100;

/** The key that is hot, or hangs. */
export const hotKey = 'hot';

/** So many keys await something for so many milliseconds. */
export const slow = { keys: 1000, millis: 50 } as const;

/** The keys of each size, and the calls to them that are under way. A megabyte for each must fit into memory. */
export const sized = { keys: 64, lanes: 16 } as const;

/** One object serves orders in so many milliseconds each. A short `timeout` lets an overload take hold soon. */
export const sale = { serviceMillis: 10, timeout: 3000, lanes: 8, loads: [2, 10] } as const;

/** Some keys: the hot one, others of its shard, keys of any shard with states of so many bytes, or small ones with a schema. */
export type Target = 'hot' | 'neighbours' | number | 'checked';

/** Keeps so many calls under way. Only one process may call a target, since it checks the answers by itself. */
export interface Load {
  readonly target: Target;
  readonly lanes: number;
}
