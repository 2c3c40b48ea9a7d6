/**
 * The format of a member's reply. The first byte says whether the rest is a value, in the group's codec, or the reason why there is none.
 *
 * A member sends such a reason if its function threw, if its reply cannot be sent, or if it cannot read the message. Without it the asker
 * would go on waiting, because the member is still in the group.
 */
import type { RequestHead, RequestId } from '../../../lib/events.js';
import { replyBytesMax, replyReasonLengthMax } from '../../../lib/limits.js';
import { isGone } from '../../../lib/member-phase.js';
import { messageOfThrown } from '../../storage/codec/thrown.js';
import { withFirst } from '../../storage/codec/pool.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import { MessageTooLarge, NotEncodable } from '../errors/errors.js';
import { tell } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';

const valueMark = 0;
const failureMark = 1;
const movedMark = 2;
const heldMark = 3;

const verdicts = { moved: Uint8Array.of(movedMark), held: Uint8Array.of(heldMark) };

/**
 * Replies to a request, and returns the payload. `me` is the node's id when it delivered the request. In a later incarnation the reply is too
 * late, and is dropped.
 *
 * Throws {@link NotEncodable}, {@link MessageTooLarge}, and whatever the codec throws. In these cases the asker learns that there is no
 * reply.
 */
export function sendReply(
  member: LocalMember,
  me: string,
  request: RequestId,
  value: unknown,
  isSpare: boolean,
): Uint8Array {
  try {
    const payload = encodedReply(member, value);
    send(member, me, request, payload, isSpare);
    return payload;
  } catch (error) {
    sendFailure(member, me, request, `its reply cannot be sent: ${messageOfThrown(error)}`);
    throw error;
  }
}

/** Tells the asker why this member does not reply. */
export function sendFailure(member: LocalMember, me: string, request: RequestId, why: string): void {
  send(member, me, request, withFirst(failureMark, Buffer.from(why.slice(0, replyReasonLengthMax))));
}

/**
 * Tells a client whether the group holds the shard of its request (rule Z17). A *spare* reply is one that another
 * member probably gives too, and may be delayed. *Moved* is never spare, so no later reply of this member overtakes it.
 */
export function sendVerdict(
  member: LocalMember,
  request: RequestHead,
  verdict: keyof typeof verdicts,
  isContact: boolean,
): void {
  const { me, isRecovering } = member.replica;
  const isSpare = verdict === 'held' && request.wantsOne && !isContact;
  if (me && !isRecovering) send(member, me.id, request, verdicts[verdict], isSpare);
}

/** True for the reply of a group that does not hold the request's shard. */
export function isMoved(payload: Uint8Array): boolean {
  return payload[0] === movedMark;
}

/** The bytes of a reply. Throws if it cannot be sent. */
export function encodedReply(member: LocalMember, value: unknown): Uint8Array {
  const bytes = member.codec.encode(value);
  const limit = Math.min(member.host.options.messageBytesMax, replyBytesMax) - 1;
  if (bytes.length > limit)
    throw new MessageTooLarge(bytes.length, limit, bytes.length < replyBytesMax ? undefined : 'effect');
  if (bytes.length === 0) throw new NotEncodable('reply', 'the codec gave no bytes');
  return withFirst(valueMark, bytes);
}

function send(
  member: LocalMember,
  me: string,
  { client, number }: RequestId,
  payload: Uint8Array,
  isSpare = false,
): void {
  const { host, group, log } = member;
  if (host.incarnation.id !== me || isGone(member)) {
    log.debug(`a reply to ${client}:${number} comes too late: this member of '${group}' has left since`);
    return;
  }
  const last = host.inbox.events.at(-1);
  const isAlike = last?.kind === 'reply' && last.group === group && last.isSpare === isSpare;
  if (isAlike && last.request.client === client && last.request.number + last.payloads.length === number)
    last.payloads.push(payload);
  else tell(host, { kind: 'reply', group, request: { client, number }, payloads: [payload], isSpare });
}

/** Decodes a member's reply: its value, or the reason why there is none. */
export function readReply(codec: Codec, payload: Uint8Array): { readonly value: unknown } | { readonly why: string } {
  const mark = payload[0];
  const rest = payload.subarray(1);
  if (mark === failureMark) return { why: Buffer.from(rest).toString() };
  if (mark === movedMark) return { why: 'the message is for another shard: send it through .of(key)' };
  if (mark !== valueMark) return { why: 'its reply is malformed' };
  try {
    return { value: codec.decode(rest) };
  } catch (error) {
    return { why: `its reply cannot be decoded: ${messageOfThrown(error)}` };
  }
}
