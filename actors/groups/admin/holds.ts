/**
 * A backup that is restored under another domain name is *held*: its stored timers and sends do not run. This lets an
 * operator see the hold and end it. See member/composing/hold.ts.
 */
import { isSettled } from '../../../lib/member-phase.js';
import { internal, kindHold } from '../../storage/codec/internal.js';
import { OwnReceipt } from '../queues/own-receipt.js';
import type { LocalMember } from '../host/local-member.js';
import { isFenced } from '../host/node-parts/shard-route.js';
import { checkReady, sendInMembership } from '../messages/sending.js';
import { isHeld } from '../member/composing/hold.js';
import { RequestFailed } from './requests.js';

/** True if the member's group is held. Throws {@link RequestFailed} if this member cannot tell. */
export function showHold(member: LocalMember): boolean {
  if (isSettled(member) && !isFenced(member)) return isHeld(member);
  throw new RequestFailed('missing', `no member of '${member.group}' is ready; try again`);
}

/** Resolves when the end of the hold is on disk, or with false if there is none. */
export async function releaseHold(member: LocalMember): Promise<boolean> {
  if (!showHold(member)) return false;
  checkReady(member, 'total');
  const receipt = new OwnReceipt(member.multicasts, sendInMembership(member, internal(kindHold, Uint8Array.of(0))));
  member.multicasts.receipts.add(receipt.number, receipt);
  await receipt.durable;
  return true;
}
