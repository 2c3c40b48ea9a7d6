/** Tells which volumes the members of a node need in memory. What their published logs need is read from the folder. */
import { hasState } from '../../../../lib/member-phase.js';
import type { LocalMember } from '../../host/local-member.js';
import { tabletsIn } from '../../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { VolumeName } from '../../../storage/store/volume.js';
import { hasTablets } from './capturing.js';

/** The tablets of a member, unless it has given its state up. */
export function liveTablets(member: LocalMember): TabletData[] {
  const { state, isRecovering } = member.replica;
  return hasTablets(member) && (hasState(member) || isRecovering) ? tabletsIn(state) : [];
}

/** The volumes of a member's tablets, and of its draft. */
export function volumesOf(member: LocalMember): VolumeName[] {
  const draft = member.host.disk?.wals.get(member.group)?.draft;
  return [...liveTablets(member).flatMap(({ base }) => base ?? []), ...(draft?.cursor.volumes ?? [])];
}
