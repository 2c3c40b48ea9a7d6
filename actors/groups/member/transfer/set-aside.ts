/**
 * When two lineages of a domain meet, one with writes takes precedence over one without. So a member tells its core of
 * the first write. If its lineage loses, the member sets its state aside for the application.
 */
import type { Deliveries } from '../../../../lib/events.js';
import { hasState, isCurrent } from '../../../../lib/member-phase.js';
import { eachOf } from '../../../../lib/multicasts/deliveries.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { ifPossible } from '../../../storage/disk/failures.js';
import { hasPending } from '../../host/replica/system-state.js';
import type { LocalMember } from '../../host/local-member.js';
import { tell } from '../../host/host.js';
import { isInternal } from '../../messages/payload.js';
import { isIndirect } from '../composing/receiving.js';

/** True if the node has yet to hear of a write, and this member could have one. A state that is merged is never lost. */
function isWatched({ host, settings, merging, behavior }: LocalMember): boolean {
  if (host.incarnation.core?.membership.isWritten !== false) return false;
  return settings.kind === 'replicated' && !merging && !behavior.isTransient;
}

/** Notes whether the actor is about to get messages of users. */
export function noteMessagesOfUsers(member: LocalMember, deliveries: Deliveries): void {
  if (isWatched(member))
    member.replica.hasMessages ||= eachOf(deliveries).some((item) => !isInternal(item) || isIndirect(item));
}

/** After a batch: tells the node if the member has applied a write. */
export function tellOfWrites(member: LocalMember): void {
  const { replica, behavior, host } = member;
  if (!replica.hasMessages || !hasState(member)) return;
  if (isWatched(member) && isCurrent(member)) {
    if (!hasPending(replica.systemState) && isEmpty(behavior.isEmpty, replica.state)) return;
    tell(host, { kind: 'written' });
  }
  replica.hasMessages = false;
}

/** A state counts as written if the user's function cannot say. */
export function isEmpty(judge: LocalMember['behavior']['isEmpty'], state: unknown): boolean {
  return ifPossible(() => judge?.(state)) === true;
}

/** Keeps the member's earlier state for the application, if the state of another history replaces it. */
export function setAside(member: LocalMember): void {
  const { host, group, log, isDurable } = member;
  const { former } = member.life;
  if (!former?.hadState || isDurable || !(former.isDisplaced || host.incarnation.core?.areCopiesGivenUp)) return;
  const kept = worthKeeping(member, former.previous);
  if (kept === undefined) return;
  host.members.incidents.setAside.set(group, kept);
  log.error(
    `'${group}' goes on with the state of another history. The state that this node had, confirmed writes included, ` +
      `is in domain(system).setAside until this process ends`,
  );
}

/**
 * Keeps the state of a replica that gives way to the others, and a copy of its log. Unless an operator has asked, only
 * the first is kept: a function that is not deterministic would fill the disk.
 */
export function setLosingAside(member: LocalMember, isAsked: boolean): void {
  const { host, group, log, replica, isDurable } = member;
  const kept = isAsked || !host.members.incidents.setAside.has(group) ? worthKeeping(member, replica.state) : undefined;
  if (kept === undefined) return;
  host.members.incidents.setAside.set(group, kept);
  const writer = isDurable ? host.disk?.wals.get(group)?.current?.writer : undefined;
  log.info(`the losing state of '${group}' is in domain(system).setAside until this process ends`);
  writer?.copyAside().then(
    (path) => log.warn(`the log of the losing state of '${group}' is kept as ${path}`),
    (error: unknown) => log.error(`the log of the losing state of '${group}' cannot be kept: ${summaryOf(error)}`),
  );
}

function worthKeeping({ behavior, group, log }: LocalMember, state: unknown): unknown {
  if (!behavior.setAside) return isEmpty(behavior.isEmpty, state) ? undefined : state;
  try {
    return behavior.setAside(state);
  } catch (error) {
    log.warn(`setAside of '${group}' threw: ${summaryOf(error)}`);
    return state;
  }
}
