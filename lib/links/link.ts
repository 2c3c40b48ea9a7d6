/**
 * A reliable FIFO channel between two nodes, for state transfers and point-to-point messages. It uses sequence numbers,
 * cumulative acknowledgements and go-back-N. Each message arrives once and in order for as long as both nodes live.
 * A receiver keeps a window of the messages that overtake others.
 *
 * Messages normally travel on the transport's stream, and acknowledgements in datagrams. A firewall may block either.
 * So a link that makes no progress falls back on its other routes in turn: small unicast datagrams, then multicasts. It
 * keeps a route that works for a while, with a small window. A receiver that gets a duplicate acknowledges on all
 * routes.
 */
import { doubled } from '../backoff.js';
import { type Millis, type NodeId, incarnationOf } from '../ids.js';
import { must } from '../assert.js';
import { P2pQueues } from './p2p-queues.js';
import {
  linkDatagramsBytesMax,
  linkReopenDelay,
  linkRepeat,
  linkRepeatOfDatagrams,
  linkRoundTrips,
  linkWindowBytes,
  safeDatagramBytes,
  smallDatagramsFor,
  smallDatagramsForMax,
} from '../limits.js';
import {
  type PacketOutbox,
  type Packer,
  addBesides,
  addEveryWay,
  addSection,
  byMulticast,
  finish,
  overStream,
  room,
  toNode,
} from './outbox.js';
import { Queue } from '../queue.js';
import { Malformed, owned, type Reader, Writer } from '../wire/bytes.js';
import { Section, beginSection, endSection, sectionHeaderBytes } from '../wire/packet.js';

/** A message's number, as a varint. */
const numberBytesMax = 8;

/** After this many unanswered retransmissions a link tries the next route. Streams that break at once count little. */
const repeatsPerWay = 2;
const breaksMax = 8;
/** After an acknowledgement seems to have been lost, this many go by every route. */
const acksEveryWay = 64;
/** A receiver keeps a message that is at most so many ahead of its turn. */
const aheadMax = 1024;

/** A stream gets the time to carry its next packet, of up to so many bytes, at so many bytes a millisecond. */
const slowPacketBytesMax = 384 * 1024;
const slowRate = 64;

const ways = ['stream', 'datagram', 'multicast'] as const;
/** The route by which a link sends its messages at present. */
export type LinkRoute = (typeof ways)[number];

/** Both directions of a link, at one end. */
export class Link {
  /** Messages that were sent and are not acknowledged. */
  readonly unacknowledged = new Queue<{ readonly number: number; readonly message: Uint8Array }>();
  bytes = 0;
  sent = 0;
  /** When this node sends again what is not acknowledged. */
  repeatAt: Millis = Infinity;
  /** True while a missing acknowledgement may only mean that the stream is slow. */
  mayBeSlow = true;
  way: LinkRoute = 'stream';
  /** How often this node has retransmitted, and how often the stream broke, since anything was acknowledged. */
  repeats = 0;
  breaks = 0;
  /** The last message that was sent by `way` since the link chose that route or last retransmitted. */
  written = 0;
  /** When the link tries the stream again if it uses another route, and how long it then waits if that fails. */
  streamAt: Millis = Infinity;
  streamAfter: Millis = smallDatagramsFor;
  /** How many messages this node has taken in. */
  received = 0;
  /** The last message that came in its turn. Those after it were kept, and a retransmission may still bring them again. */
  lastInTurn = 0;
  /** Messages that have come before their turn, by number, and their size. */
  readonly ahead = new Map<number, Uint8Array>();
  aheadBytes = 0;
  owesAck = false;
  /** This many acknowledgements still go by every route, since some seem to have been lost. */
  acksEveryWay = 0;
  readonly p2pMessages = new P2pQueues();

  constructor(
    readonly peer: NodeId,
    readonly address: string,
    /** The round trip if the peer is far, otherwise 0. */
    public roundTrip: Millis = 0,
  ) {}
}

