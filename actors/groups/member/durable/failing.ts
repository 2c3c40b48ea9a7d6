/** What a member does when its disk fails. It never goes on with a log after a failed write or sync. */
import type { NodeId } from '../../../../lib/ids.js';
import { isGone, isLeaving } from '../../../../lib/member-phase.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import { staysDown } from '../../../storage/disk/failures.js';
import { failRest } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import { advance, beginLeave, beginRefetch } from '../lifecycle/lifecycle.js';
import { tellStop } from './idle-logs.js';

/** Leaves the group, so that the others can confirm again, and fetches the state anew. A lone member stops its node. */
export function giveUpLog(member: LocalMember, failure: unknown): void {
  const { group, log } = member;
  const error = failure instanceof Error ? failure : new Error(String(failure));
  if (othersOf(member).length === 0) return stopNode(member, error);
  log.error(`this member of '${group}' gives up its log, and the others go on: ${error.message}`);
  if (isLeaving(member)) beginLeave(member, error.message);
  else beginRefetch(member);
}

/** The nodes of the group's other members. */
export function othersOf({ host, group }: LocalMember): NodeId[] {
  const members = host.domain.value?.groups.get(group)?.members ?? [];
  return members.map(({ node }) => node).filter((node) => node !== host.incarnation.id);
}

/** Ends the member with this error, and makes its node leave the domain. The logs stay as they are. */
export function stopNode(member: LocalMember, error: Error): void {
  const { host, group, log, multicasts } = member;
  if (isGone(member)) return;
  // a broken disk fails every group of the node
  const level = host.life.diskFailure === undefined ? 'error' : 'info';
  log[level](`${host.incarnation.id} stops, because it cannot keep '${group}' on disk: ${error.message}. ${staysDown}`);
  host.life.noteDiskFailure(error);
  host.life.noteFailure(error);
  advance(member, { kind: 'end', error, status: 'left', fault: error.message });
  failRest(multicasts, error.message);
  host.actor.stop();
}

/** As {@link stopNode}, for an intact log that this program cannot replay. */
export function refuseLog(member: LocalMember, path: string, why: string): void {
  tellStop(member.host, `'${member.group}': ${why}`);
  stopNode(member, new DiskFailed(path, why));
}
