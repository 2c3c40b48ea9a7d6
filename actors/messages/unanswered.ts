/**
 * Tells the asker at once that a member will not reply, so that the asker need not wait until its time is up.
 *
 * A function may keep its context and reply long after it has returned. So a missing reply proves nothing, unless the function takes no
 * context at all. The function's parameters show that.
 */
import type { Delivery } from '../../lib/events.js';
import { AskFailed, notYet } from '../types/errors.js';
import { tell, type LocalMember } from '../host/host.js';
import type { NactRef } from '../host/nact-internals.js';
import { sendFailure } from './replies.js';

/** An arrow or an ordinary function with plain parameters, without defaults and patterns. Its `length` then counts a third parameter. */
const plainArrow = /^(?:async\s*)?(?:\(([^()=]*)\)|[\w$]+)\s*=>/;
const plainFunction = /^(?:async\s+)?function\b[^(]*\(([^()=]*)\)/;
/**
 * Words with which an ordinary function can reach its third argument without a name for it. `native code` is the text of functions that
 * `bind` made: what they do is unknown.
 */
const unnamed = /\b(?:arguments|this|eval|native code)\b/;

/** False if a member's function certainly cannot reply. True if it can, or if that is unclear. */
export function mayReply(f: (...all: never[]) => unknown): boolean {
  if (f.length > 2) return true;
  const text = Function.prototype.toString.call(f);
  const head = plainArrow.exec(text) ?? (unnamed.test(text) ? null : plainFunction.exec(text));
  return head === null || head[0].includes('...');
}

/** Tells the asker that this member will not reply, and why. Has no effect if the member has replied already. */
export function excuse(member: LocalMember, { request }: Delivery, why: string): void {
  if (request?.wantsReply && member.membership.me) sendFailure(member, member.membership.me.id, request, why);
}

/** Tells the asker that this member's function has returned and cannot reply. Other members may still reply. */
export function noteUnreplied({ host, group, membership }: LocalMember, { request }: Delivery): void {
  if (!request?.wantsReply || membership.me?.id !== host.incarnation.id) return;
  tell(host, { kind: 'silent', group, request: { client: request.client, number: request.number }, why: notYet });
}

/** If a `query` on this node waits for the answer to this message, returns a function that rejects it. */
export function querierOf(
  { outbox, host, group }: LocalMember,
  { from, message }: Delivery,
): ((why: string) => void) | undefined {
  if (from.id !== outbox.node) return undefined;
  const sender = outbox.senders.get(message) as NactRef | undefined;
  if (sender?.type !== 'temp') return undefined;
  const waiting = host.system.tempReferences.get(sender.id as number);
  return (why) => waiting?.reject?.(new AskFailed(group, why, [], [], true));
}
