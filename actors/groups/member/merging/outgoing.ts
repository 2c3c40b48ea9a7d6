/**
 * After a partition, a member buffers its component's states and its own new multicasts until it is back in the group.
 * This file sends them, or reports their loss if the member ends first (X9).
 */
import { failRest } from '../../queues/receipts.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Merging } from '../../host/replica/merging.js';
import { packCarried, reportLoss } from './carried.js';

/** Sends the states that are left, and then everything that the member has held back. */
export function sendHeld(member: LocalMember): void {
  const { merging, host } = member;
  if (!merging) return;
  stopWaiting(member, merging);
  const held = member.sending.takeHeld();
  const [place] = held;
  if (place?.kind === 'multicast' && merging.carried.length > 0)
    held[0] = { ...place, payload: packCarried(merging.carried) };
  for (const event of held) tell(host, event);
}

/** Ends the wait for an older member to send the same states. */
export function stopWaiting({ host }: LocalMember, merging: Merging): void {
  host.runtime.cancel(merging.timer);
  merging.timer = undefined;
}

/** Called when a member ends. Reports the states that end with it. */
export function abandonComponent(member: LocalMember, merging: Merging): void {
  const { view, me, viewInfo } = member.replica;
  // a discarded state is lost too
  const hasState = member.phase.replica !== 'awaited';
  stopWaiting(member, merging);
  for (const one of merging.carried) {
    const others = one.members.length > 1 ? '; another member of that side may still bring it' : '';
    reportLoss(member, one, `this member ends before that${others}`);
  }
  merging.carried = [];
  for (const multicasts of merging.formerMulticasts.splice(0)) failRest(multicasts, 'its member has ended');
  const missing = view?.missing ?? [];
  if (hasState && view?.primary && view.members.length === 1 && missing.length > 0) {
    const who = `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`;
    member.log.warn(`'${member.group}' ends here while ${who}: if the network is cut, this side's changes are lost`);
  }
  if (!hasState || !me || view?.primary !== false) return;
  // the others may end at the same moment, and then none of them is the last
  const others = view.members.flatMap((one) => (one === me ? [] : [one.name])).join(', ');
  if (others !== '')
    return member.log.warn(
      `'${member.group}' ends here during a cut: this side's state is lost unless one of ${others} lives to merge it`,
    );
  const id = `${me.id} ${viewInfo?.domain ?? ''} ${view.id}`;
  reportLoss(member, { id, members: [me.name] }, 'the last member of that side ends while the network is cut');
}
