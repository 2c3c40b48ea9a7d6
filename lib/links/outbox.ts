/** Coalesces the sections that a batch of steps makes for one destination into shared packets. */
import { doubled } from '../backoff.js';
import { type NodeId, type ConfigNumber, type Incarnation, type Millis, incarnationOf } from '../ids.js';
import type { Effect } from '../events.js';
import {
  largeAudienceMin,
  nodesMax,
  packetCostBytes,
  safeDatagramBytes,
  smallDatagramsFor,
  smallDatagramsForMax,
  tappedFor,
} from '../limits.js';
import { setRecent } from '../lists.js';
import { type Audience, type Recipient, Shares, Channel } from './audience.js';
import { Writer } from '../wire/bytes.js';
import {
  Section,
  beginSection,
  endSection,
  headerBytesMax,
  sectionHeaderBytes,
  sectionLengthAt,
  stampHeader,
  subscribers,
  writeHeader,
} from '../wire/packet.js';
import { cutIntoPieces } from '../wire/pieces.js';

/** Packets under construction for one destination. */
export class Packer {
  writer: Writer | null = null;
  /** Bytes of multicasts, states and point-to-point messages that the next packet carries for the first time. */
  payloadBytes = 0;
  /** A bit for each kind of section that was added to the next packet by {@link addSection}. */
  kinds = 0;
  /**
   * A guess at the next packet's size, so that buffers seldom have to grow: the greatest size of recent packets, which
   * fades slowly.
   */
  capacity = 1024;

  constructor(
    readonly by: 'multicast' | 'audience' | 'unicast' | 'stream',
    readonly destination: Incarnation,
    readonly address: string,
    public bytesMax: number,
  ) {}
}

/** All of a node's packets under construction. */
export class PacketOutbox {
  readonly datagramBytesMost: number;
  /** Until when datagrams stay small, and for how long the next time. */
  smallUntil: Millis = -Infinity;
  smallFor: Millis = smallDatagramsFor;
  /** The lineage tag and the configuration number for the headers. */
  lineage = 0;
  number: ConfigNumber = 0;
  readonly all: Packer;
  /** The sections for audiences: see `audience.ts`. */
  readonly some: Packer;
  readonly shares = new Shares();
  readonly packers = new Map<string, Packer>();
  /** What the last packet has left of its buffer. The next one may take it. */
  spare: Uint8Array | null = null;
  /** Finished packets. */
  packets: Effect[] = [];
  /** What finished packets held, and the frames that were sent again; see `statistics`. */
  readonly counts = { withoutData: 0, acks: 0, payloadBytes: 0, resent: 0 };
  /** True if a packet to all has gone out since this was last reset. */
  multicastSent = false;

  constructor(
    readonly domain: number,
    readonly source: Incarnation,
    /** The largest size of a datagram at present; see {@link shrinkDatagrams}. */
    public datagramBytesMax: number,
  ) {
    this.datagramBytesMost = datagramBytesMax;
    this.all = new Packer('multicast', 0, '', datagramBytesMax);
    this.some = new Packer('audience', subscribers, '', datagramBytesMax);
  }
}

/**
 * The largest packet on a stream. No section but a data frame is larger than a fraction of this, so packets need not be
 * split below it. The rest of a stream message's limit is room for the overhead of encryption.
 */
const streamPacketBytesMax = 1024 * 1024 - 1024;

/** Small packets share a buffer of this size: it takes longer to allocate one than to fill a small packet. */
const bufferBytesMin = 8 * 1024;

/** Kinds of sections that carry multicasts, states and point-to-point messages, also retransmitted or in pieces. */
const dataKinds = (1 << Section.data) | (1 << Section.link) | (1 << Section.piece);
const ackKinds = (1 << Section.ackVector) | (1 << Section.linkAck);

/**
 * Sends only small datagrams for a while, because some node does not get large ones. A path may lose all of them (a
 * broken path MTU, a filter for fragments), or so many fragments that a datagram hardly ever arrives whole. True if
 * datagrams were larger until now.
 */
export function shrinkDatagrams(out: PacketOutbox, now: Millis): boolean {
  if (out.datagramBytesMax <= safeDatagramBytes) return false;
  out.datagramBytesMax = safeDatagramBytes;
  out.all.bytesMax = out.some.bytesMax = safeDatagramBytes;
  out.smallUntil = now + out.smallFor;
  out.smallFor = doubled(out.smallFor, smallDatagramsForMax);
  return true;
}

/**
 * Tries large datagrams again when it is time. Once they have got through for as long as they were avoided before, the
 * next time begins with the shortest pause again.
 */
export function growDatagrams(out: PacketOutbox, now: Millis): void {
  if (now < out.smallUntil) return;
  if (out.datagramBytesMax < out.datagramBytesMost) {
    out.datagramBytesMax = out.datagramBytesMost;
    out.all.bytesMax = out.some.bytesMax = out.datagramBytesMost;
  } else if (now >= out.smallUntil + out.smallFor) out.smallFor = smallDatagramsFor;
}

