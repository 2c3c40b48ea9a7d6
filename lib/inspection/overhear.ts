/**
 * Decodes data frames and acknowledgements for the inspector: which multicasts are sent, and how much of each stream
 * every member has received. An inspector asks for the packets of all groups, member or not (A4).
 *
 * It keeps no state, and stops at the first malformed byte of a packet.
 */
import type { GroupId, Incarnation, MessageNumber, Rank, Seqno, ViewId } from '../ids.js';
import type { Order } from '../membership/configuration.js';
import { watermarkFlag, pausedFlag, readSynced } from '../group/ack-vectors.js';
import { Malformed, Reader } from '../wire/bytes.js';
import { Section, readHeader, sectionsIn } from '../wire/packet.js';
import { type RankCount, endsMulticast, kindOf, orderOfKind, uniformFlag } from '../multicasts/record.js';

/** What one section of a packet says of one view of a group. */
export interface Overheard {
  /** The node that sent the packet. It need not be the sender of the records: that one may be dead. */
  readonly source: Incarnation;
  readonly group: GroupId;
  readonly view: ViewId;
  /** What the packet's sender has received of these streams. */
  readonly received: readonly RankCount[];
  /** True if all members have received that much. */
  readonly isWatermark: boolean;
  /** True if the actor of the packet's sender is behind, so that nobody sends. */
  readonly paused: boolean;
  /** Records of a stream, if there are any. */
  readonly records: OverheardRecords | null;
}

/** Consecutive records of the stream of one rank. */
export interface OverheardRecords {
  readonly rank: Rank;
  readonly first: Seqno;
  readonly count: number;
  /** The number of the first multicast that ends among them. */
  readonly firstMessage: MessageNumber;
  readonly bytes: Uint8Array;
}

/** One multicast, as the record shows in which it ends. */
export interface OverheardMulticast {
  readonly message: MessageNumber;
  readonly seqno: Seqno;
  readonly order: Order;
  readonly uniform: boolean;
  /** The bytes in that record. If the multicast came in several fragments, these are only the bytes of the last. */
  readonly bytes: number;
}

/**
 * Calls `tell` with what each section of a packet says of a group. `sizeOf` gives the number of members of a view, if
 * the caller knows it: without that number an ack vector cannot be read.
 */
export function overhear(
  packet: Uint8Array,
  sizeOf: (group: GroupId, view: ViewId) => number | undefined,
  tell: (heard: Overheard) => void,
): void {
  try {
    const r = new Reader(packet);
    const { source } = readHeader(r);
    for (const [kind, body] of sectionsIn(r)) {
      if (kind !== Section.data && kind !== Section.ackVector) continue;
      const group = body.varint();
      const view = body.varint();
      const said = kind === Section.data ? readData(body) : readAckVector(body, sizeOf(group, view));
      if (said !== null) tell({ source, group, view, isWatermark: false, ...said });
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
}

function readAckVector(r: Reader, size: number | undefined): Omit<Overheard, 'source' | 'group' | 'view'> | null {
  if (size === undefined) return null;
  const flags = readFlags(r);
  const received = Array.from({ length: size }, (_, rank) => ({ rank, count: r.varint() }));
  return { ...flags, received, records: null };
}

/** Reads the flags of a frame or an ack vector. `isWatermark` means something only in an ack vector. */
function readFlags(r: Reader): Pick<Overheard, 'paused' | 'isWatermark'> {
  const flags = r.u8();
  readSynced(r, flags);
  return { paused: (flags & pausedFlag) !== 0, isWatermark: (flags & watermarkFlag) !== 0 };
}

/** Reads a data frame. See `group/transmit.ts` for its form. */
function readData(r: Reader): Pick<Overheard, 'received' | 'paused' | 'records'> {
  // the tag, which names a target if a flush has fetched the frame: the stream is the same
  r.varint();
  const rank = r.varint();
  const first = r.varint();
  const firstMessage = r.varint();
  const { paused } = readFlags(r);
  const entries = r.u8();
  const received = Array.from({ length: entries }, () => ({ rank: r.varint(), count: r.varint() }));
  const count = r.u8() | (r.u8() << 8);
  const records = { rank, first, count, firstMessage, bytes: r.raw(r.left) };
  return { received, paused, records: count > 0 ? records : null };
}

/** Calls `tell` with each multicast that ends in these records, in order. */
export function eachMulticast(records: OverheardRecords, tell: (multicast: OverheardMulticast) => void): void {
  const { first, count, firstMessage, bytes } = records;
  let message = firstMessage;
  try {
    const r = new Reader(bytes);
    for (let seqno = first; seqno < first + count; seqno++) {
      const head = r.u8();
      const length = r.varint();
      r.skip(length);
      if (!endsMulticast(head)) continue;
      const order = orderOfKind(kindOf(head));
      tell({ message, seqno, order, uniform: (head & uniformFlag) !== 0, bytes: length });
      message++;
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
}
