/** Lets a node that leaves its domain wait for the sends of its groups in memory: it may have their last replica. */
import { isSettled } from '../../../lib/member/phase.js';
import { hasPending } from '../../host/hidden-state.js';
import type { LocalMember } from '../../host/host.js';
import { absenceOf } from './transmitting.js';

/** The wait looks this often, in milliseconds. */
const lookMillis = 5;

/** Resolves when the targets that exist have confirmed the sends so far. Undefined if there is nothing to wait for. */
export function untilConfirmed(member: LocalMember): Promise<void> | undefined {
  const { membership, host } = member;
  if (member.isDurable || !membership.hidden) return undefined;
  const ends = [...membership.hidden.outboxes].flatMap(([target, logs]) =>
    logs.map((log) => ({ target, log, last: log.last })),
  );
  const isDone = () =>
    member.membership !== membership ||
    !isSettled(member) ||
    host.phase !== 'running' ||
    ends.every(({ target, log, last }) => log.confirmed >= last || absenceOf(member, target) !== undefined);
  if (isDone()) return undefined;
  return new Promise((resolve) => {
    const look = (): void => (isDone() ? resolve() : void host.runtime.after(lookMillis, look, 'background'));
    look();
  });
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