/** The packer for an audience. It is valid until the next call. */
export function toAudience(out: PacketOutbox, audience: Audience): Packer {
  const { shares } = out;
  const isLarge = Math.max(audience.recipients.length, shares.next.recipients.length) >= largeAudienceMin;
  if (isLarge && shares.channels !== null && audience.channel !== shares.next.channel) finish(out, out.some);
  shares.next = audience;
  return out.some;
}

/** Sends an inspector or an observer a copy of all sections for audiences, for a while. */
export function addTap({ shares }: PacketOutbox, tap: Recipient, now: Millis): void {
  setRecent(shares.taps, tap.incarnation, { ...tap, until: now + tappedFor }, nodesMax);
}

/** The packer for datagrams to one node. */
export function toNode(out: PacketOutbox, destination: Incarnation, address: string): Packer {
  return packer(out, 'unicast', destination, address, out.datagramBytesMax);
}

/**
 * The packer for small datagrams to one node that travel as multicasts do. Whatever else a path drops, these get
 * through wherever heartbeats do. The other nodes drop them, because of the destination in the header.
 */
export function byMulticast(out: PacketOutbox, destination: Incarnation): Packer {
  return packer(out, 'multicast', destination, '', Math.min(out.datagramBytesMost, safeDatagramBytes));
}

/** The packer for the stream to one node. */
export function overStream(out: PacketOutbox, destination: Incarnation, address: string): Packer {
  return packer(out, 'stream', destination, address, streamPacketBytesMax);
}

function packer(
  out: PacketOutbox,
  by: Packer['by'],
  destination: Incarnation,
  address: string,
  bytesMax: number,
): Packer {
  return out.packers.getOrInsertComputed(
    `${by} ${destination} ${address}`,
    () => new Packer(by, destination, address, bytesMax),
  );
}

/** A writer with room for a section of `bytes`, its header included. A packet that lacks the room goes out first. */
export function room(out: PacketOutbox, packer: Packer, bytes: number): Writer {
  if (packer.writer && packer.writer.length + bytes > packer.bytesMax) finish(out, packer);
  if (!packer.writer) {
    const wanted = Math.max(packer.capacity, headerBytesMax + bytes);
    packer.writer = new Writer(out.spare && out.spare.length >= wanted ? out.spare : Math.max(wanted, bufferBytesMin));
    out.spare = null;
    writeHeader(packer.writer, {
      domain: out.domain,
      source: out.source,
      destination: packer.destination,
      lineage: out.lineage,
      number: out.number,
    });
  }
  if (packer === out.some) {
    const { runs, next } = out.shares;
    if (runs.at(-1)?.audience !== next) runs.push({ audience: next, start: packer.writer.length });
  }
  return packer.writer;
}

/** The most bytes of a section that fits a datagram of its own. A larger section goes over streams. */
export function sectionBytesMax(out: PacketOutbox): number {
  return out.datagramBytesMax - headerBytesMax - sectionHeaderBytes;
}

/** Adds a section, in pieces if it is larger than `bytesMax` or than a datagram may be. */
export function addSection(
  out: PacketOutbox,
  packer: Packer,
  kind: number,
  body: Uint8Array,
  bytesMax: number = packer.bytesMax,
): void {
  const datagramBytesMax = Math.min(bytesMax, packer.bytesMax);
  if (packer.by === 'stream' || headerBytesMax + sectionHeaderBytes + body.length <= datagramBytesMax) {
    addWhole(out, packer, kind, body);
    return;
  }
  const pieceBytesMax = Math.min(safeDatagramBytes, datagramBytesMax) - headerBytesMax - sectionHeaderBytes;
  for (const piece of cutIntoPieces(kind, body, pieceBytesMax)) addWhole(out, packer, Section.piece, piece);
}

/** Adds a section by all three routes to a node, in pieces that every path carries. */
export function addEveryWay(out: PacketOutbox, to: NodeId, address: string, kind: number, body: Uint8Array): void {
  addBesides(out, to, address, kind, body);
  addSection(out, byMulticast(out, incarnationOf(to)), kind, body);
}

/** Adds a section by two routes to a node: unicast and stream. */
export function addBesides(out: PacketOutbox, to: NodeId, address: string, kind: number, body: Uint8Array): void {
  addSection(out, toNode(out, incarnationOf(to), address), kind, body, safeDatagramBytes);
  addSection(out, overStream(out, incarnationOf(to), address), kind, body);
}

function addWhole(out: PacketOutbox, packer: Packer, kind: number, body: Uint8Array): void {
  const w = room(out, packer, sectionHeaderBytes + body.length);
  packer.kinds |= 1 << kind;
  const start = beginSection(w, kind);
  w.raw(body);
  endSection(w, start);
}

