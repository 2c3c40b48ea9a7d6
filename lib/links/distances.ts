/**
 * Estimates the round-trip time to each other node (W6). Timers add the round trip to a far node, so that they do not
 * retransmit what is still in flight. The round trip to a near node counts as 0.
 *
 * A node sends a timestamp to each new node, which echoes it. The estimate is the minimum of the last few samples,
 * since a busy process answers late. One quick echo proves that a node is near; the two then measure again only after a
 * timeout. A far node is measured periodically.
 */
import { type Millis, type NodeId, incarnationOf } from '../ids.js';
import { echoEvery, echoRepeat, echoSamples, echoesInVainMax, roundTripMax } from '../limits.js';
import type { Reader } from '../wire/bytes.js';
import { Section } from '../wire/packet.js';
import { encode, bool, struct, uint } from '../wire/schema.js';
import { type PacketOutbox, addSection, toNode } from './outbox.js';

/** An echo request or its answer. It belongs to no group. */
const echo = struct({ group: uint(0), isAnswer: bool, askedAt: uint() });

/** What this node has measured of one other node. */
interface Distance {
  readonly peer: NodeId;
  readonly address: string;
  /** 0 if the node is near, or has never answered. */
  roundTrip: Millis;
  readonly samples: Millis[];
  sampledAt: Millis;
  /** The earliest time of the next echo request, and the number of requests since the last answer. */
  askAt: Millis;
  inVain: number;
}

/** The distances to all other nodes of the domain. */
export class Distances {
  readonly to = new Map<NodeId, Distance>();
  /** The distances that this node is measuring. */
  readonly open = new Set<Distance>();
  /** The longest round trip; 0 if all nodes are near. */
  longest: Millis = 0;
  /** In a large domain: the earliest time of the next echo request. */
  turnAt: Millis = -Infinity;

  constructor(
    /** A node with at least this round trip is far. */
    readonly farFrom: Millis,
  ) {}
}

/** The round trip to a far node; 0 for any other. */
export function roundTripTo({ to, longest }: Distances, peer: NodeId): Millis {
  return longest === 0 ? 0 : (to.get(peer)?.roundTrip ?? 0);
}

/** Begins to measure the new nodes of the domain, and forgets those that have gone. */
export function followNodes(distances: Distances, self: NodeId, addresses: ReadonlyMap<NodeId, string>): void {
  const { to, open, farFrom } = distances;
  if (farFrom === Infinity) return;
  for (const [peer, distance] of to) {
    if (addresses.has(peer)) continue;
    to.delete(peer);
    open.delete(distance);
  }
  for (const [peer, address] of addresses) {
    if (peer === self || to.has(peer)) continue;
    const distance = { peer, address, roundTrip: 0, samples: [], sampledAt: -Infinity, askAt: -Infinity, inVain: 0 };
    to.set(peer, distance);
    open.add(distance);
  }
  findLongest(distances);
}

/** Counts all nodes as near until they are measured again. Returns those that were far. */
export function forgetDistances(distances: Distances): NodeId[] {
  const far = [...distances.open].filter(({ roundTrip }) => roundTrip > 0);
  for (const distance of far) distance.roundTrip = distance.samples.length = 0;
  distances.longest = 0;
  return far.map(({ peer }) => peer);
}

/** A node has not answered in time: measures whether its path has become longer. */
export function measureAgain({ to, open }: Distances, peer: NodeId): void {
  const distance = to.get(peer);
  if (distance) open.add(distance);
}

/** Sends the echo requests that are due. They need no timer, since a node wakes once a heartbeat. */
export function askForEchoes(out: PacketOutbox, distances: Distances, pause: Millis, now: Millis): void {
  const { open } = distances;
  for (const distance of pause === 0 ? open : nextInTurn(distances, pause, now)) {
    if (now < distance.askAt) continue;
    send(out, distance, false, Math.floor(now));
    distance.inVain++;
    const isFar = distance.roundTrip > 0;
    const isMute = distance.inVain >= echoesInVainMax;
    distance.askAt = now + (isMute || (isFar && distance.samples.length === echoSamples) ? echoEvery : echoRepeat);
    if (isMute && !isFar) open.delete(distance);
  }
}

/**
 * Among many nodes, each asks one other and then pauses. Echoes between all pairs would keep the nodes so busy that
 * they seemed far, and were measured for ever.
 */
function nextInTurn(distances: Distances, pause: Millis, now: Millis): readonly Distance[] {
  if (now < distances.turnAt || distances.open.size === 0) return [];
  distances.turnAt = now + pause;
  return [[...distances.open].reduce((next, each) => (each.askAt < next.askAt ? each : next))];
}

/** Answers an echo request, or takes an answer as a sample. True if there is a new sample. */
export function receiveEcho(out: PacketOutbox, distances: Distances, peer: NodeId, r: Reader, now: Millis): boolean {
  const { isAnswer, askedAt } = echo.read(r);
  r.mustEnd();
  const distance = distances.to.get(peer);
  if (!distance) return false;
  if (!isAnswer) send(out, distance, true, askedAt);
  // a process that stalled answers many requests at once: they are one sample
  if (!isAnswer || askedAt < Math.floor(distance.sampledAt) || askedAt > now) return false;
  takeSample(distances, distance, now - askedAt, now);
  return true;
}

function takeSample(distances: Distances, distance: Distance, sample: Millis, now: Millis): void {
  const { samples } = distance;
  if (samples.push(sample) > echoSamples) samples.shift();
  const least = Math.min(...samples, roundTripMax);
  distance.roundTrip = least < distances.farFrom ? 0 : least;
  distance.sampledAt = now;
  distance.inVain = 0;
  if (sample < distances.farFrom) distances.open.delete(distance);
  else distances.open.add(distance);
  findLongest(distances);
}

/** Every far node is among the open ones. */
function findLongest(distances: Distances): void {
  distances.longest = Math.max(0, ...Array.from(distances.open, ({ roundTrip }) => roundTrip));
}

function send(out: PacketOutbox, { peer, address }: Distance, isAnswer: boolean, askedAt: Millis): void {
  addSection(
    out,
    toNode(out, incarnationOf(peer), address),
    Section.echo,
    encode(echo, { group: 0, isAnswer, askedAt }),
  );
}
