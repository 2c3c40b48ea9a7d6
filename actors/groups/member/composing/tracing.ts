/** Writes sends and timers to the protocol trace, for the checker's properties SEND and TIMER. */
import { createHash, type Hash } from 'node:crypto';
import { must } from '../../../../lib/assert.js';
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import { addressOfPart } from '../../../../lib/shard-names.js';
import type { CallPlace } from '../../../../lib/trace/format.js';
import { prefixBytes } from '../../../storage/codec/send-batch.js';
import { isTraced, tracedBytes } from '../../../storage/codec/trace-context.js';
import type { SendLog } from '../../queues/send-log.js';
import type { PendingTimer } from '../../queues/timers.js';
import type { LocalMember } from '../../host/local-member.js';
import type { OpenCall } from '../../host/replica/effect-state.js';
import type { Counter, SystemState, TracedCopy } from '../../host/replica/system-state.js';

function copyOf({ host: { incarnation } }: LocalMember, systemState: SystemState): TracedCopy {
  const trace = must(incarnation.trace, 'the trace of a record');
  return (systemState.traced ??= { name: `${incarnation.id}/${++trace.copiesNamed}`, records: 0 });
}

/** The trace fields that say where something happens. Each call advances the record counter of the system state. */
export function placeOf(member: LocalMember, reason: OpenCall | undefined = member.replica.call): CallPlace {
  const { viewInfo, isRecovering, systemState, position, time } = member.replica;
  const copy = copyOf(member, must(systemState, 'the system state of a record'));
  return {
    g: member.group,
    c: copy.name,
    i: copy.records++,
    dom: viewInfo?.domain ?? '',
    v: String(viewInfo?.id),
    pos: reason?.position ?? position,
    time: reason?.time ?? time,
    ...(isRecovering && { replayed: true as const }),
  };
}

/** A hash of a message without its trace context, in which replicas may differ. */
function hashOf(message: Uint8Array): string {
  const bytes = isTraced(message, 0) ? message.subarray(tracedBytes) : message;
  return bytes.length === 0 ? '' : textOf(createHash('sha256').update(bytes));
}

/** Notes the last send of a log. */
export function traceSend(member: LocalMember, to: string, { epoch, last }: SendLog, message: Uint8Array): void {
  member.host.incarnation.trace?.record({
    e: 'posted',
    ...placeOf(member),
    to,
    f: epoch,
    n: last,
    h: hashOf(message),
  });
}

/** Notes the send that a counter has just counted. */
export function traceReceived(member: LocalMember, { source, part, epoch, last }: Counter, item: Delivery): void {
  member.host.incarnation.trace?.record({
    e: 'taken',
    ...placeOf(member, item),
    from: source,
    ...(part > 0 && { to: addressOfPart(member.group, part) }),
    f: epoch,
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

/** Notes that a target has confirmed sends, or that the relay waits for it or goes on. */
export function traceOutbox(
  member: LocalMember,
  op: 'confirmed' | 'held' | 'moving',
  to: string,
  { epoch, confirmed }: SendLog,
): void {
  member.host.incarnation.trace?.record({ e: 'outbox', ...placeOf(member), op, to, f: epoch, n: confirmed });
}

/** Notes that a log's sends are suspended or released by the hold of a restored backup (hold.ts). */
export function traceHold(member: LocalMember, begins: boolean, to: string, log: SendLog, item: Delivery): void {
  const op = begins ? 'set-aside' : 'released';
  member.host.incarnation.trace?.record({ e: 'outbox', ...placeOf(member, item), op, to, f: log.epoch, n: log.last });
}

/** Notes that the member's system state has taken a view. */
export function traceEntered(member: LocalMember, view: ViewInfo): void {
  const prev = view.previous === null ? null : String(view.previous);
  member.host.incarnation.trace?.record({ e: 'entered', ...placeOf(member, view), prev });
}

/**
 * Passes on the chunks of a system state. After the last it notes their hash, by which the checker finds their origin.
 */
export function traceSaved(
  member: LocalMember,
  systemState: SystemState,
  chunks: Iterable<Uint8Array>,
): Iterable<Uint8Array> {
  const { host, group } = member;
  if (!host.incarnation.trace) return chunks;
  const { name, records } = copyOf(member, systemState);
  return hashing(chunks, (h) => host.incarnation.trace?.record({ e: 'saved', g: group, c: name, i: records, h }));
}

function* hashing(chunks: Iterable<Uint8Array>, done: (hash: string) => void): Iterable<Uint8Array> {
  const hash = createHash('sha256');
  for (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  done(textOf(hash));
}

/** Takes a chunk of the pages that the member reads. */
export function tracePage({ host, replica }: LocalMember, chunk: Uint8Array): void {
  if (host.incarnation.trace) (replica.arrival.pagesHash ??= createHash('sha256')).update(chunk);
}

/** Notes that the member's system state, if it has one, is the result of those pages. */
export function traceLoaded(member: LocalMember): void {
  const { systemState, arrival } = member.replica;
  if (!systemState || !arrival.pagesHash) return;
  member.host.incarnation.trace?.record({
    e: 'loaded',
    g: member.group,
    c: copyOf(member, systemState).name,
    h: textOf(arrival.pagesHash),
  });
}

function textOf(hash: Hash): string {
  return hash.digest('hex').slice(0, 16);
}
