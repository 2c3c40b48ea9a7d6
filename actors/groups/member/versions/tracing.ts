/** Writes to the protocol trace for the checker's property VERSION. */
import type { LocalMember } from '../../host/host.js';

/** Notes the version that takes the message or the view at this position. */
export function traceVersion({ host, group, membership }: LocalMember, pos: number): void {
  host.incarnation.trace?.record({
    e: 'version',
    g: group,
    dom: membership.viewInfo?.domain ?? '',
    v: String(membership.viewInfo?.id),
    pos,
    n: membership.version,
    ...(membership.isRecovering && { replayed: true as const }),
  });
}
