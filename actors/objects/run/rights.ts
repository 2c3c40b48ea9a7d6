/** `rightsChanged`: tells all gateways to judge a user's subscriptions again. */
import type { Ref } from 'nact';
import { invalidData } from '../../groups/errors/checks.js';
import { GatewayGroup } from '../client/gateway-group.js';
import type { ObjectContext } from '../model/types.js';
import { RunContext } from './context.js';

/**
 * Says that a user's rights have changed. Within a second, every gateway ends that user's streams. The user's pages then
 * subscribe again, so `authenticate`, `allow` and `range` judge them anew. In a method, pass `ctx`: the word then commits
 * with the method's changes. Throws `InvalidOption`.
 *
 * @example
 * ```ts
 * const member = defineObject({
 *   state: () => ({ team: '' }),
 *   methods: {
 *     move(ctx, team: string) {
 *       ctx.state.team = team;
 *       rightsChanged(ctx, ctx.key);
 *     },
 *   },
 * });
 * ```
 */
export function rightsChanged(ctx: Pick<ObjectContext<unknown>, 'key' | 'afresh'>, userId: string): void;
/** Elsewhere, call it after the change. It resolves when the gateways have the word. */
export function rightsChanged(system: Ref<never>, userId: string): Promise<void>;
export function rightsChanged(from: unknown, userId: string): Promise<void> | void {
  if (typeof userId !== 'string')
    throw invalidData('the second argument of rightsChanged', "a user's id, as a string", userId);
  if (from instanceof RunContext) return RunContext.tellGateways(from, userId);
  return GatewayGroup.of(from as Ref<never>).send(userId);
}
