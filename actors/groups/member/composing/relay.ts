/**
 * The message relay of the transactional outbox. `ctx.send` appends to a send log for each target, in the replicated
 * state of the sending group (the *source*). The oldest member is the *relay*, and transmits the logs. After a failover
 * the next one retransmits from the last confirmation in the replicated state, and the target drops duplicates.
 *
 * A send may leave only when the source cannot lose its *cause*, the message whose call made it. So the relay
 * multicasts a *marker* with uniform delivery. Once the relay has applied the marker, every surviving member has all
 * causes before it; a durable group also waits for the disks. The same marker tells the replicas what the targets have
 * confirmed. One marker is in flight at a time.
 */
import type { Delivery } from '../../../../lib/events.js';
import { isSending, isSettled } from '../../../../lib/member-phase.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { bodyOf, internal, kindRelayed } from '../../../storage/codec/internal.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { GroupFull, MessageTooLarge } from '../../errors/errors.js';
import { causeIn, type SendLog } from '../../queues/send-log.js';
import type { LocalMember } from '../../host/local-member.js';
import { isFenced } from '../../host/node-parts/shard-route.js';
import { Relay, SendProgress } from '../../host/replica/effect-state.js';
import type { SystemState } from '../../host/replica/system-state.js';
import { sendInMembership } from '../../messages/sending.js';
import { type Listing, listingOf, settledAt } from './aligning.js';
import { askAncestors, clearedTargets } from './ancestors.js';
import { sweepMillis, vanishedSources } from './counter-expiry.js';
import { probe } from './probing.js';
import type { MarkerBody } from './receiving.js';
import { type OpenBatches, sendOpen, type Stream, transmit } from './transmitting.js';
import { compareAtMarker } from './warnings.js';

/** A marker that has only confirmations waits this long, so that it can carry more of them. In milliseconds. */
const confirmMillis = 10;

/** The approximate limit of a marker's size, and the most bytes that one tag (see aligning.ts) takes in it. */
const markerBytesMax = 256 * 1024;
const tagBytes = 9;
/** The bytes of a tag of the last cause in a listing. */
const callTagBytes = 5;

/** True if this member acts for its group now. */
function isOldest(member: LocalMember): boolean {
  return member.replica.view?.rank === 0 && isSettled(member) && isSending(member) && !isFenced(member);
}

/** Calls `run` after a while, if the member is in the same membership then. */
export function later(member: LocalMember, millis: number, run: () => void): object {
  const { replica } = member;
  return member.host.runtime.after(millis, () => member.replica === replica && run(), 'background');
}

/** Does what the relay has to do now. Called after each batch of the member. */
export function relay(member: LocalMember, isDelayOver = false): void {
  const { replica } = member;
  const { systemState } = replica;
  if (!systemState || !isOldest(member)) return;
  const state = (replica.composing.relay ??= new Relay());
  release(state);
  agreedPosition(member, state);
  if (systemState.counters.size > 0 && !state.isSweeping) sweepLater(member, systemState, state);
  let need: Need = state.vanished.length > 0 || state.heldBy !== replica.composing.heldBy ? Need.now : Need.none;
  if (systemState.precedents.size > 0) need = Math.max(need, followAncestors(member, systemState, state));
  const open: OpenBatches = new Map();
  for (const [target, [log]] of systemState.outboxes)
    if (log) need = Math.max(need, serve(member, state, { target, log }, open));
  sendOpen(open);
  askMarker(member, state, isDelayOver && need === Need.soon ? Need.now : need);
}

/** How soon a log needs a marker. */
const Need = { none: 0, soon: 1, now: 2 } as const;
type Need = number;

function followAncestors(member: LocalMember, systemState: SystemState, state: Relay): Need {
  askAncestors(member, systemState, state, () => relay(member));
  return clearedTargets(systemState, state).length > 0 ? Need.soon : Need.none;
}

function serve(member: LocalMember, state: Relay, stream: Stream, open: OpenBatches): Need {
  const { log } = stream;
  const link = linkOf(member, state, log);
  transmit(member, stream, link, open, resume);
  if (link.reported !== undefined && link.reported !== member.group && state.suspect === undefined) {
    state.suspect = link.reported;
    probe(member, state, () => relay(member));
  }
  link.reported = undefined;
  const isInDoubt = state.doubted && !log.end && causeIn(log.tagAt(link.marked + 1)) > state.agreed;
  // a target that has not even been sent all released messages needs no further marker yet
  if (log.last > link.marked && link.sent >= link.released && !isInDoubt) return Need.now;
  return link.confirmed > log.confirmed ? Need.soon : Need.none;
}

/** Goes on with the logs whose target has answered or whose pause is over. A group may have thousands of others. */
function resume(member: LocalMember, streams: readonly Stream[]): void {
  const state = member.replica.composing.relay;
  if (!state || !isOldest(member)) return;
  const open: OpenBatches = new Map();
  let need: Need = Need.none;
  for (const stream of streams) if (stream.log.count > 0) need = Math.max(need, serve(member, state, stream, open));
  sendOpen(open);
  askMarker(member, state, need);
}

function askMarker(member: LocalMember, state: Relay, need: Need): void {
  const { systemState } = member.replica;
  if (!systemState || state.marker > 0) return;
  if (need === Need.now) sendMarker(member, systemState, state);
  else if (need === Need.soon) delay(member, state);
}

function linkOf({ host }: LocalMember, { progress: links }: Relay, log: SendLog): SendProgress {
  const { confirmed } = log;
  return links.getOrInsertComputed(log, () => new SendProgress(confirmed, log.end === undefined, host.runtime.now()));
}

