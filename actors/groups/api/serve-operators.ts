/** Lets code on top of groups answer operators. */
import type { Ref } from 'nact';
import type { OperatorAction } from '../types/operating.js';
import { hostOf } from '../host/registry.js';
import { offer } from '../admin/serving.js';

/**
 * Lets operators ask this node for these actions, while it has a member of the group. The node asks `authorize` before
 * each action, logs each change, and carries out no request twice. The result ends the offer.
 *
 * The tools offer their actions in this way. `nact-groups group run` asks for yours. Throws {@link NotInDomain}.
 *
 * @example
 * ```ts
 * serveOperators(system, 'stock', {
 *   count: { run: (sku: string) => read(stock, (state) => state[sku] ?? 0) },
 * });
 * ```
 */
export function serveOperators(
  system: Ref<never>,
  group: string,
  actions: Readonly<Record<string, OperatorAction>>,
): () => void {
  return offer(hostOf(system), group, actions);
}
