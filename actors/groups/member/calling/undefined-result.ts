/**
 * Keeps the state as it was if the function returns nothing. Either somebody forgot a `return`, or the message comes
 * from a newer version and the function's `switch` has no case for it. Taking `undefined` as the new state would
 * destroy the state at every replica.
 *
 * There is one exception: a state that may begin as `undefined` may become `undefined` again.
 */
import type { Delivery } from '../../../../lib/events.js';
import type { CommonProps } from '../../types/props.js';
import type { LocalMember } from '../../host/local-member.js';
import { logFieldsOf } from '../../host/registry.js';
import { brief, placeOf } from './fault-log.js';

/**
 * True if the state may begin as `undefined`, judging by the actor's function and props. `(state = {}, message) => ...`
 * has a default, so its state begins with that. The result must be the same at all members, whichever of them has
 * bootstrapped the group.
 */
export function beginsUndefined(
  f: (...all: never[]) => unknown,
  { initialState, initialStateFunc }: CommonProps<unknown, unknown>,
): boolean {
  return initialState === undefined && initialStateFunc === undefined && f.length > 0;
}

/** The state after a message for which the function returned nothing. */
export function stateWithout(member: LocalMember, item: Delivery, message: unknown): unknown {
  const { settings, behavior, replica, host, group, ref } = member;
  const { state } = replica;
  if (state === undefined || settings.kind === 'plain') return undefined;
  const count = member.calls.countReturnedNothing();
  const { mayBeUndefined } = behavior;
  // logs only when the count has doubled, because the function may return nothing for every message
  if (mayBeUndefined ? count === 1 : (count & (count - 1)) === 0) {
    const remedy = "to keep the state in such cases, give the actor an 'initialState'";
    const outcome = mayBeUndefined ? `is undefined again, as in the beginning; ${remedy}` : 'stays as it was';
    const times = count === 1 ? '' : `, ${count} times so far`;
    const line = `the function of '${group}' has returned nothing${times}, though it should return the state`;
    host.log.warn(`${line}: its state ${outcome}`, { ...logFieldsOf(ref), ...placeOf(item), received: brief(message) });
  }
  return mayBeUndefined ? undefined : state;
}
