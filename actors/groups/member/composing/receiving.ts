/**
 * Applies the internal multicasts that change the *system state* (timers, outbox and deduplication counters): sends
 * from other groups, timers that fire, and the markers of this group's relay (relay.ts). A log replay applies them in
 * the same way.
 *
 * A send counts as received, and a timer as fired, before the user's function sees its message. So a message at which
 * the function throws does not come again.
 */
import type { Delivery } from '../../../../lib/events.js';
import { epochsKept } from '../../../../lib/limits.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { bodyOf, kindFire, kindOpen, kindRelayed, kindSent } from '../../../storage/codec/internal.js';
import { type BatchHeader, isCount, prefixBytes, sectionsOf, unpackHeader } from '../../../storage/codec/send-batch.js';
import { messageAt } from '../../../storage/codec/trace-context.js';
import { decodePart } from '../../../storage/codec/values.js';
import { FirstByte, noRefs } from '../../../storage/codec/wire-format.js';
import { NotDecodable } from '../../errors/errors.js';
import type { SendLog } from '../../queues/send-log.js';
import { PendingTimer, type Timers } from '../../queues/timers.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import {
  type BatchCursor,
  chainOf,
  type Counter,
  counterKey,
  dropStaleCursors,
  releaseShares,
  type SystemState,
} from '../../host/replica/system-state.js';
import { isCongested } from '../../messages/backpressure.js';
import { placeOf } from '../comparing/recording.js';
import { noteDifference } from '../comparing/rounds.js';
import { adoptEpoch, align, dropUnlisted, isListing } from './aligning.js';
import { isSilent } from './counter-expiry.js';
import { systemStateOf, replaysWithoutEffects } from './effects.js';
import { noteOrigin, spansFrom } from './forks.js';
import { traceOutbox, traceReceived, traceTimer } from './tracing.js';

/** The result of {@link takeIndirect} if the user's function has nothing to do. */
export const noMessage = Symbol('no message');

/** True for a multicast that may bring the user's function a send or a timer's message. */
export function isIndirect({ among: { bytes }, start, end }: Delivery): boolean {
  return (
    bytes[start] === FirstByte.internal &&
    end > start + 1 &&
    (bytes[start + 1] === kindSent || bytes[start + 1] === kindFire)
  );
}

/** Takes such a multicast, and returns the message for the user's function. Throws {@link NotDecodable}. */
export function takeIndirect(member: LocalMember, item: Delivery): unknown {
  const { systemState } = member.replica;
  if (!systemState) return noMessage;
  return item.among.bytes[item.start + 1] === kindSent
    ? takeSent(member, systemState, item)
    : fire(member, systemState.timers, item);
}

/**
 * Deduplicates a send: advances its source's counter, and returns its batch. Undefined if the send is not the next one.
 */
export function countSent(systemState: SystemState, item: Delivery): BatchCursor | undefined {
  const cursor = cursorAt(systemState, item);
  // anything but the next number is a duplicate, or follows a batch that was lost
  if (!cursor || item.message + cursor.offset !== cursor.counter.last + 1) return undefined;
  noteOrigin(cursor, item);
  cursor.counter.last += 1;
  return cursor;
}

function takeSent(member: LocalMember, systemState: SystemState, item: Delivery): unknown {
  const cursor = countSent(systemState, item);
  if (!cursor) return noMessage;
  traceReceived(member, cursor.counter, item);
  const { among, start, end } = item;
  // the member that received the batch has emptied this message, because `accept` refused it
  if (end === start + prefixBytes) return noMessage;
  return decodePart(among.bytes, member.host.refs, messageAt(among.bytes, start + prefixBytes, end), end);
}

/** The section of a batch to which a multicast belongs, if the batch's header was accepted. */
function cursorAt({ cursors }: SystemState, { from, message }: Delivery): BatchCursor | undefined {
  let cursor = cursors.get(from.id);
  while (cursor?.next && message >= cursor.closing) cursor = cursor.next;
  return cursor && message <= cursor.closing ? cursor : undefined;
}

