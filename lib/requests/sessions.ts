/**
 * The session table of a group, as in Raft: the requests that it has served, with this member's replies.
 *
 * If the contact goes, the client sends the request again to another member, so the same request may be delivered
 * several times. Members remember the requests that they have delivered, all in the same order. The first delivery
 * counts. After the others, members only send their replies again.
 *
 * A joiner is told which requests were served, with the donor's replies. This memory stays small. With each request,
 * the client says below which number it waits for nothing any more. Members forget the requests of a client that is
 * gone at the next view, each by the same configuration of the domain.
 *
 * Invariant: the members of a view hold the same numbers after the same deliveries. If the configuration by which
 * a view was made lacks a client, the client's requests take no effect after that view: a contact that sends one in
 * such a view marks it void.
 */

import type { Deliveries, RequestHead, ServedRequests } from '../events.js';
import type { NodeId } from '../ids.js';
import { pieceBytesMax, repliesBytesMax, requestsMax, servedBytesMax, servedPerMessageMax } from '../limits.js';
import type { ServedPiece } from '../links/messages.js';
import type { Group, Served } from '../state/group.js';
import { Queue } from '../queue.js';
import { isQuestionOfMember } from '../multicasts/request-head.js';

type KnownReply = Exclude<Served['replies']['first'], undefined>;

/** False for a batch in which some requests may be repeated. They have to be served one by one. */
export function hasOneVerdict(group: Group, { request, count }: Deliveries): boolean {
  if (request === null || count === 1 || isQuestionOfMember(request)) return true;
  const served = group.served.get(request.client);
  if (request.isVoid || request.lowest > request.number) return false;
  return !served || request.number >= served.floor + served.replies.length;
}

/** Notes whether requests that have one verdict were served before. To be called once for each delivery, in their order. */
export function noteServed(group: Group, request: RequestHead, count: number): void {
  const { client, number, lowest, isVoid } = request;
  // a member's own question never comes again
  if (isQuestionOfMember({ lowest })) return;
  const served = servedOf(group, client);
  request.repeated = isVoid || number < served.floor || replyIn(served, number) !== null;
  // any other head may name a number above that of a request which its client still waits for
  if (request.wantsOne) served.lowest = Math.max(served.lowest, lowest);
  raiseFloor(group, served, Math.max(lowest, number + count - requestsMax));
  for (let i = 0; i < count && !request.repeated; i++) keepReply(group, served, number + i, 'open');
}

function servedOf(group: Group, client: NodeId): Served {
  let served = group.served.get(client);
  if (!served) {
    served = { lowest: 0, floor: 0, replies: new Queue() };
    group.served.set(client, served);
  }
  return served;
}

/** What a member knows of a request. */
export function replyIn(served: Served | undefined, number: number): KnownReply {
  return served && number >= served.floor ? (served.replies.at(number - served.floor) ?? null) : null;
}

/** Notes what a member knows of a request. */
export function keepReply(group: Group, served: Served, number: number, reply: NonNullable<KnownReply>): void {
  raiseFloor(group, served, number + 1 - requestsMax);
  const { replies, floor } = served;
  if (number < floor) return;
  while (replies.length <= number - floor) replies.push(null);
  const bytes = typeof reply === 'string' ? 0 : reply.length;
  const isKept = group.repliesBytes + bytes <= repliesBytesMax;
  replies.set(number - floor, isKept ? reply : 'unknown');
  if (isKept) group.repliesBytes += bytes;
}

function raiseFloor(group: Group, served: Served, floor: number): void {
  if (floor <= served.floor) return;
  for (let left = Math.min(floor - served.floor, served.replies.length); left > 0; left--) {
    const reply = served.replies.shift();
    if (reply && typeof reply !== 'string') group.repliesBytes -= reply.length;
  }
  served.floor = floor;
}

/** Forgets the requests of all clients that the configuration lacks. To be called when a view is installed. */
export function forgetGone(group: Group, nodes: ReadonlySet<NodeId>): void {
  for (const [client, served] of group.served) {
    if (nodes.has(client)) continue;
    raiseFloor(group, served, Infinity);
    group.served.delete(client);
  }
}

/** Messages of bounded size that tell a joiner the served requests, with the replies that this member knows by now. */
export function* servedMessages(group: Group, asOf: readonly ServedRequests[]): Generator<ServedPiece[]> {
  let pieces: ServedPiece[] = [];
  let count = 0;
  let bytes = 0;
  for (const { client, floor, numbers } of asOf) {
    let piece: { client: NodeId; floor: number; requests: { number: number; reply: Uint8Array | null }[] } | null =
      null;
    for (const number of [null, ...numbers]) {
      if (count >= servedPerMessageMax || bytes >= servedBytesMax) {
        yield pieces;
        [pieces, piece, count, bytes] = [[], null, 0, 0];
      }
      if (!piece) {
        piece = { client, floor, requests: [] };
        pieces.push(piece);
        bytes += client.length;
      }
      count++;
      if (number === null) continue;
      const reply = replyIn(group.served.get(client), number);
      const isSent = reply instanceof Uint8Array && reply.length <= pieceBytesMax;
      piece.requests.push({ number, reply: isSent ? reply : null });
      if (isSent) bytes += reply.length;
    }
  }
  if (pieces.length > 0) yield pieces;
}

/** At a joiner: takes in which requests the state that follows contains. */
export function takeServed(group: Group, pieces: readonly ServedPiece[]): void {
  for (const { client, floor, requests } of pieces) {
    const served = servedOf(group, client);
    raiseFloor(group, served, floor);
    for (const { number, reply } of requests) keepReply(group, served, number, reply ?? 'unknown');
  }
}

/**
 * At a member without state: forgets all requests. A state begins to come, perhaps from another donor than before, or
 * this member bootstraps the group.
 */
export function forgetServed(group: Group): void {
  group.served.clear();
  group.repliesBytes = 0;
}

/** The numbers of the requests that are served as of now, for a joiner, a log or a copy. */
export function servedNumbers({ served }: Group): readonly ServedRequests[] {
  return [...served].map(([client, { floor, replies }]) => ({
    client,
    floor,
    numbers: [...replies].flatMap((reply, i) => (reply === null ? [] : floor + i)),
  }));
}

/** At a member that resumes from a log or a copy: takes in which requests that state contains. */
export function resumeServed(group: Group, served: readonly ServedRequests[], nodes: ReadonlySet<NodeId>): void {
  for (const { client, floor, numbers } of served) {
    takeServed(group, [{ client, floor, requests: numbers.map((number) => ({ number, reply: null })) }]);
  }
  forgetGone(group, nodes);
}
