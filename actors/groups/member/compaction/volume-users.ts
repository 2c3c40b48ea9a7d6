/**
 * Lists the *volumes* (on-disk tables of a shard's rows) that running members refer to. The references of published
 * logs are not included: those are read from the node's folder.
 */
import { hasState } from '../../../../lib/member-phase.js';
import { tabletsIn } from '../../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { VolumeName } from '../../../storage/store/volume.js';
import type { LocalMember } from '../../host/local-member.js';
import { hasTablets } from './capturing.js';

/** The tablets of a member, unless it has discarded its state. */
export function liveTablets(member: LocalMember): TabletData[] {
  const { state, isRecovering } = member.replica;
  return hasTablets(member) && (hasState(member) || isRecovering) ? tabletsIn(state) : [];
}

/** The volumes of a member's tablets, and of the log that it is still writing a snapshot to. */
export function volumesOf(member: LocalMember): VolumeName[] {
  const draft = member.host.disk?.wals.get(member.group)?.draft;
  return [...liveTablets(member).flatMap(({ base }) => base ?? []), ...(draft?.cursor.volumes ?? [])];
}
