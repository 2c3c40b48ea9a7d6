/**
 * A dead-letter list: keeps the messages whose call threw after `BacklogFull` (too many timers or sends), until an
 * operator retries or removes them (rule M12).
 *
 * An old snapshot may lack them. So digests leave the list out, and no call of the user's function depends on the list:
 * a retry contains its message, as a batch of one send whose epoch is the message's id.
 */
import type { Delivery } from '../../../../lib/events.js';
import { failedBytesMax, failedMax } from '../../../../lib/limits.js';
import { retrySource } from '../../../../lib/trace/format.js';
import { internal, kindFire, kindMessage, kindOf, kindSent, unguarded } from '../../../storage/codec/internal.js';
import { messageAt } from '../../../storage/codec/trace-context.js';
import { encodeValue } from '../../../storage/codec/values.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { addFailed, FailedMessages } from '../../host/replica/system-state.js';
import { decodePayload } from '../../messages/payload.js';

/** Called when the function has thrown at a message. Keeps it if the call has met a limit, and then returns true. */
export function keepIfStopped(member: LocalMember, item: Delivery): boolean {
  const { replica, group } = member;
  const why = replica.staged?.overflow;
  if (why === undefined) return false;
  if (kindOf(item.payload) === kindFire && replica.composing.fired?.every) {
    if (!replica.isRecovering) noteOf(member, 'error', 'tick', `'${group}' leaves out a tick that met ${why}`);
    return false;
  }
  const failed = (replica.failed ??= new FailedMessages());
  const payload = new Uint8Array(payloadOf(member, item));
  if (failed.messages.size >= failedMax || failed.bytes + payload.length > failedBytesMax) {
    const what = `'${group}' drops a message that BacklogFull has stopped, ${++failed.dropped} so far`;
    noteOf(
      member,
      'error',
      'dropped failed',
      `${what}: it keeps ${failed.messages.size} already; retry or remove them`,
    );
    return false;
  }
  addFailed(failed, [`${item.time}-${item.position}`, item.time, why, item.request?.wantsReply === true, payload]);
  const what = `'${group}' keeps a message as failed, ${failed.messages.size} so far: see nact-groups failed list ${group}`;
  if (!replica.isRecovering) noteOf(member, 'error', 'failed', what);
  return true;
}

/**
 * A payload that decodes to the same message in any later view. It is made from the delivered bytes, since the function
 * may have changed the decoded message.
 */
function payloadOf(member: LocalMember, item: Delivery): Uint8Array {
  const { structures, composing } = member.replica;
  const { fired } = composing;
  const { payload } = item;
  if (kindOf(payload) === kindSent) return payload;
  if (kindOf(payload) === kindFire && fired)
    return internal(structures ? kindSent : kindMessage, Buffer.from(fired.message, 'latin1'));
  if (structures) return internal(kindSent, encodeValue(decodePayload(member, item, true), member.host.refs));
  return internal(kindMessage, unguarded(payload.subarray(messageAt(payload, 0, payload.length))));
}

/** Forgets the failed message that this multicast retries or removes, if it does. */
export function noteRetried({ replica }: LocalMember, failed: FailedMessages, { from, message }: Delivery): void {
  const cursor = replica.systemState?.cursors.get(from.id);
  if (cursor?.counter.source !== retrySource || message + cursor.offset !== 1) return;
  failed.bytes -= failed.messages.get(cursor.counter.epoch)?.[4].length ?? 0;
  failed.messages.delete(cursor.counter.epoch);
}
