/**
 * One sender's stream in one view: records numbered from 1, received in order, and kept until they are stable.
 *
 * Invariants:
 * - `received` is contiguous: everything up to it was taken in once and in order.
 * - `chunks` covers exactly the seqnos above what is stable, up to `received`.
 * - `ahead` lies above `received + 1`, sorted and without overlap.
 * - A frozen stream belongs to a member that the next view lacks. Only what the flush asks for still enters it.
 */
import { type Arena, type Kept, keep, letGo } from './arena.js';
import type { Seqno, WallTime } from '../ids.js';
import { aheadBytesMax, frameOverheadBytes, nakDelay } from '../limits.js';
import { Queue } from '../queue.js';
import { owned } from '../wire/bytes.js';
import { type Chunk, lastOf, slice } from './record.js';
import type { Assembly } from './assembly.js';
import type { ReceivedMulticasts } from './pending.js';
import type { RequestHead } from '../events.js';

/** Seqnos of a far sender whose gaps a member requests together: see `spans.ts`. */
export interface Span {
  from: Seqno;
  readonly to: Seqno;
  askAt: number;
  /** Requests since the first gap last moved. */
  tries: number;
}

/** What a member has received of one sender. There is one for each rank of the view, this member's own included. */
export class Stream {
  received: Seqno = 0;
  /** The highest seqno that is known to exist. */
  known: Seqno = 0;
  /** Unstable chunks, oldest first. */
  readonly chunks = new Queue<Chunk & Kept>();
  /** Bytes in `chunks`, the kernel's overhead per frame included. */
  unstableBytes = 0;
  ahead: Chunk[] = [];
  aheadBytes = 0;
  frozen = false;
  /** The sender's wall clock, as the stream last told it. */
  time: WallTime = 0;
  /** Causal and total multicasts received and not yet delivered, in sending order; a barrier is the last. */
  readonly pending = new Queue<ReceivedMulticasts>();
  /** FIFO multicasts that wait until they are stable, and those behind them. */
  readonly heldFifo = new Queue<ReceivedMulticasts>();
  /** Seqno of the last uniform multicast that was received. */
  lastUniform: Seqno = 0;
  /** A multicast that has come in part; null if there is none, or this member is its sender. */
  partial: Assembly | null = null;
  /** The last request with a head, and the number of its multicast. */
  headed: { readonly head: RequestHead; readonly message: number } | null = null;
  /** When this member sends its next NAK (Infinity: no gap), how long it waits after that, and how many it has sent. */
  nakAt = Infinity;
  nakDelay = nakDelay;
  nakTries = 0;
  /** The spans with gaps, oldest first, if the sender is far. */
  spans: Span[] = [];
  /** Since when only other members than the sender have told of what is missing; Infinity: they have not. */
  rumouredAt = Infinity;
  /** Until when the answer of a far member to a flush's request may be under way. */
  fetchingUntil = -Infinity;

  constructor(readonly arena: Arena) {}
}

/**
 * Takes in a chunk that may overlap with what is there. Returns the chunks that now follow in order, oldest first, for
 * the caller to scan. Every record is returned once.
 */
export function takeIn(stream: Stream, chunk: Chunk, windowBytes = 0): readonly Chunk[] {
  const last = lastOf(chunk);
  if (last > stream.known) stream.known = last;
  if (last <= stream.received) return [];
  if (chunk.first > stream.received + 1) {
    putAhead(stream, chunk, Math.max(aheadBytesMax, windowBytes));
    return [];
  }
  const fresh = [append(stream, slice(chunk, stream.received + 1, last))];
  while (stream.ahead.length > 0 && (stream.ahead[0] as Chunk).first <= stream.received + 1) {
    const next = stream.ahead.shift() as Chunk;
    stream.aheadBytes -= aheadBytesOf(next);
    if (lastOf(next) > stream.received) fresh.push(append(stream, slice(next, stream.received + 1, lastOf(next))));
  }
  return fresh;
}

/** Appends a copy of a chunk that follows directly. A member's own records are appended as it sends them. */
export function append(stream: Stream, chunk: Chunk): Chunk {
  const { first, count, firstMessage } = chunk;
  stream.received = lastOf(chunk);
  if (stream.received > stream.known) stream.known = stream.received;
  const { bytes, slab } = keep(stream.arena, chunk.bytes);
  stream.chunks.push({ first, count, firstMessage, bytes, slab });
  stream.unstableBytes += chunk.bytes.length + frameOverheadBytes;
  return chunk;
}

/** Keeps a chunk that lies behind a gap: those parts of it that are not there yet, each in its place. */
function putAhead(stream: Stream, chunk: Chunk, bytesMax: number): void {
  const last = lastOf(chunk);
  let from = chunk.first;
  let at = stream.ahead.length;
  while (at > 0 && lastOf(stream.ahead[at - 1] as Chunk) >= from) at--;
  for (; from <= last; at++) {
    const next = stream.ahead[at];
    const to = next ? Math.min(last, next.first - 1) : last;
    if (from <= to) {
      const cut = slice(chunk, from, to);
      const piece = { ...cut, bytes: owned(cut.bytes) };
      if (stream.aheadBytes + aheadBytesOf(piece) > bytesMax) return;
      stream.ahead.splice(at++, 0, piece);
      stream.aheadBytes += aheadBytesOf(piece);
    }
    from = next ? lastOf(next) + 1 : last + 1;
  }
}

function aheadBytesOf({ bytes }: Chunk): number {
  return bytes.length + frameOverheadBytes;
}

/** Lets go of what is stable. */
export function release(stream: Stream, stable: Seqno): void {
  for (let oldest = stream.chunks.first; oldest && lastOf(oldest) <= stable; oldest = stream.chunks.first) {
    stream.unstableBytes -= oldest.bytes.length + frameOverheadBytes;
    letGo(stream.arena, oldest.slab);
    stream.chunks.shift();
  }
}

/**
 * Freezes a stream: from now on only what a flush fetches enters it. Records behind a gap are forgotten, because they
 * may be above the cut.
 */
export function freeze(stream: Stream): void {
  stream.frozen = true;
  stream.ahead = [];
  stream.aheadBytes = 0;
  stream.known = stream.received;
  stream.nakAt = Infinity;
  stream.fetchingUntil = -Infinity;
}

/** What is missing of the stream from `first` up to `to`: ranges of seqnos, both ends included, at most `max`. */
export function missing(stream: Stream, to: Seqno, max: number, first: Seqno = 1): { from: Seqno; to: Seqno }[] {
  const ranges: { from: Seqno; to: Seqno }[] = [];
  let from = Math.max(first, stream.received + 1);
  for (const chunk of stream.ahead) {
    if (ranges.length >= max || chunk.first > to) break;
    if (chunk.first > from) ranges.push({ from, to: chunk.first - 1 });
    from = Math.max(from, lastOf(chunk) + 1);
  }
  if (from <= to && ranges.length < max) ranges.push({ from, to });
  return ranges;
}
