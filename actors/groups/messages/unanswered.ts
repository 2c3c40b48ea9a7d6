/**
 * Tells the asker that a member will not reply, so that the asker need not wait until its time is up.
 *
 * A function may keep its context and reply long after it has returned. So a missing reply proves nothing. Nor does the function's
 * `length`, which hides rest and default parameters: it only decides how an ask ends when its time is up.
 */
import type { Delivery } from '../../../lib/events.js';
import { isAwaited } from '../../../lib/multicasts/request-head.js';
import { seemsMute } from '../../../lib/requests/answers.js';
import { AskFailed } from '../errors/errors.js';
import { tell } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import type { NactRef } from '../host/nact/nact-internals.js';
import { sendFailure } from './replies.js';

/** False for a function of state and message alone. An ordinary function also has the context as `this`. */
export function mayReply(f: (...all: never[]) => unknown): boolean {
  return f.length !== 2 || Object.hasOwn(f, 'prototype');
}

/** Tells the asker that this member will not reply, and why. Has no effect if the member has replied already. */
export function excuse(member: LocalMember, { request }: Delivery, why: string): void {
  if (request && isAwaited(request) && member.replica.me) sendFailure(member, member.replica.me.id, request, why);
}

/** Tells the asker that this member's function has returned and will probably not reply. */
export function noteUnreplied({ host, group, replica }: LocalMember, { request }: Delivery): void {
  if (!request?.wantsReply || replica.me?.id !== host.incarnation.id) return;
  const { client, number } = request;
  tell(host, { kind: 'silent', group, request: { client, number }, why: seemsMute });
}

/** If a `query` on this node waits for the answer to this message, returns a function that rejects it. */
export function querierOf(
  { multicasts, host, group }: LocalMember,
  { from, message }: Delivery,
): ((why: string) => void) | undefined {
  if (from.id !== multicasts.node) return undefined;
  const sender = multicasts.senders.get(message) as NactRef | undefined;
  if (sender?.type !== 'temp') return undefined;
  const waiting = host.system.tempReferences.get(sender.id as number);
  return (why) => waiting?.reject?.(new AskFailed(group, why, [], [], true));
}
