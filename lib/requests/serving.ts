/**
 * Serves requests from outside the group, which `sessions.ts` deduplicates. It also sends all replies, to those requests
 * and to the questions of members.
 *
 * A client sends its request to one member, its contact. The contact has its actor look at the request, and then
 * multicasts it as a total and uniform multicast. So a member that delivers the request knows that every member that
 * goes on does, and a reply never outlives the effect that it speaks of.
 */
import type { Deliveries, NodeEvent, RequestHead, RequestId } from '../events.js';
import type { Millis, NodeId } from '../ids.js';
import { spareBatchesFew, spareReplyBusyDelay, spareReplyDelay } from '../limits.js';
import type { CallMessage } from '../links/messages.js';
import { headAfter, isAwaited, isQuestionOfMember } from '../multicasts/request-head.js';
import type { Group } from '../state/group.js';
import { type Node, trace } from '../state/node.js';
import { membersOf, receiveAnswers } from './answers.js';
import { postBatch } from './batches.js';
import { keepReply, noteServed, replyIn } from './sessions.js';

type Payloads = readonly Uint8Array[];

const nothing = new Uint8Array(0);

/** As `postBatch`. This node itself takes the batch at once. */
export function sendBatch(node: Node, to: NodeId, first: CallMessage, payloads: Payloads, wantsOne = false): boolean {
  if (to !== node.self) return postBatch(node, to, first, payloads, wantsOne);
  takeBatch(node, to, first, payloads, wantsOne);
  return true;
}

/** Takes in answers, or requests. The contact's actor lets each request in or refuses it. */
export function takeBatch(node: Node, from: NodeId, first: CallMessage, payloads: Payloads, wantsOne: boolean): void {
  if (first.kind !== 'request') return receiveAnswers(node, from, first, payloads);
  const { number, previous, lowest, wantsReply } = first;
  const group = node.groups.get(first.group);
  if (!group?.current || group.ended || group.leaving !== 'no' || group.replica.kind !== 'present') {
    // a member that waits for its state sends nothing before it has the state
    const why = 'its contact is no member, or not yet';
    const empty = payloads.map(() => nothing);
    return void sendBatch(node, from, { kind: 'refused', number, why, again: true }, empty);
  }
  const head = {
    number,
    lowest,
    client: from,
    wantsReply,
    isVoid: false,
    wantsOne,
    repeated: false,
    contact: group.joined,
  };
  payloads.forEach((payload, i) => {
    const request = headAfter(head, i);
    group.items.push({ kind: 'request', request, previous: i > 0 ? number + i - 1 : previous, payload });
  });
  node.dirty.add(group);
}

/** Tells the client that the contact's actor has refused its request. */
export function refuseRequest(node: Node, group: Group, request: RequestHead, why: string, again: boolean): void {
  const { client, number, contact } = request;
  if (contact === group.joined) sendBatch(node, client, { kind: 'refused', number, why, again }, [nothing]);
}

/** Tells a client what became of its requests. A durable group does so once all members have them on disk. */
function answerClient(
  node: Node,
  { durability, position }: Group,
  client: NodeId,
  answer: CallMessage & { kind: 'applied' | 'reply' },
  payloads: Payloads,
): void {
  const isDurable =
    durability === null ||
    (position <= durability.durable && durability.durableView > 0 && durability.answers.length === 0);
  if (isDurable) sendBatch(node, client, answer, payloads);
  else durability.answers.push({ position, client, answer, payloads });
}

/** The contact's actor has let a request in. Returns it as the contact multicasts it. */
export function admitRequest(group: Group, request: RequestHead): RequestHead {
  return request.contact === group.joined ? request : { ...request, lowest: 1, wantsReply: false, isVoid: true };
}

