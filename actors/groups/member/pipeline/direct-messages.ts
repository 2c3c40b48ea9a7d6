/**
 * Messages to one member of a group. They have no place in the group's order, so they must not change a replicated
 * state.
 */
import type { GroupItem } from '../../../../lib/events.js';
import { isDiscarding } from '../../../../lib/member-phase.js';
import { isPromise, call } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { memberMaker } from '../../messages/references.js';
import { contextOf, directOf } from '../calling/context.js';
import { commitCall } from '../calling/outcome.js';
import { lendToDirect } from '../repairing/mutation-guard.js';
import { failIfRejected, failItem, leaveOutUnreadable } from './failing.js';

type Direct = Extract<GroupItem, { kind: 'direct' }>;

/** Decodes a direct message and gives it to `onDirect`. Returns a promise if the next item has to wait. */
export function applyDirect(member: LocalMember, item: Direct): Promise<void> | undefined {
  if (isDiscarding(member)) return undefined;
  let message: unknown;
  try {
    message = member.codec.decode(item.payload);
  } catch (error) {
    return void leaveOutUnreadable(member, item, error);
  }
  try {
    const pending = callOnDirect(member, item, message);
    return pending && failIfRejected(member, item, message, pending);
  } catch (error) {
    return failItem(member, item, message, error);
  }
}

/**
 * Calls `onDirect` for a message to this member alone. Without an `onDirect`, the message is dropped and the log says
 * so.
 */
function callOnDirect(member: LocalMember, item: Direct, message: unknown): Promise<void> | undefined {
  const { onDirect } = member.behavior;
  if (!onDirect) {
    const what = `a direct message from ${item.from.name} is dropped: '${member.group}' has no onDirect`;
    noteOf(member, 'warn', 'direct', what);
    return undefined;
  }
  if (!member.replica.view) return undefined;
  const from =
    member.replica.view.members.find(({ id }) => id === item.from.id) ??
    memberMaker(member.host, member.group)(item.from);
  const ctx = contextOf(member, directOf(member), from, true);
  const result = lendToDirect(member, (state) => call(member, onDirect, state, message, ctx));
  return adopt(member, result, member.settings.kind === 'plain');
}

/** Stores the state that `onDirect` returned, if it returned one. `counts`: false if the result must be ignored. */
function adopt(member: LocalMember, result: unknown, counts: boolean): Promise<void> | undefined {
  if (isPromise(result)) return result.then((state) => void adopt(member, state, counts));
  commitCall(member, counts && result !== undefined ? result : member.replica.state);
  return undefined;
}
