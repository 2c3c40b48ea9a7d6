/** Applies ack vectors to the stability matrix, and defines the flags that frames and ack vectors share. */
import type { Node } from '../state/node.js';
import type { Rank, Seqno } from '../ids.js';
import { must } from '../assert.js';
import { heldBytesMax, repeatDelay } from '../limits.js';
import { Malformed, type Reader, type Writer } from '../wire/bytes.js';
import type { Group, ViewState } from '../state/group.js';
import { type Stream, release } from '../multicasts/stream.js';
import { openWindow } from './window.js';

/** Set in a frame's or an ack vector's flags while its sender's actor is behind. */
export const pausedFlag = 1;
/** Set in the flags of a frame that continues a chain: see `urgency.ts`. */
export const chainedFlag = 2;
/**
 * The other bits of a frame's flags hold its sender's window, so that receivers know when to acknowledge. They are 0 in
 * a frame that is sent again.
 */
const windowShift = 3;
/** The window is sent as a power of √2, times this. */
const windowUnit = 4096;
/**
 * Set in the flags of an ack vector that a member sends by unicast and stream, because its reminders by multicast got
 * no answer. A member that it names as lagging answers by the same routes.
 */
export const inVainFlag = 2;
/** Set in the flags of an ack vector that goes to the sequencer alone: see `ack-aggregation.ts`. */
export const aggregatedFlag = 8;
/** Set in the flags of such an ack vector if a sender's window or a uniform multicast waits for it. */
export const urgentFlag = 16;
/** Set in the flags of a stable watermark, which has the form of an ack vector. */
export const watermarkFlag = 32;
// the two highest bits of an ack vector's flags belong to `notices.ts`

/**
 * True if this member's actor is so far behind that senders must wait. While its state comes, a joiner has another
 * limit as well.
 */
export function isPaused(node: Node, group: Group): boolean {
  const { replica } = group;
  // a member that has given up its log waits for no disk, and has to send what is left before it can go
  if (group.durability && (group.leaving === 'aborting' || group.leaving === 'aborted')) return false;
  if (replica.kind === 'transferring' && replica.heldBytes > heldBytesMax) return true;
  if (group.durability && group.durability.unsyncedBytes > node.options.backlogBytesMax) return true;
  return group.backlog.bytes > node.options.backlogBytesMax;
}

/** Notes that this member's ack vector was sent to all. */
export function noteAckVectorSent(state: ViewState): void {
  state.bytesSinceAckVector.fill(0);
  state.ackAt = state.ackBy = Infinity;
  state.owedTo = null;
  state.ackNow = false;
  state.owesSynced = false;
}

/** A window as it stands in a frame's flags, rounded down. */
export function windowFlags(windowBytes: number): number {
  const halves = Math.floor(2 * Math.log2(windowBytes / windowUnit));
  return Math.max(0, Math.min(halves, 0xff >>> windowShift)) << windowShift;
}

/** Takes note of the window in the flags of a member's frame, if it is there. */
export function noteWindow(state: ViewState, sender: Rank, flags: number): void {
  const halves = flags >>> windowShift;
  if (halves > 0) state.windows[sender] = windowUnit * 2 ** (halves / 2);
}

/** Notes whether a member's actor is behind, as the flags of its frame or ack vector say. */
export function notePaused(state: ViewState, observer: Rank, flags: number): void {
  state.paused[observer] = flags & pausedFlag;
}

/**
 * Throws {@link Malformed} if a message says that its sender has received what this member never sent. The caller
 * checks this before anything else in the message counts.
 */
export function mustBeSent(state: ViewState, sender: Rank, seqno: Seqno): void {
  if (sender === state.rank && seqno > (state.streams[sender] as Stream).received) {
    throw new Malformed(`seqno ${seqno} of mine was never sent`);
  }
}

/**
 * Notes that `observer` has received `sender`'s stream up to `seqno`, which {@link mustBeSent} has checked. This shows
 * gaps, frees frames that are stable, and lets uniform multicasts be delivered.
 */
export function raise(node: Node, group: Group, state: ViewState, observer: Rank, sender: Rank, seqno: Seqno): void {
  const stream = must(state.streams[sender], 'stream');
  if (seqno > stream.known && !stream.frozen) stream.known = seqno;
  if (state.stability.raise(observer, sender, seqno)) releaseStable(node, group, state, sender);
}

/** Notes that all members, this one too, have received `sender`'s stream up to `seqno`. True if that is news. */
export function raiseWatermark(node: Node, group: Group, state: ViewState, sender: Rank, seqno: Seqno): boolean {
  const isNews = state.stability.raiseAll(sender, seqno);
  if (isNews) releaseStable(node, group, state, sender);
  return isNews;
}

function releaseStable(node: Node, group: Group, state: ViewState, sender: Rank): void {
  const stream = must(state.streams[sender], 'stream');
  state.repeatDelay = repeatDelay;
  state.repeatAt = Infinity;
  const before = stream.unstableBytes;
  release(stream, state.stability.stable(sender));
  if (sender === state.rank) openWindow(node, before - stream.unstableBytes);
  node.dirty.add(group);
}

/** Set in a frame's or an ack vector's flags if a number follows: how far the sender has synced (`Durability`). */
const syncedFlag = 4;

/** Writes the flags of a frame or an ack vector, with what this member has to say of its actor and its disk. */
export function writeFlags(w: Writer, node: Node, group: Group, state: ViewState, flags: number): void {
  const synced = group.durability?.synced[state.rank] ?? 0;
  w.u8((isPaused(node, group) ? pausedFlag : 0) | (synced > 0 ? syncedFlag : 0) | flags);
  if (synced > 0) w.varint(synced);
}

/** Reads how far the sender has synced, right after these flags; 0 if it does not say. */
export function readSynced(r: Reader, flags: number): number {
  return (flags & syncedFlag) === 0 ? 0 : r.varint();
}