/** Sends a message. */
export function sendOver(out: PacketOutbox, link: Link, message: Uint8Array, now: Millis): void {
  link.sent++;
  link.unacknowledged.push({ number: link.sent, message });
  link.bytes += message.length;
  if (link.repeatAt === Infinity) link.repeatAt = now + repeatOf(link);
  if (link.way !== 'stream') return;
  write(out, link, link.sent, message);
  link.written = link.sent;
}

function repeatOf({ way, roundTrip }: Link): Millis {
  return way === 'stream' ? linkRepeat + linkRoundTrips * roundTrip : linkRepeatOfDatagrams + roundTrip;
}

/** Takes note of the peer's distance. It counts for messages under way as well, unless their stream has broken. */
export function setRoundTrip(link: Link, roundTrip: Millis): void {
  const before = repeatOf(link);
  link.roundTrip = roundTrip;
  if (link.breaks === 0) link.repeatAt += repeatOf(link) - before;
}

/** True if a donor may send more of a state over the link. */
export function hasRoom(link: Link): boolean {
  return link.bytes < (link.roundTrip > 0 ? 2 : 1) * linkWindowBytes;
}

function write(out: PacketOutbox, link: Link, number: number, message: Uint8Array): void {
  const packer = packerOf(out, link);
  if (link.way !== 'stream') {
    const body = new Writer(numberBytesMax + message.length);
    body.varint(number);
    body.raw(message);
    addSection(out, packer, Section.link, body.bytes.subarray(0, body.length), safeDatagramBytes);
    packer.payloadBytes += message.length;
    return;
  }
  const w = room(out, packer, sectionHeaderBytes + numberBytesMax + message.length);
  packer.payloadBytes += message.length;
  const section = beginSection(w, Section.link);
  w.varint(number);
  w.raw(message);
  endSection(w, section);
  // the peer acknowledges only whole packets, and a path may be slow
  if (w.length > linkDatagramsBytesMax) finish(out, packer);
}

function packerOf(out: PacketOutbox, { way, peer, address }: Link): Packer {
  if (way === 'multicast') return byMulticast(out, incarnationOf(peer));
  return (way === 'stream' ? overStream : toNode)(out, incarnationOf(peer), address);
}

/**
 * Sends what is not acknowledged and was not sent by the present route yet. In datagrams it sends only so much that no
 * buffer overflows.
 */
function writeRest(out: PacketOutbox, link: Link): void {
  let bytes = 0;
  for (const { number, message } of link.unacknowledged) {
    bytes += message.length;
    if (number <= link.written) continue;
    if (link.way !== 'stream' && bytes > linkDatagramsBytesMax && bytes > message.length) return;
    write(out, link, number, message);
    link.written = number;
  }
}

/**
 * Takes in a message, and hands those that are next in order to `take`. A message that `take` refuses is not
 * acknowledged, and comes again.
 */
export function receiveOver(link: Link, r: Reader, take: (message: Uint8Array) => boolean): void {
  const number = r.varint();
  const message = r.raw(r.left);
  link.owesAck = true;
  // the message comes again: its acknowledgement may have been lost on a path that carries no datagrams
  if (number <= link.lastInTurn) link.acksEveryWay = acksEveryWay;
  if (number > link.received + 1) keepAhead(link, number, message);
  if (number !== link.received + 1 || !take(message)) return;
  link.received = link.lastInTurn = number;
  for (let next = takeAhead(link); next && take(next); next = takeAhead(link)) link.received++;
}

/** Keeps a message that has overtaken another, as datagrams do. Without it the link would stall until a retransmission. */
function keepAhead(link: Link, number: number, message: Uint8Array): void {
  if (number > link.received + aheadMax || link.aheadBytes + message.length > linkDatagramsBytesMax) return;
  if (link.ahead.has(number)) return;
  link.ahead.set(number, owned(message));
  link.aheadBytes += message.length;
}