function fire(member: LocalMember, timers: Timers, item: Delivery): unknown {
  for (let first = timers.first; first && first.at < 0; first = timers.first) {
    timers.remove(first);
    timers.add(new PendingTimer(item.time - 1 - first.at, first.number, first.name, first.message, first.every));
  }
  const { first } = timers;
  if (!first || first.at > item.time) return noMessage;
  timers.remove(first);
  traceTimer(member, 'fire', first, item);
  const { at, name, message, every } = (member.replica.composing.fired = first);
  if (every !== undefined) {
    // rescheduled before the function runs, so that a throw cannot undo it. Missed ticks are skipped
    const next = new PendingTimer(item.time + every - ((item.time - at) % every), ++timers.made, name, message, every);
    timers.add(next);
    traceTimer(member, 'set', next, item);
  }
  return member.codec.decode(new Uint8Array(Buffer.from(message, 'latin1')));
}

/** Takes an internal multicast that is no message for the user's function. Throws {@link NotDecodable}. */
export function takeBookkeeping(member: LocalMember, kind: number, item: Delivery): void {
  if (kind === kindOpen && !replaysWithoutEffects(member)) openBatch(systemStateOf(member), item);
  else if (kind === kindRelayed && !replaysWithoutEffects(member)) {
    const told = (target: string, log: SendLog): void => traceOutbox(member, 'confirmed', target, log);
    const position = applyMarker(systemStateOf(member), bodyOf(item.payload), item.time, told);
    if (position !== undefined && member.props.isCompared && !member.replica.isRecovering)
      noteDifference(member, item.from.id, `the sends ${placeOf(member, position)}`);
  }
}

/** Takes the header of a batch. Throws {@link NotDecodable}. */
export function openBatch(systemState: SystemState, { payload, from, message, view, time }: Delivery): void {
  const { cursors, width } = systemState;
  const header = unpackHeader(bodyOf(payload));
  const { origin } = header;
  const sections = sectionsOf(header);
  if (sections.some(({ part }) => part >= width)) return void cursors.delete(from.id);
  let before: BatchCursor | undefined;
  for (const { part, floor, first, count, inherited } of sections) {
    const counter = counterFor(systemState, header, part);
    const start = before?.closing ?? message + 1;
    const cursor: BatchCursor = {
      counter,
      offset: first - start,
      closing: start + count,
      origin,
      inherited,
      next: undefined,
    };
    if (floor > Math.max(counter.last, inherited)) noteOrigin(cursor);
    // `floor` is what the source has seen confirmed. The counter is lower if this group has lost its state since
    counter.last = Math.max(counter.last, floor);
    counter.time = time;
    if (before) before.next = cursor;
    else cursors.set(from.id, cursor);
    before = cursor;
  }
  if (cursors.size > view.members.length)
    for (const id of cursors.keys()) if (!view.members.some((member) => member.id === id)) cursors.delete(id);
}

function counterFor(systemState: SystemState, header: BatchHeader, part: number): Counter {
  const { source, epoch, isDurable, isOfBackup } = header;
  const key = counterKey({ source, part });
  const known = systemState.counters.get(key) ?? [];
  let counter = known.find((each) => each.epoch === epoch);
  if (counter) return counter;
  counter = { source, part, epoch, isDurable, last: 0, time: 0, spans: [], ...(isOfBackup && { isOfBackup }) };
  const all = [...known, counter];
  const stale = all.filter((each) => !each.isOfBackup).slice(0, -epochsKept);
  const kept = all.filter((each) => !stale.includes(each));
  systemState.counters.set(key, kept);
  if (known.length >= epochsKept) dropStaleCursors(systemState);
  return counter;
}

