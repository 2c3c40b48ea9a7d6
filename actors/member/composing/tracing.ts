/** Writes sends and timers to the protocol trace, for the checker's properties SEND and TIMER. */
import { createHash } from 'node:crypto';
import type { Delivery } from '../../../lib/events.js';
import { prefixBytes } from '../../codec/send-batch.js';
import { isTraced, tracedBytes } from '../../codec/trace-context.js';
import type { Counter, OpenCall } from '../../host/hidden-state.js';
import type { LocalMember } from '../../host/host.js';
import type { SendLog } from '../../queues/send-log.js';
import type { PendingTimer } from '../../queues/timers.js';

/** The fields that say in which call of the user's function something happens. */
function placeOf({ group, membership }: LocalMember, reason: OpenCall | undefined = membership.call) {
  const { viewInfo, isRecovering } = membership;
  return {
    g: group,
    dom: viewInfo?.domain ?? '',
    v: String(viewInfo?.id),
    pos: reason?.position ?? 0,
    time: reason?.time ?? 0,
    ...(isRecovering && { replayed: true as const }),
  };
}

/** A hash of a message without its trace context, in which replicas may differ. */
function hashOf(message: Uint8Array): string {
  const bytes = isTraced(message, 0) ? message.subarray(tracedBytes) : message;
  return bytes.length === 0 ? '' : createHash('sha256').update(bytes).digest('hex').slice(0, 16);
}

/** Notes the last send of a log. */
export function traceSend(member: LocalMember, to: string, { founding, last }: SendLog, message: Uint8Array): void {
  member.host.incarnation.trace?.record({
    e: 'posted',
    ...placeOf(member),
    to,
    f: founding,
    n: last,
    h: hashOf(message),
  });
}

/** Notes the send that a counter has just counted. */
export function traceReceived(member: LocalMember, { source, founding, last }: Counter, item: Delivery): void {
  member.host.incarnation.trace?.record({
    e: 'taken',
    ...placeOf(member, item),
    from: source,
    f: founding,
    n: last,
    h: hashOf(item.payload.subarray(prefixBytes)),
  });
}

/** Notes what becomes of a timer. */
export function traceTimer(
  member: LocalMember,
  op: 'set' | 'cancel' | 'fire',
  timer: PendingTimer,
  item?: Delivery,
): void {
  member.host.incarnation.trace?.record({ e: 'timer', ...placeOf(member, item), op, n: timer.number, at: timer.at });
}
