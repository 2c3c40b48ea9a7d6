/** Writes to the protocol trace for the checker's property VERSION. */
import type { LocalMember } from '../../host/local-member.js';

/** Notes the version that takes the message or the view at this position. */
export function traceVersion({ host, group, replica }: LocalMember, pos: number): void {
  host.incarnation.trace?.record({
    e: 'version',
    g: group,
    dom: replica.viewInfo?.domain ?? '',
    v: String(replica.viewInfo?.id),
    pos,
    n: replica.version,
    ...(replica.isRecovering && { replayed: true as const }),
  });
}
