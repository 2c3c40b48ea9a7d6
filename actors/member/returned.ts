/**
 * Keeps the state as it was if the function returns nothing. Either somebody forgot a `return`, or the message comes
 * from a newer version and the function's `switch` has no case for it. Taking `undefined` as the new state would
 * destroy the state at every replica.
 *
 * There is one exception: a state that may begin as `undefined` may become `undefined` again.
 */
import type { Delivery } from '../../lib/events.js';
import type { LocalMember } from '../host/host.js';
import { logFieldsOf } from '../host/registry.js';
import type { CommonProps } from '../types/props.js';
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
  const { settings, behavior, membership } = member;
  const { state } = membership;
  if (state === undefined || settings.kind === 'plain') return undefined;
  member.returnedNothing += 1;
  if (behavior.mayBeUndefined) {
    if (member.returnedNothing === 1)
      say(member, item, message, `its state is undefined again, as in the beginning; ${remedy}`);
    return undefined;
  }
  say(member, item, message, 'its state stays as it was');
  return state;
}

const remedy = "to keep the state in such cases, give the actor an 'initialState'";

/** Logs only when the count has doubled, because the function may return nothing for every message. */
function say(
  { host, group, ref, returnedNothing }: LocalMember,
  item: Delivery,
  message: unknown,
  outcome: string,
): void {
  if ((returnedNothing & (returnedNothing - 1)) !== 0) return;
  const times = returnedNothing === 1 ? '' : `, ${returnedNothing} times so far`;
  const line = `the function of '${group}' has returned nothing${times}, though it should return the state: ${outcome}`;
  host.log.warn(line, { ...logFieldsOf(ref), ...placeOf(item), received: brief(message) });
}
