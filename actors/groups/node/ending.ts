/** How members end when their node leaves. */
import { isGone } from '../../../lib/member-phase.js';
import { NotAMember } from '../errors/errors.js';
import { failUndelivered } from '../queues/receipts.js';
import { deferred } from '../queues/deferred.js';
import { endRequests } from '../queues/requests.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { isInternal } from '../messages/payload.js';
import { endRemote } from '../messages/remote.js';
import { enqueueOver, takeLastWords } from '../member/pipeline/arriving.js';
import { finish } from '../member/lifecycle/lifecycle.js';
import { endHost, leaveMillisMax } from './leave-domain.js';

/** The part of the time to leave that members get to apply what was delivered to them. In milliseconds. */
const applyMillis = 1000;

/** The time at which a leaving node stops waiting for the others to agree on its removal. */
export function consentDeadline({ life }: Host): number {
  return life.departure.deadline - applyMillis;
}

/**
 * Ends the node once it is out of its domain. Its members first apply what was delivered to them, until the time to
 * leave is over.
 */
export async function conclude(host: Host, status: 'left' | 'excluded', error?: Error): Promise<void> {
  const why = error ?? new NotAMember(host.options.domain, 'the node left its domain');
  if (error) host.life.noteFailure(error);
  host.life.becomeLeaving();
  host.incarnation.core = undefined;
  host.incarnation.rekeying?.close();
  endRemote(host, 'this node is not in its domain any more');
  endRequests(host.incarnation.requests, 'this node is not in its domain any more');
  host.clock.ticker.cancel();
  const members = [...host.members.values()];
  for (const member of members) enqueueOver(member, status, why);
  const { runtime } = host;
  const late = deferred();
  const timer = runtime.after(
    Math.max(0, Math.min(host.life.departure.deadline - runtime.now(), leaveMillisMax)),
    late.resolve,
  );
  await Promise.race([Promise.all(members.map(({ life }) => life.left.promise)), late.promise]);
  runtime.cancel(timer);
  for (const member of members) if (!isGone(member)) cutOff(member, status, why);
  endHost(host, error);
}

/** Ends a member whose function may still be running, or which still has messages to apply. */
function cutOff(member: LocalMember, status: 'left' | 'excluded', why: Error): void {
  takeLastWords(member);
  const waiting = [
    ...member.mailbox.takeKinds(['direct']),
    ...member.mailbox.deliveries().filter((item) => !isInternal(item)),
  ];
  const leaves = `this member leaves '${member.group}'`;
  const isBusy = member.batch.state === 'running';
  const remedy = 'make its function quicker, or give leaveDomain a longer grace';
  if (waiting.length > 0) {
    const also = isBusy ? ', and may still be working on one more' : '';
    member.log.warn(`${leaves} with ${waiting.length} messages not applied${also}: ${remedy}`);
  } else if (isBusy) member.log.warn(`${leaves} while it still works on a message: ${remedy}`);
  failUndelivered(member.multicasts, 'its node left before its own member had applied it');
  finish(member, why, status);
}
