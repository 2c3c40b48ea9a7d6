/** Applies a view or a message to the state only, as in a log replay: there are no events, replies or receipts. */
import { must } from '../../../../lib/assert.js';
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import { kindHold, kindOf } from '../../../storage/codec/internal.js';
import { call, isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { decodePayload, isInternal, takeInternal } from '../../messages/payload.js';
import { applySwitch, isSwitch } from '../versions/switching.js';
import { enterView } from '../composing/effects.js';
import { keepIfStopped, noteRetried } from '../composing/failed-messages.js';
import { takeHold } from '../composing/hold.js';
import { isIndirect, noMessage, takeBookkeeping, takeIndirect } from '../composing/receiving.js';
import { contextOf } from './context.js';
import { commitCall } from './outcome.js';
import { stateWithout } from './undefined-result.js';

/** Calls `onView` for the member's current view, and passes on its error or rejection. */
export function applyView(member: LocalMember, info: ViewInfo): Promise<void> | undefined {
  const { behavior, replica } = member;
  const { view, state } = replica;
  enterView(member, info);
  if (!behavior.onView || !view) return undefined;
  const result = call(member, behavior.onView, state, view, contextOf(member, info, view.coordinator, false));
  return adopt(member, result, () => state);
}

/** Calls the actor's function, and passes on its error or rejection. */
export function applyMessage(member: LocalMember, item: Delivery): Promise<void> | undefined {
  if (item.request?.repeated) return undefined;
  if (isSwitch(item)) return applySwitch(member, item);
  if (isInternal(item) && !isIndirect(item)) return void applyInternal(member, item);
  const { view, state } = member.replica;
  const message = messageIn(member, item);
  if (message === noMessage) return undefined;
  const ctx = contextOf(member, item, must(view?.members[item.fromRank], 'the sender'), false);
  const fail = (error: unknown): never => {
    keepIfStopped(member, item);
    throw error;
  };
  try {
    const result = call(member, member.behavior.f, state, message, ctx);
    return adopt(member, result, () => stateWithout(member, item, message))?.catch(fail);
  } catch (error) {
    return fail(error);
  }
}

/**
 * The message that a multicast brings the actor's function, or `noMessage`. Call it once for each multicast: it
 * advances timers and deduplication counters. Throws {@link NotDecodable}.
 */
export function messageIn(member: LocalMember, item: Delivery): unknown {
  if (member.replica.failed) noteRetried(member, member.replica.failed, item);
  return isIndirect(item) ? takeIndirect(member, item) : decodePayload(member, item);
}

/** Applies an internal multicast that brings no message. Throws {@link NotDecodable}. */
export function applyInternal(member: LocalMember, item: Delivery): void {
  if (kindOf(item.payload) === kindHold) return takeHold(member, item);
  takeInternal(member, item);
  takeBookkeeping(member, kindOf(item.payload), item);
}

function adopt(member: LocalMember, result: unknown, otherwise: () => unknown): Promise<void> | undefined {
  if (isPromise(result)) return result.then((state) => adopt(member, state, otherwise));
  commitCall(member, result === undefined ? otherwise() : result);
  return undefined;
}
