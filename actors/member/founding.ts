/**
 * The state with which a group begins if no member has one: the state from an earlier life of this node, or the initial
 * state.
 */
import { isPromise } from '../host/calls.js';
import type { Member } from '../host/host.js';
import type { Undelivered } from '../queues/mailbox.js';
import { noteBegunAnew } from './flushes.js';
import { initialState } from './initial-state.js';
import { tryState } from './transfer.js';

/**
 * Gives the founder of a group its state. It is the state from this member's earlier life if nobody else can have gone
 * on from that state, or if an operator has continued the domain without a quorum. The same holds where deaths are
 * confirmed: what the others did without this node has ended with them. Otherwise it is the initial state.
 */
export function found(member: Member): Promise<void> | undefined {
  const { former, group } = member;
  member.former = undefined;
  const isOneMachine = member.host.life.core?.options.quorum === 'verified-deaths';
  if (former?.hadState && (former.forced || former.wasAlone || isOneMachine)) {
    const goesOn = `'${group}' goes on with the state of ${member.host.life.id}`;
    if (former.wasAlone && !former.forced) member.log.error(`${goesOn}: nobody else was a member when it was excluded`);
    else if (isOneMachine)
      member.log.warn(`${goesOn}: the other members are gone, with what they did without this one`);
    else member.log.error(`${goesOn}: an operator has forced the domain on`);
    member.membership.state = former.previous;
    member.membership.hasState = true;
    return undefined;
  }
  if (former?.hadState) {
    noteBegunAnew(member);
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

/** Keeps what the member had in the life that is over, for `restore`. */
export function rememberFormer(member: Member, { forced, unsent, uncertain, dispatched }: Undelivered): void {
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
    wasAlone: hasState ? view?.members.length === 1 : former?.wasAlone === true,
  };
}
