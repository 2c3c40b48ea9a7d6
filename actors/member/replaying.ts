/** Applies a view or a message for the state alone: there are no events, replies or receipts. */
import { must } from '../../lib/assert.js';
import type { Delivery, ViewInfo } from '../../lib/events.js';
import { call, isPromise } from '../host/calls.js';
import type { LocalMember } from '../host/host.js';
import { decodePayload, isInternal, takeInternal } from '../messages/payload.js';
import { contextOf } from './context.js';
import { stateWithout } from './returned.js';

/** Calls `onView` for the member's current view. Throws or rejects as that does. */
export function applyView(member: LocalMember, info: ViewInfo): Promise<void> | undefined {
  const { behavior, membership } = member;
  const { view, state } = membership;
  if (!behavior.onView || !view) return undefined;
  const result = call(
    member,
    behavior.onView,
    state,
    view,
    contextOf(member, info, view.coordinator, false, undefined),
  );
  return adopt(member, result, () => state);
}

/** Calls the actor's function. Throws or rejects as that does. */
export function applyMessage(member: LocalMember, item: Delivery): Promise<void> | undefined {
  if (item.request?.repeated) return undefined;
  if (isInternal(item)) return void takeInternal(member, item);
  const { view, state } = member.membership;
  const message = decodePayload(member, item);
  const ctx = contextOf(member, item, must(view?.members[item.fromRank], 'the sender'), false, undefined);
  return adopt(member, call(member, member.behavior.f, state, message, ctx), () => stateWithout(member, item, message));
}

function adopt(member: LocalMember, result: unknown, otherwise: () => unknown): Promise<void> | undefined {
  if (isPromise(result)) return result.then((state) => adopt(member, state, otherwise));
  member.membership.state = result === undefined ? otherwise() : result;
  return undefined;
}
