/**
 * The multicasts that members send each other, and that the user's function never sees. They take their place in the
 * group's order like any other, so all replicas act on them at the same point. Each kind belongs to one feature.
 */
import type { Delivery } from '../../../../lib/events.js';
import {
  kindCarried,
  kindClose,
  kindDigest,
  kindOf,
  kindRelayed,
  kindRepair,
  kindVerdict,
  kindVersions,
} from '../../../storage/codec/internal.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { GroupRefused } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { noteOf } from '../../host/registry.js';
import { isInternal } from '../../messages/payload.js';
import { rolloutOf } from '../versions/rollout.js';
import { applySwitch, isSwitch, noteFailedUpgrade } from '../versions/switching.js';
import { answerBatch, isIndirect } from '../composing/receiving.js';
import { markerApplied } from '../composing/relay.js';
import { applyInternal } from '../calling/replaying.js';
import { snapshotSoon } from '../compaction/snapshots.js';
import { beginLeave } from '../lifecycle/lifecycle.js';
import { takeDigest, takeRepair } from '../repairing/digests.js';
import { noteLeftOut, takeVerdicts } from '../repairing/omissions.js';
import { noteThrown } from '../durable/recovering.js';
import { markApplied } from './delivering.js';
import { failIfRejected } from './failing.js';
import { takeCarried } from './merges.js';

/**
 * True for such a multicast. Other groups' sends and fired timers are internal too, but do reach the user's function.
 */
export function isProtocolMessage(item: Delivery): boolean {
  return isInternal(item) && !isIndirect(item);
}

/** Passes such a multicast to its feature. Returns a promise if the next item has to wait. */
export function applyProtocolMessage(member: LocalMember, item: Delivery): Promise<void> | undefined {
  const kind = kindOf(item.payload);
  // these two call functions of the user, and count as applied only afterwards
  if (kind === kindCarried && member.merging)
    return failIfRejected(member, item, undefined, takeCarried(member, member.merging, item));
  if (isSwitch(item)) return takeSwitch(member, item);
  markApplied(member, item);
  if (kind === kindRepair && item.request === null) return takeRepair(member, item);
  try {
    passToFeature(member, kind, item);
  } catch (error) {
    const what = `a message from ${item.from.name} to the members of '${member.group}' cannot be understood: ${summaryOf(error)}`;
    noteOf(member, 'error', 'internal', what);
  }
  return undefined;
}

function passToFeature(member: LocalMember, kind: number, item: Delivery): void {
  switch (kind) {
    case kindDigest:
      return takeDigest(member, item);
    case kindVerdict:
      return takeVerdicts(member, item);
    case kindVersions:
      return rolloutOf(member).hear(item);
    case kindClose:
      return answerBatch(member, item);
    case kindRelayed:
      applyInternal(member, item);
      return markerApplied(member, item);
    default:
      return applyInternal(member, item);
  }
}

/** Applies a version switch, or skips it if `upgrade` throws. No supervisor is asked: it might stop all replicas. */
async function takeSwitch(member: LocalMember, item: Delivery): Promise<void> {
  const { replica, group, log } = member;
  const before = replica.version;
  try {
    await applySwitch(member, item).finally(() => markApplied(member, item));
  } catch (error) {
    if (error instanceof GroupRefused) return beginLeave(member, error.why);
    noteFailedUpgrade(member, error);
    noteThrown(member, item);
    return noteLeftOut(member, item, 'thrown');
  }
  if (replica.version === before) return;
  replica.rehearsal = undefined;
  log.info(`'${group}' runs version ${replica.version} from position ${item.position} on`);
  snapshotSoon(member);
}