function delay(member: LocalMember, state: Relay): void {
  if (state.isDelaying) return;
  state.isDelaying = true;
  later(member, confirmMillis, () => {
    state.isDelaying = false;
    relay(member, true);
  });
}

function sweepLater(member: LocalMember, systemState: SystemState, state: Relay): void {
  state.isSweeping = true;
  later(member, sweepMillis, () => {
    state.isSweeping = false;
    state.vanished = vanishedSources(member, systemState);
    relay(member);
  });
}

function sendMarker(member: LocalMember, systemState: SystemState, state: Relay): void {
  const confirmed: MarkerBody[0][number][] = [];
  // what does not fit goes with the next marker
  let room = Math.min(markerBytesMax, member.host.options.messageBytesMax / 2);
  for (const [target, [log]] of systemState.outboxes) {
    const number = (log && state.progress.get(log)?.confirmed) ?? 0;
    if (!log || number <= log.confirmed) continue;
    if ((room -= Buffer.byteLength(target + log.epoch) + 16) < 0 && confirmed.length > 0) break;
    confirmed.push([target, log.epoch, number]);
  }
  const cleared: string[] = [];
  for (const target of clearedTargets(systemState, state)) {
    if (room < 0) break;
    room -= Buffer.byteLength(target) + 4;
    cleared.push(target);
  }
  const body: MarkerBody = [confirmed, state.vanished];
  const aligning = [
    list(member, systemState, state, room),
    systemState.epoch,
    settledAt(systemState, confirmed, state.agreed),
    ...cleared,
  ];
  try {
    state.marker = sendInMembership(
      member,
      internal(kindRelayed, encode([...body, member.replica.composing.atMarker, state.heldBy, ...aligning], noRefs)),
    );
    state.vanished = [];
  } catch (error) {
    if (!(error instanceof GroupFull) && !(error instanceof MessageTooLarge)) throw error;
    state.vanished = state.vanished.slice(0, state.vanished.length >> 1);
    delay(member, state);
  }
}

/** Chooses the sends that the next marker releases, the oldest first, and lists them in so many bytes. */
function list(member: LocalMember, systemState: SystemState, state: Relay, room: number): Listing[] {
  const position = agreedPosition(member, state);
  // only the oldest epoch: the next one is transmitted once the source can never retransmit this one
  const open = [...systemState.outboxes].flatMap(([target, [log]]) => {
    const after = log ? Math.max(linkOf(member, state, log).marked, log.confirmed) : 0;
    return log && after < log.last ? { target, log, after, tag: log.tagAt(after + 1) } : [];
  });
  const listings: Listing[] = [];
  const ends: [SendProgress, number][] = (state.listed = []);
  for (const { target, log, after } of open.sort((a, b) => a.tag - b.tag)) {
    room -= Buffer.byteLength(log.end ? target + log.epoch : target) + 32;
    const most = Math.max(1, Math.floor(room / tagBytes / 2));
    const [last, listing] = listingOf(systemState, [target, log], after, position, most);
    if ((room -= tagBytes * (last - after)) < 0 && ends.length > 0) break;
    ends.push([linkOf(member, state, log), last]);
    // the first listing may exceed the room. It is omitted only if `messageBytesMax` was lowered too far for it
    if (listing && (room >= 0 || callTagBytes * (last - after) < member.host.options.messageBytesMax / 3))
      listings.push(listing);
  }
  return listings;
}

/** Called when the member has applied a marker. If it is its own, the sends that it lists may leave. */
export function markerApplied(member: LocalMember, { from, message, position, payload }: Delivery): void {
  const said = decode(bodyOf(payload), noRefs);
  const [, , counts, heldBy] = Array.isArray(said) ? (said as unknown[]) : [];
  compareAtMarker(member, position, counts);
  const { systemState, me, composing } = member.replica;
  composing.heldBy = typeof heldBy === 'string' ? heldBy : undefined;
  const state = composing.relay;
  if (!state || !systemState || from.id !== me?.id || message !== state.marker) return;
  state.marker = 0;
  for (const log of state.progress.keys()) if (log.count === 0) state.progress.delete(log);
  const ends = state.listed;
  for (const [link, last] of ends) link.marked = last;
  state.unsynced.push({ position, ends });
  if (!member.isDurable) noteSynced(member, position);
}

/** Called when the group cannot lose anything up to this position any more. */
export function noteSynced({ replica }: LocalMember, position: number): void {
  const state = replica.composing.relay;
  if (state) state.synced = position;
}

/** Releases the sends of the markers that are safe. */
function release({ unsynced, synced }: Relay): void {
  while (unsynced[0] && unsynced[0].position <= synced)
    for (const [link, last] of unsynced.shift()?.ends ?? []) link.released = last;
}

/**
 * The last position whose sends a marker may list. If this replica has skipped a message, the others may have made
 * sends for it, and so have other numbers for all later sends. The position then stays until they confirm that they
 * skipped it too.
 */
function agreedPosition({ replica }: LocalMember, state: Relay): number {
  const { comparing, position } = replica;
  if (comparing.isDeciding) return state.agreed;
  const leftOut = comparing.omissions?.leftOut;
  if (!leftOut?.size) [state.agreed, state.doubted] = [position, undefined];
  else if (!state.doubted?.ids.some((id) => leftOut.has(id))) {
    state.agreed = state.doubted?.position ?? state.agreed;
    state.doubted = { position, ids: [...leftOut.keys()] };
  }
  return state.agreed;
}
