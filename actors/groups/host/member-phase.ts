/**
 * The only place that assigns a member's phase. lib/member-phase.ts decides; member/lifecycle/lifecycle.ts carries out
 * the effects.
 */
import { type MemberEffect, type MemberEvent, type ReplicaEvent, stepMember } from '../../../lib/member-phase.js';
import type { LocalMember } from './local-member.js';

/** Steps the member, and returns the effects that the caller has to carry out. */
export function step(member: LocalMember, event: MemberEvent): readonly MemberEffect[] {
  const { phase, effects } = stepMember(member.phase, event);
  Object.assign(member, { phase });
  return effects;
}

/** Steps the member with an event that has no effects. */
export function noteReplica(member: LocalMember, event: ReplicaEvent): void {
  step(member, event);
}

/** Gives the member a state that it can use from now on. */
export function installState(member: LocalMember, state: unknown): undefined {
  member.replica.state = state;
  step(member, { kind: 'state-installed' });
}
