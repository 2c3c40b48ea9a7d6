/**
 * The fast path. Applies a *run*: multicasts that were delivered together, and need nothing but a call of the member's
 * function. What they have in common is looked up once. Without runs, small messages take a fifth more processor time
 * (`npm run bench -- rates`).
 *
 * Invariant: no user can tell a run from the same multicasts one by one. So a run ends as soon as a call has changed
 * anything that was looked up, and pipeline.ts handles whatever is unusual.
 */
import type { Deliveries } from '../../../../lib/events.js';
import { isDiscarding } from '../../../../lib/member-phase.js';
import { isShared } from '../../../storage/codec/pool.js';
import { FirstByte } from '../../../storage/codec/wire-format.js';
import type { Member as ViewMember } from '../../types/views.js';
import { callTrusted, isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { decodePayload } from '../../messages/payload.js';
import { contextOf } from '../calling/context.js';
import { finishDelivery, finishLater } from './delivering.js';
import { failItem, failIfRejected, leaveOutUnreadable } from './failing.js';

/** True if the next of these multicasts, which are the first in the mailbox, may be a part of a run. */
export function isRun(member: LocalMember, among: Deliveries): boolean {
  if (among.request !== null || member.merging || !member.calls.isTrusted) return false;
  if (member.replica.view?.members[among.fromRank] === undefined) return false;
  return (member.multicasts.senders.size === 0 || among.from.id !== member.multicasts.node) && goesOn(member, among);
}

function goesOn(member: LocalMember, { bytes, start, end }: Deliveries): boolean {
  return start < end && bytes[start] !== FirstByte.internal && !isDiscarding(member);
}

/**
 * Applies at most `most` multicasts of a run. Returns a promise if the member has to wait for it, as `applyItem` does.
 */
export function applyRun(member: LocalMember, among: Deliveries, most: number): Promise<void> | undefined {
  const { replica, mailbox } = member;
  const { f } = member.behavior;
  const { bytes, mine } = among;
  const from = replica.view?.members[among.fromRank] as ViewMember;
  /** The buffer of the received frame, once decoding has shown that raw byte messages may be views into it. */
  let shared: ArrayBufferLike | undefined;
  let offset = 0;
  do {
    const item = mailbox.takeAmong(among);
    const { start, end } = item;
    let message: unknown;
    try {
      try {
        if (shared && bytes[start] === FirstByte.raw)
          message = new Uint8Array(shared, offset + start + 1, end - start - 1);
        else {
          message = decodePayload(member, item);
          if (replica.structures && bytes[start] === FirstByte.raw && isShared(bytes)) {
            shared = bytes.buffer;
            offset = bytes.byteOffset;
          }
        }
      } catch (error) {
        return void leaveOutUnreadable(member, item, error);
      }
      const state = callTrusted(member, f, replica.state, message, contextOf(member, item, from, mine, undefined));
      if (isPromise(state))
        return failIfRejected(member, item, message, finishLater(member, item, message, from, state));
      finishDelivery(member, item, message, from, state);
    } catch (error) {
      return failItem(member, item, message, error);
    }
  } while (--most > 0 && !mailbox.isEmpty && mailbox.first === among && goesOn(member, among));
  return undefined;
}
