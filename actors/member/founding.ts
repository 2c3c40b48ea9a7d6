/**
 * The state with which a group begins if no member has one: the state from an earlier life of this node, or the initial
 * state.
 */
import { eachOf } from '../../lib/multicasts/deliveries.js';
import { isPromise } from '../host/calls.js';
import type { Member } from '../host/host.js';
import type { Membership } from '../host/membership.js';
import type { Undelivered } from '../queues/mailbox.js';
import { applyMessage } from './replaying.js';
import { initialState } from './initial-state.js';
import { tryState } from './transfer.js';

/**
 * Gives the founder of a group its state. It is the state from this member's earlier life if the group `resumes` from
 * that, if nobody else can have gone on from it, or if an operator has continued the domain without a quorum. Otherwise
 * it is the initial state.
 */
export function found(member: Member, resumes: boolean): Promise<void> | undefined {
  const { former, group } = member;
  member.former = undefined;
  if (former?.hadState && (resumes || former.forced || former.wasAlone)) {
    const why = former.forced
      ? 'an operator has forced the domain on'
      : former.wasAlone
        ? 'nobody else was a member when it was excluded'
        : 'it is the latest that a running node has';
    member.log.error(`'${group}' goes on with the state of ${member.host.life.id}: ${why}`);
    const resume = (state: unknown): undefined => void Object.assign(member.membership, { state, hasState: true });
    return resumes && former.stay ? withRest(member, former.stay).then(resume) : resume(former.previous);
  }
  if (former?.hadState) {
    member.log.error(
      `nobody has a state of '${group}' any more, and the one that this node had is from before its exclusion`,
    );
  }
  // if this throws, the member has no state
  const state = initialState(member);
  const begin = (value: unknown) => {
    member.membership.state = value;
    member.membership.hasState = true;
    tryState(member);
  };
  if (isPromise(state)) return state.then(begin);
  begin(state);
  return undefined;
}

/** The state of an earlier stay, with the multicasts that the stay has left undelivered. They have no other effect. */
async function withRest(member: Member, stay: Membership): Promise<unknown> {
  const earlier = { ...member, membership: { ...stay, isRecovering: true } };
  for (const item of (stay.rest ?? []).flatMap(eachOf)) {
    try {
      await applyMessage(earlier, item);
    } catch (error) {
      member.log.error(
        `'${member.group}' leaves out a message of its last life, as its function threw: ${String(error)}`,
      );
    }
  }
  return earlier.membership.state;
}

/** Keeps what the member had in the life that is over, for `restore`. */
export function rememberFormer(member: Member, undelivered: Undelivered): void {
  const { forced, isDisplaced, unsent, uncertain, dispatched } = undelivered;
  const { former, membership } = member;
  const { hasState, state, view } = membership;
  member.former = {
    // if the last life never got a state, the state from the life before it still counts
    previous: hasState ? state : former?.previous,
    hadState: hasState || former?.hadState === true,
    unsent: [...(former?.unsent ?? []), ...unsent],
    uncertain: [...(former?.uncertain ?? []), ...uncertain],
    dispatched: [...(former?.dispatched ?? []), ...dispatched],
    forced: forced || (former?.forced === true && !hasState),
    isDisplaced: isDisplaced || (former?.isDisplaced === true && !hasState),
    stay: hasState ? membership.rest && { ...membership } : former?.stay,
    wasAlone: hasState ? view?.members.length === 1 : former?.wasAlone === true,
  };
}