/**
 * Acknowledges a batch to the source's relay, cumulatively. In a durable group the core delays the reply until the
 * batch is on all disks.
 */
export function answerBatch(member: LocalMember, item: Delivery): void {
  const { host, group } = member;
  const { systemState, me, composing } = member.replica;
  const { request } = item;
  if (!request || me?.id !== host.incarnation.id) return;
  const [cursor, ...more] = chainOf(
    systemState && cursorAt(systemState, item) && systemState.cursors.get(item.from.id),
  );
  // undefined, not 0, for a shard that has moved away: from 0 the relay would conclude that no lost replica has used
  // its sequence numbers (rule M10)
  const last = cursor?.counter.last;
  const spans =
    typeof cursor?.origin === 'string' ? spansFrom(cursor.counter.spans, cursor.closing + cursor.offset) : [];
  const report = [
    last,
    isCongested(member) ? group : composing.heldBy,
    spans,
    ...more.map(({ counter }) => counter.last),
  ];
  tell(host, {
    kind: 'reply',
    group,
    request: { client: request.client, number: request.number },
    payloads: [encode(report, noRefs)],
  });
}

/**
 * What a marker says: up to which number targets have confirmed an epoch, and which sources are gone for good. The
 * relay's counts (warnings.ts) and the result of its probes (probing.ts) follow, which change no state. Then come the
 * listings of the sends that it releases, the relay's epoch, and the position that it has settled (aligning.ts).
 * Each further cell is a target whose precedents are confirmed (ancestors.ts).
 */
export type MarkerBody = readonly [
  confirmed: readonly (readonly [target: string, epoch: string, number: number])[],
  vanished: readonly string[],
];

/**
 * Applies a marker's body, and calls `told` for each send log that it truncates. Returns a position at which the
 * relay's sends differ from this replica's, if there is one. Throws {@link NotDecodable}.
 */
export function applyMarker(
  systemState: SystemState,
  body: Uint8Array,
  time: number,
  told: (target: string, log: SendLog) => void,
): number | undefined {
  const said = decode(body, noRefs);
  if (!isMarkerBody(said)) throw new NotDecodable('malformed marker of sends');
  const [confirmed, vanished] = said;
  const [listings, present, settled, ...cleared] = (said as readonly unknown[]).slice(4);
  adoptEpoch(systemState, present);
  const misfits = [listings]
    .flat()
    .filter(isListing)
    .flatMap((listing) => align(systemState, listing) ?? []);
  for (const [target, epoch, number] of confirmed) {
    const log = systemState.outboxes.get(target)?.[0];
    if (log?.epoch !== epoch) continue;
    confirm(systemState, target, log, number);
    told(target, log);
  }
  if (isCount(settled)) misfits.push(...dropUnlisted(systemState, settled));
  for (const key of vanished) {
    // the source may have sent again since the relay checked
    if (!isSilent(systemState.counters.get(key) ?? [], time)) continue;
    systemState.counters.delete(key);
    dropStaleCursors(systemState);
  }
  for (const target of cleared) systemState.precedents.delete(target as string);
  return misfits[0];
}

function isMarkerBody(said: unknown): said is MarkerBody {
  const [confirmed, vanished] = Array.isArray(said) ? (said as unknown[]) : [];
  return (
    Array.isArray(vanished) &&
    Array.isArray(confirmed) &&
    confirmed.every((row) => Array.isArray(row) && isCount(row[2]))
  );
}

function confirm(systemState: SystemState, target: string, log: SendLog, number: number): void {
  const { count, weight } = log;
  log.confirm(number);
  systemState.unconfirmed -= count - log.count;
  systemState.unconfirmedWeight -= weight - log.weight;
  releaseShares(systemState);
  if (log.count > 0) return;
  const later = systemState.outboxes.get(target)?.slice(1) ?? [];
  if (later.length > 0) systemState.outboxes.set(target, later);
  else systemState.outboxes.delete(target);
}