/** Ends a packet. Its bytes are never used again, because deliveries may alias them. */
function release(out: PacketOutbox, packer: Packer, w: Writer): Uint8Array {
  packer.writer = null;
  out.spare = w.bytes.subarray(w.length);
  const forgotten = packer.capacity - (packer.capacity >> 3);
  packer.capacity = Math.min(packer.bytesMax, Math.max(1024, w.length + (w.length >> 3), forgotten));
  const bytes = w.bytes.subarray(0, w.length);
  stampHeader(bytes, out);
  return bytes;
}

/** Sends off what a packer holds. */
export function finish(out: PacketOutbox, packer: Packer): void {
  if (!packer.writer) return;
  const bytes = release(out, packer, packer.writer);
  if (packer.by === 'audience') return distribute(out, bytes);
  count(out, packer);
  if (packer.by === 'multicast') {
    out.packets.push({ kind: 'multicast', bytes });
    // a packet that only one node takes in tells the others nothing
    if (packer.destination === 0) out.multicastSent = true;
  } else out.packets.push({ kind: packer.by, to: packer.address, bytes });
}

/** Sends one section on a channel, in a packet of its own. */
export function publishAlone(out: PacketOutbox, channel: number, kind: number, body: Uint8Array): void {
  const alone = new Packer('audience', subscribers, '', safeDatagramBytes);
  addWhole(out, alone, kind, body);
  out.packets.push({ kind: 'publish', channel, bytes: release(out, alone, room(out, alone, 0)) });
  count(out, alone);
}

/** What one recipient gets of the packet for audiences. */
interface Copy {
  readonly to: Recipient;
  readonly parts: Uint8Array[];
}

/** Sends each part of the packet for audiences to its recipients, and all of it to the taps. */
function distribute(out: PacketOutbox, bytes: Uint8Array): void {
  const { some, shares } = out;
  const runs = shares.runs.splice(0);
  if (shares.isTapped) out.packets.push({ kind: 'tapped', bytes });
  const before = out.packets.length;
  const served = publish(out, runs, bytes);
  const copies = new Map<Incarnation, Copy>();
  for (const [i, { audience, start }] of runs.entries()) {
    if (audience.recipients.length === 0) continue;
    const part = bytes.subarray(start, runs[i + 1]?.start);
    for (const to of audience.recipients) {
      if (!served?.has(to.incarnation))
        copies.getOrInsertComputed(to.incarnation, () => ({ to, parts: [] })).parts.push(part);
    }
  }
  for (const to of shares.taps.values()) {
    if (!served?.has(to.incarnation)) copies.set(to.incarnation, { to, parts: [bytes.subarray(runs[0]?.start)] });
  }
  for (const copy of copies.values()) sendCopy(out, copy);
  if (served !== undefined) count(out, some);
  else if (out.packets.length > before) out.counts.payloadBytes += some.payloadBytes;
  some.payloadBytes = some.kinds = 0;
}

/** Sends a packet that is all for one audience on its channel, if that saves copies. Returns who gets it so. */
function publish(
  { shares: { channels }, packets }: PacketOutbox,
  runs: Shares['runs'],
  bytes: Uint8Array,
): ReadonlyMap<Incarnation, unknown> | undefined {
  const audience = runs[0]?.audience;
  if (channels === null || audience === undefined || audience.recipients.length < 2) return undefined;
  if (runs.some((run) => run.audience.channel !== audience.channel)) return undefined;
  const channel = channels.getOrInsertComputed(audience.channel, () => new Channel(audience));
  channel.audience = audience;
  channel.isUsed = true;
  channel.saved += (audience.recipients.length - 1) * (bytes.length + packetCostBytes);
  if (channel.confirmed.size < 2) return undefined;
  packets.push({ kind: 'publish', channel: audience.channel, bytes });
  return channel.confirmed;
}

/** Sends whole sections to one recipient, with whatever else waits for it. */
function sendCopy(out: PacketOutbox, { to, parts }: Copy): void {
  const packer = toNode(out, to.incarnation, to.address);
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const w = room(out, packer, length);
  let at = w.length;
  for (const part of parts) w.raw(part);
  for (const { bytes } = w; at < w.length; at += sectionHeaderBytes + sectionLengthAt(bytes, at))
    packer.kinds |= 1 << (bytes[at] as number);
  finish(out, packer);
}

function count({ counts }: PacketOutbox, packer: Packer): void {
  counts.payloadBytes += packer.payloadBytes;
  if (packer.payloadBytes === 0 && (packer.kinds & dataKinds) === 0) {
    counts.withoutData++;
    if ((packer.kinds & ackKinds) !== 0) counts.acks++;
  }
  packer.payloadBytes = 0;
  packer.kinds = 0;
}

function finishOpen(out: PacketOutbox): void {
  finish(out, out.all);
  finish(out, out.some);
  for (const each of out.packers.values()) finish(out, each);
}

/** Sends off everything and returns the packets. */
export function finishAll(out: PacketOutbox): Effect[] {
  finishOpen(out);
  // `clear` allocates even if the map is empty
  if (out.packers.size > 0) out.packers.clear();
  return out.packets.splice(0);
}
