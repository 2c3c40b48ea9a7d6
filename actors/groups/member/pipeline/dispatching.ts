/** The steps of a `dispatch` to a member, up to messages/sending.ts. pipeline.ts has their order. */
import { Nobody } from 'nact';
import type { LocalMember } from '../../host/local-member.js';
import { holdMessage } from '../../messages/backpressure.js';
import { send } from '../../messages/sending.js';
import { noteDrop } from '../answering/flushes.js';

/** Multicasts the message in the group's order, and remembers who has sent it, for `ctx.sender`. */
export function sendDispatch(member: LocalMember, message: unknown, sender: unknown): void {
  const number = send(member, message, member.settings.order, false, true);
  if (sender !== undefined && !(sender instanceof Nobody)) member.multicasts.senders.set(number, sender);
}

/** Backpressure: queues a copy of the message until a slow target has caught up with the group's `ctx.send` calls. */
export function holdDispatch(member: LocalMember, message: unknown, sender: unknown): void {
  const go = (copy: unknown) => sendDispatch(member, copy, sender);
  holdMessage(member, message, { order: member.settings.order, isDispatch: true }, go, (error) =>
    noteDropped(member, error),
  );
}

/** Reports a message that the member has refused: in the log, as a status, and by the next `flush`. */
export function noteDropped(member: LocalMember, { message }: Error): void {
  member.dropped += 1;
  noteDrop(member, `a dispatch was dropped: ${message}`);
  // logs only when the count has doubled, so that a program that sends too much does not fill its log
  if ((member.dropped & (member.dropped - 1)) !== 0) return;
  const why = `${member.dropped} dispatched so far dropped: ${message}`;
  member.log.error(why);
  const { subject, status } = member.stream;
  subject.next({ kind: 'status', status, why });
}