/** As {@link noteServed}, for requests that are about to be handed to the actor. Tells the client about them. */
export function serve(node: Node, group: Group, item: Deliveries): void {
  const request = item.request as RequestHead;
  noteServed(group, request, item.count);
  const { client, number, isVoid, repeated } = request;
  if (isQuestionOfMember(request)) return;
  // a void request has taken no effect here: the client hears of the delivery that did, or is told to ask again
  if (item.fromRank === item.view.rank && !isVoid) {
    const payloads = new Array<Uint8Array>(item.count).fill(nothing);
    answerClient(node, group, client, { kind: 'applied', number, members: membersOf(item.view) }, payloads);
  }
  if (!repeated || !isAwaited(request)) return;
  const reply = replyIn(group.served.get(client), number);
  // if the actor is still at work on it, the reply follows later
  if (reply === 'open') return;
  const silent = reply instanceof Uint8Array ? null : 'it was served before, and the reply is not known here';
  answerClient(node, group, client, { kind: 'reply', number, silent }, [reply instanceof Uint8Array ? reply : nothing]);
}

/** The actor replies to delivered requests. Only its first reply to each counts. */
export function takeReplies(node: Node, group: Group, event: NodeEvent & { kind: 'reply' }): void {
  const { request, isSpare, payloads } = event;
  const { client, number } = request;
  const served = group.served.get(client);
  const answered = payloads.findIndex((_, i) => (replyIn(served, number + i) ?? 'open') !== 'open');
  if (answered >= 0) {
    if (payloads.length === 1) return;
    for (const [i, payload] of payloads.entries())
      takeReplies(node, group, { ...event, request: { client, number: number + i }, payloads: [payload] });
    return;
  }
  payloads.forEach((reply, i) => {
    if (served && replyIn(served, number + i) === 'open') keepReply(group, served, number + i, reply);
    if (node.options.trace) trace(node, { e: 'answered', g: group.name, r: `${client}:${number + i}` });
  });
  dropUnwantedReplies(node);
  const at = spareReplyDelay * (Math.floor(node.now / spareReplyDelay) + 2);
  // an asker that wants one reply gets that of its contact. The others keep theirs for a while, in case that one fails
  if (isSpare && client !== node.self && group.leaving === 'no')
    node.spareReplies.push({ at, group, request, payloads });
  else answerClient(node, group, client, { kind: 'reply', number, silent: null }, payloads);
}

/** Drops the oldest spare replies, as far as their clients have said that they wait for them no more. */
function dropUnwantedReplies({ spareReplies }: Node): void {
  for (let next = spareReplies.first; next; next = spareReplies.first) {
    const { client, number } = next.request;
    if (number + next.payloads.length > (next.group.served.get(client)?.lowest ?? 0)) return;
    spareReplies.shift();
  }
}

/** When the oldest spare reply is due. Under load the usual delay would send nearly all, and so add to the load. */
export function spareRepliesDue({ spareReplies }: Node): Millis {
  return (spareReplies.first?.at ?? Infinity) + (spareReplies.length > spareBatchesFew ? spareReplyBusyDelay : 0);
}

/** Sends the spare replies that are due by this time, if their clients may still wait for them. */
export function sendSpareReplies(node: Node, time: Millis): void {
  dropUnwantedReplies(node);
  for (let next = node.spareReplies.first; next && spareRepliesDue(node) <= time; next = node.spareReplies.first) {
    node.spareReplies.shift();
    const { client, number } = next.request;
    answerClient(node, next.group, client, { kind: 'reply', number, silent: null }, next.payloads);
    dropUnwantedReplies(node);
  }
}

/** The actor will not reply to a delivered request. */
export function staySilent(node: Node, group: Group, { client, number }: RequestId, why: string): void {
  if ((replyIn(group.served.get(client), number) ?? 'open') !== 'open') return;
  trace(node, { e: 'answered', g: group.name, r: `${client}:${number}`, silent: true });
  answerClient(node, group, client, { kind: 'reply', number, silent: why }, [nothing]);
}
