/** What code on top of groups offers to operators. */

/**
 * Something that an operator can ask a node to do in a group: see {@link serveOperators}.
 *
 * @example
 * ```ts
 * const restock: OperatorAction<Change> = {
 *   changes: ({ sku, n }) => `adds ${n} of ${sku}`,
 *   run: async (change) => void (await multicast(stock, change).delivered),
 * };
 * ```
 */
export interface OperatorAction<Args = never> {
  /** Says for the log what the action changes, such as `deletes the key 'tea'`. Leave it out if the action only reads. */
  readonly changes?: (args: Args) => string;
  /** Does it. The arguments come from another process, so check them. The operator gets the result, or the error's message. */
  readonly run: (args: Args) => unknown;
}
