/** Makes the replicas of a group equal again, for an operator: see member/repairing/digests.ts. */
import { isSettled } from '../../../lib/member-phase.js';
import { kindRepair } from '../../storage/codec/internal.js';
import { sleep } from '../host/runtime/sleep.js';
import type { LocalMember } from '../host/local-member.js';
import { checkReady, sendInternal } from '../messages/sending.js';
import { repairMillisMax } from '../member/repairing/digests.js';
import { RequestFailed } from './requests.js';

const pollMillis = 20;

/**
 * Resolves with the nodes whose states are replaced: by that of the node `keep`, or else by the one that most replicas
 * have.
 */
export async function repairGroup(member: LocalMember, keep = ''): Promise<readonly string[]> {
  const { replica, host, group, settings, merging, multicasts } = member;
  if (settings.kind === 'plain' || settings.order !== 'total' || merging)
    throw new RequestFailed('failed', `the members of '${group}' need not be equal, so there is nothing to repair`);
  if (!isSettled(member)) throw new RequestFailed('failed', `a member of '${group}' is not ready; try again later`);
  checkReady(member, 'total');
  sendInternal(member, kindRepair, Buffer.from(keep), true);
  const [id, until] = [`${multicasts.node}:${multicasts.last}`, host.runtime.now() + repairMillisMax];
  for (;;) {
    await sleep(host.runtime, pollMillis);
    const end = replica.comparing.repairs?.find((repair) => repair.id === id)?.end;
    if (typeof end === 'string') throw new RequestFailed('failed', `'${group}' is not repaired: ${end}`);
    if (end) return end;
    if (member.replica !== replica || !isSettled(member) || host.runtime.now() > until)
      throw new RequestFailed('uncertain', `a member of '${group}' has left or has not answered; run the repair again`);
  }
}