/** Takes the next message out of those that were kept, if it is there. */
function takeAhead(link: Link): Uint8Array | undefined {
  const message = link.ahead.get(link.received + 1);
  if (message === undefined) return undefined;
  link.ahead.delete(link.received + 1);
  link.aheadBytes -= message.length;
  return message;
}

/** Takes in an acknowledgement. It is malformed if it covers messages that were never sent. */
export function takeLinkAck(link: Link, r: Reader, now: Millis): void {
  const received = r.varint();
  r.mustEnd();
  if (received > link.sent) throw new Malformed(`an acknowledgement of ${received} of ${link.sent}`);
  // the peer hears this node, even if it has no room for the next message
  link.repeats = 0;
  link.breaks = 0;
  link.mayBeSlow = received >= (link.unacknowledged.first?.number ?? 0);
  while (link.unacknowledged.first && link.unacknowledged.first.number <= received) {
    link.bytes -= must(link.unacknowledged.shift(), 'oldest message').message.length;
    link.repeatAt = now + repeatOf(link);
    if (link.way === 'stream') link.streamAfter = smallDatagramsFor;
  }
  if (link.unacknowledged.length === 0) link.repeatAt = Infinity;
}

/**
 * The stream broke: the link soon sends again what is not acknowledged. It does so only a few times in a row, because
 * there may be no stream to be had.
 */
export function linkBroke(link: Link, now: Millis): void {
  if (link.unacknowledged.length === 0 || link.way !== 'stream' || link.breaks >= breaksMax) return;
  link.breaks++;
  link.repeatAt = now + linkReopenDelay;
}

/** Acknowledges, and retransmits what is not acknowledged, when it is time. */
export function serveLink(out: PacketOutbox, link: Link, now: Millis): void {
  if (link.owesAck) acknowledge(out, link);
  if (link.way !== 'stream' && now >= link.streamAt) beginAnew(link, 'stream');
  if (now >= link.repeatAt) allowForSlowStream(link);
  if (now >= link.repeatAt) repeat(link, now);
  if (link.written < link.sent) writeRest(out, link);
}

function acknowledge(out: PacketOutbox, link: Link): void {
  link.owesAck = false;
  const w = new Writer(8);
  w.varint(link.received);
  if (link.acksEveryWay > 0) {
    link.acksEveryWay--;
    addEveryWay(out, link.peer, link.address, Section.linkAck, w.take());
  } else if (link.roundTrip > 0) {
    // a far peer would wait many round trips for a lost acknowledgement
    addBesides(out, link.peer, link.address, Section.linkAck, w.take());
  } else addSection(out, toNode(out, incarnationOf(link.peer), link.address), Section.linkAck, w.take());
}

/** Waits once for a large packet on a stream that has not broken. A retransmission would only queue behind it. */
function allowForSlowStream(link: Link): void {
  if (link.mayBeSlow && link.way === 'stream' && link.breaks === 0 && link.bytes > slowRate * linkRepeat)
    link.repeatAt += Math.min(link.bytes, slowPacketBytesMax) / slowRate;
  link.mayBeSlow = false;
}

/** Retransmits, since nothing was acknowledged for long. After two tries the link goes on to its next route. */
function repeat(link: Link, now: Millis): void {
  link.repeats++;
  if (link.repeats >= repeatsPerWay) {
    const way = must(ways[(ways.indexOf(link.way) + 1) % ways.length], 'way');
    if (link.way === 'stream') {
      link.streamAt = now + link.streamAfter;
      link.streamAfter = doubled(link.streamAfter, smallDatagramsForMax);
    }
    link.repeats = 0;
    beginAnew(link, way);
  } else beginAnew(link, link.way);
  link.repeatAt = now + repeatOf(link);
}

function beginAnew(link: Link, way: LinkRoute): void {
  link.way = way;
  link.written = (link.unacknowledged.first?.number ?? link.sent + 1) - 1;
}
