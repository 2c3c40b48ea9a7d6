/**
 * The two ends of a call of the user's function: it returns, or it throws. All calls end here, whether they are for a
 * message, a view or a merge, and whether the member applies them for the first time or replays its log.
 */
import type { LocalMember } from '../../host/local-member.js';
import { commitEffects } from '../composing/effects.js';

/** Ends a call that has returned. The replica takes this state, and the call's sends and timers take effect. */
export function commitCall(member: LocalMember, state: unknown): void {
  const { replica } = member;
  replica.state = state;
  if (replica.staged !== undefined) commitEffects(member, replica.staged);
  replica.call = replica.staged = undefined;
}

/**
 * Ends a call that has thrown, and drops its sends and timers. What the function has changed in place stays in the
 * state. A deterministic function has done the same at every replica, so they stay equal.
 */
export function dropCall({ replica }: LocalMember): void {
  replica.call = replica.staged = undefined;
}
