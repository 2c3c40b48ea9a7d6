/**
 * When two domains (clusters) of the same name discover each other, one with confirmed writes takes precedence over one
 * without. So a member tells its node's core when it has applied the first write.
 */
import type { Deliveries } from '../../../../lib/events.js';
import { hasState, isCurrent } from '../../../../lib/member-phase.js';
import { eachOf } from '../../../../lib/multicasts/deliveries.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { isEmpty } from '../../host/member-parts/behavior.js';
import { hasPending } from '../../host/replica/system-state.js';
import { isInternal } from '../../messages/payload.js';
import { isIndirect } from '../composing/receiving.js';

/**
 * True if the core knows of no write yet, and this member's writes count. Mergeable and transient states do not count:
 * the former are never lost, and the latter are soon overwritten.
 */
function isWatched({ host, settings, merging, behavior }: LocalMember): boolean {
  if (host.incarnation.core?.membership.isWritten !== false) return false;
  return settings.kind === 'replicated' && !merging && !behavior.isTransient;
}

/** Notes whether these deliveries include a message for the user's function. */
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
