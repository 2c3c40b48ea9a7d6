/** Types that only steer the compiler's inference. */

/**
 * Lets the compiler infer a type from a value, and then demands nothing.
 *
 * @inline
 */
export type Inferred<Given> = [Given] extends [unknown] ? unknown : Given;

/**
 * A value about which the compiler asks nothing.
 *
 * @inline
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type Any = any;
