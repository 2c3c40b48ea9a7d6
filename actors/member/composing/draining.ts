/** Lets a node that leaves its domain wait for the sends of its groups in memory: it may have their last replica. */
import { isSettled } from '../../../lib/member/phase.js';
import { hasPending } from '../../host/hidden-state.js';
import type { LocalMember } from '../../host/host.js';
import { markSent, sentBefore } from '../../queues/receipts.js';
import type { SendLog } from '../../queues/send-log.js';
import { absenceOf } from './transmitting.js';

/** The wait looks this often, in milliseconds. */
const lookMillis = 5;

/**
 * Resolves when the member has applied what it has now, and the targets that exist have confirmed the sends of that.
 * Undefined if there is nothing to wait for.
 */
export function untilConfirmed(member: LocalMember): Promise<void> | undefined {
  const { membership, host, outbox, mailbox } = member;
  if (member.isDurable || !maySend(member)) return undefined;
  const [mark, enqueued] = [markSent(outbox), mailbox.enqueued];
  let ends: { readonly target: string; readonly log: SendLog; readonly last: number }[] | undefined;
  const isDone = (): boolean => {
    if (member.membership !== membership || !isSettled(member) || host.phase !== 'running') return true;
    if (host.incarnation.core?.quorate !== true) return true;
    if (!sentBefore(outbox, mark) || mailbox.applied < enqueued) return false;
    ends ??= [...(membership.hidden?.outboxes ?? [])].flatMap(([target, logs]) =>
      logs.map((log) => ({ target, log, last: log.last })),
    );
    return ends.every(({ target, log, last }) => log.confirmed >= last || absenceOf(member, target) !== undefined);
  };
  if (isDone()) return undefined;
  return new Promise((resolve) => {
    const look = (): void => (isDone() ? resolve() : void host.runtime.after(lookMillis, look, 'background'));
    look();
  });
}

/** Before a group's first send, only the text of its function can tell. Other groups leave without a wait. */
function maySend({ membership, settings, behavior }: LocalMember): boolean {
  if (settings.kind === 'plain') return false;
  return membership.hidden !== undefined || /\bsend\b/.test(Function.prototype.toString.call(behavior.f));
}

/** Called when a member ends. Logs what is lost with the last replica of a group in memory. */
export function warnOfLost({ membership: { hidden, view }, isDurable, group, log }: LocalMember): void {
  if (!hidden || !hasPending(hidden) || isDurable || view?.members.length !== 1) return;
  const targets = hidden.unconfirmed > 0 ? ` (to ${[...hidden.outboxes.keys()].slice(0, 5).join(', ')})` : '';
  log.warn(
    `the last member of '${group}' leaves with ${hidden.timers.size} pending timers and ${hidden.unconfirmed} ` +
      `unconfirmed sends${targets}; give it durable: true to keep them`,
  );
}
