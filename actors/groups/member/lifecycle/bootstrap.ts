/**
 * The state with which a group begins if no member has one: the state from an earlier incarnation of this node, or the
 * initial state.
 */
import type { GroupItem } from '../../../../lib/events.js';
import { hasState } from '../../../../lib/member-phase.js';
import { eachOf } from '../../../../lib/multicasts/deliveries.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import type { Undelivered } from '../../queues/mailbox.js';
import { isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { isEmpty } from '../../host/member-parts/behavior.js';
import type { FormerState } from '../../host/member-parts/life.js';
import { installState } from '../../host/member-phase.js';
import type { Replica } from '../../host/replica/replica.js';
import { hasPending, noteBreak } from '../../host/replica/system-state.js';
import { adoptVersion } from '../versions/switching.js';
import { noteBegunAnew } from '../answering/flushes.js';
import { initialState } from '../calling/initial-state.js';
import { dropCall } from '../calling/outcome.js';
import { applyMessage } from '../calling/replaying.js';
import { tryState } from '../transfer/donor.js';

/**
 * Gives the bootstrapper of a group its state. By default that is the initial state. In these cases it is the state
 * from this member's earlier incarnation, unless the group has moved past that state (D24):
 * - The core has chosen that state as the latest one that a running node has (`resumes`).
 * - This member was the only one when it was excluded.
 * - The domain was forced to continue without a quorum.
 */
export function bootstrapState(
  member: LocalMember,
  { resumes, isOutdated }: Extract<GroupItem, { kind: 'found' }>,
): Promise<void> | undefined {
  const { group } = member;
  const { former } = member.life;
  member.life.former = undefined;
  if (former?.hadState && !isOutdated && (resumes || former.forced || former.wasAlone)) {
    // on one machine deaths can be verified, so the last surviving node continues without an operator
    const isSoleSurvivor = former.forced && member.host.incarnation.core?.options.quorum === 'verified-deaths';
    const why = former.forced
      ? isSoleSurvivor
        ? 'the domain goes on without the missing nodes'
        : 'an operator has forced the domain on'
      : former.wasAlone
        ? 'nobody else was a member when it was excluded'
        : 'it is the latest that a running node has';
    if (mayLackWrites(member, former))
      member.log[isSoleSurvivor ? 'warn' : 'error'](
        `'${group}' goes on with the state of ${member.host.incarnation.id}: ${why}. Check whether it lacks writes`,
      );
    const resume = (from: Pick<Replica, 'state' | 'systemState' | 'failed' | 'version'>): undefined => {
      const { state, systemState, failed, version } = from;
      adoptVersion(member, version);
      if (systemState) noteBreak(systemState);
      Object.assign(member.replica, { systemState, failed });
      installState(member, state);
    };
    if (resumes && former.replica) return withRest(member, former.replica).then(resume);
    return resume({ ...former, state: former.previous });
  }
  if (former?.hadState) {
    noteBegunAnew(member);
    logLoss(member, former);
  }
  adoptVersion(member);
  // if this throws, the member has no state
  const state = initialState(member);
  const begin = (value: unknown) => {
    installState(member, value);
    tryState(member);
  };
  if (isPromise(state)) return state.then(begin);
  begin(state);
  return undefined;
}

/** Logs that a group restarts from its initial state. For sharded actors each shard logs that, not their placement. */
function logLoss({ behavior, group, log, sharded }: LocalMember, { previous, systemState }: FormerState): void {
  if (sharded) return;
  const why = `nobody has a state of '${group}' any more, and the one that this node had is from before its exclusion`;
  if (isEmpty(behavior.isEmpty, previous) && !hasPending(systemState))
    log.warn(`${why}. That one was empty, but whatever the others have written since is lost`);
  else log.error(`${why}. Its data is lost: a durable group would keep it on disk`);
}

/**
 * False for an empty or transient state that had no other replica, and for the placement (the table of where shards
 * live) at a process that hosts no shards.
 */
function mayLackWrites({ behavior, sharded }: LocalMember, { wasAlone, previous }: FormerState): boolean {
  return sharded?.isHost !== false && !(wasAlone && (behavior.isTransient || isEmpty(behavior.isEmpty, previous)));
}

/** Applies the multicasts that an earlier membership left undelivered to its state, without replies or events. */
async function withRest(member: LocalMember, replica: Replica): Promise<Replica> {
  const earlier = { ...member, replica: replica.copy({ isRecovering: true }) };
  adoptVersion(earlier, replica.version);
  for (const item of (replica.rest ?? []).flatMap(eachOf)) {
    try {
      await applyMessage(earlier, item);
    } catch (error) {
      dropCall(earlier);
      member.log.error(
        `'${member.group}' leaves out a message of its last life, as its function threw: ${summaryOf(error)}`,
      );
    }
  }
  return earlier.replica;
}

/** Keeps what the member had in the incarnation that is over, for `restore`. */
export function rememberFormer(member: LocalMember, undelivered: Undelivered): void {
  const { forced, isDisplaced, unsent, uncertain, dispatched } = undelivered;
  const { replica } = member;
  const { former } = member.life;
  const { state, view } = replica;
  const isUsable = hasState(member);
  member.life.former = {
    // if the last incarnation never got a state, the state from the incarnation before it still counts
    previous: isUsable ? state : former?.previous,
    version: isUsable ? replica.version : (former?.version ?? 0),
    systemState: isUsable ? replica.systemState : former?.systemState,
    failed: isUsable ? replica.failed : former?.failed,
    hadState: isUsable || former?.hadState === true,
    unsent: [...(former?.unsent ?? []), ...unsent],
    uncertain: [...(former?.uncertain ?? []), ...uncertain],
    dispatched: [...(former?.dispatched ?? []), ...dispatched],
    forced: forced || (former?.forced === true && !isUsable),
    isDisplaced: isDisplaced || (former?.isDisplaced === true && !isUsable),
    replica: isUsable ? replica.rest && replica.copy() : former?.replica,
    wasAlone: isUsable ? view?.members.length === 1 : former?.wasAlone === true,
  };
}
