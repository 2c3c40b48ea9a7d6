/**
 * Requests from outside the group. A client sends each request to one member, its *contact*, which either multicasts it
 * or refuses it.
 *
 * Requests do not wait for the messages in the member's mailbox. `accept` sees them one at a time, in the order of
 * arrival.
 *
 * The requests of one client stay in order. Each names the one that the client sent to this member before it. If the
 * member refuses a request for now, it also refuses the later ones of that client, and the client sends them all again
 * in order.
 */
import { clientsMax } from '../../../lib/limits.js';
import type { GroupItem } from '../../../lib/events.js';
import { nameOf } from '../../../lib/ids.js';
import { isJoined, isSettled } from '../../../lib/member-phase.js';
import { Queue } from '../../../lib/queue.js';
import { setRecent } from '../../../lib/lists.js';
import { messageOfThrown, summaryOf } from '../../storage/codec/thrown.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { bodyOf, kindBatch, kindOf, kindProbe } from '../../storage/codec/internal.js';
import { probeAnswers, ProbeQuestion } from '../../storage/codec/send-batch.js';
import { GroupFull, GroupWedged, MessageTooLarge, NotAMember } from '../errors/errors.js';
import { queuedBytes } from '../queues/receipts.js';
import { objectionTo } from '../host/callbacks/authorizing.js';
import { apart, isPromise } from '../host/callbacks/calls.js';
import { noteOf } from '../host/registry.js';
import { tell } from '../host/host.js';
import type { RequestAdmission, RequestItem } from '../host/member-parts/sending.js';
import type { LocalMember } from '../host/local-member.js';
import { isFenced } from '../host/node-parts/shard-route.js';
import { admitUrgent, hold, isCongested, mustWait, returnRequests } from './backpressure.js';
import { AdmittedBatch, answerInquiry, judgeBatch, passOnBatch } from './batch-admission.js';
import { decodeRequest } from './payload.js';
import { checkLength, passOn } from './sending.js';

function admissionOf(member: LocalMember): RequestAdmission {
  return (member.sending.admission ??= { waiting: new Queue(), waitingBytes: 0, busy: false, handled: new Map() });
}

/**
 * Makes a member that is about to leave refuse the requests of other nodes. Under load its outbox would otherwise never
 * drain.
 */
export function closeAdmission(member: LocalMember): void {
  admissionOf(member).isClosed = true;
  returnRequests(member);
}

/** Queues a request that has arrived, or refuses it for now if too many wait. */
export function takeRequest(member: LocalMember, item: Extract<GroupItem, { kind: 'request' }>): void {
  const { host, props } = member;
  const admission = admissionOf(member);
  const { kind, previous, payload } = item;
  const request: RequestItem = { kind, request: item.request, previous, payload, incarnation: host.incarnation };
  // the client has just chosen this member: the numbers of its earlier requests here no longer matter
  if (previous === 0) admission.handled.delete(item.request.client);
  const { length } = payload;
  const isTooMuch = admission.waitingBytes > 0 && admission.waitingBytes + length > host.options.queueBytesMax;
  if (admission.waiting.length >= props.queueLengthMax || isTooMuch) {
    refuse(member, request, 'too many requests wait here', true);
  } else {
    admission.waiting.push(request);
    admission.waitingBytes += length;
  }
  if (!admission.busy) proceed(member);
}

/** Handles the waiting requests. Stops when `accept` returns a promise; {@link conclude} goes on when that promise settles. */
function proceed(member: LocalMember): void {
  const admission = admissionOf(member);
  admission.busy = false;
  for (let request = admission.waiting.shift(); request; request = admission.waiting.shift()) {
    admission.waitingBytes -= request.payload.length;
    const verdict = judge(member, request);
    if (isPromise(verdict)) {
      admission.busy = true;
      void conclude(member, request, verdict);
      return;
    }
    settle(member, request, verdict);
  }
}

async function conclude(member: LocalMember, request: RequestItem, verdict: Promise<unknown>): Promise<void> {
  settle(member, request, await verdict.catch((error: unknown) => thrown(member, error)));
  proceed(member);
}

/** The reason for a client to choose another member. */
const contactLeft = 'the member that received it has left the group';

/** The verdict on a request that the client should send again later, with the reason. */
class Later {
  constructor(readonly why: string) {}
}

/**
 * Decides about a request. Returns true to let it in, a text with the reason to refuse it for good, or a {@link Later} to refuse it for
 * now. Also returns whatever the user's `accept` returns, such as a promise.
 */
function judge(member: LocalMember, { previous, request, payload, incarnation }: RequestItem): unknown {
  const { behavior, host } = member;
  if (incarnation !== host.incarnation || !isJoined(member)) return new Later(contactLeft);
  if (isFenced(member)) return new Later('its contact does not hold the shard');
  const { client } = request;
  const kind = kindOf(payload);
  if (admissionOf(member).isClosed && client !== incarnation.id && kind !== kindProbe) return new Later(contactLeft);
  if (previous > (admissionOf(member).handled.get(client) ?? 0))
    return new Later('an earlier request has to be let in first');
  if (kind === kindProbe) return answerProbe(member, client, bodyOf(payload));
  // clients must not send internal messages
  if (payload.length === 0 || (kind !== 0 && kind !== kindBatch)) return 'it is not a message';
  const objection = objectionTo(host, member.group, client);
  if (objection !== null) return objection;
  if (kind === kindBatch) return judgeBatch(member, client, payload);
  const { accept } = behavior;
  if (!accept) return true;
  let message: unknown;
  try {
    message = decodeRequest(member, payload);
  } catch (error) {
    return `it cannot be decoded: ${messageOfThrown(error)}`;
  }
  try {
    return apart(() => accept({ message, from: { name: nameOf(client), id: client } }));
  } catch (error) {
    return thrown(member, error);
  }
}

function answerProbe(member: LocalMember, client: RequestItem['request']['client'], body: Uint8Array): string | Later {
  const { host, group } = member;
  const { systemState } = member.replica;
  if (body.length === 0) return probeAnswers[isCongested(member) ? 'backlogged' : 'free'];
  if (body[0] === ProbeQuestion.stays) {
    if (isSettled(member) && !host.life.isFinishing) return probeAnswers.stays;
    // a refusal for now sends the client to its next contact; every third is final, since the probe blocks the client's
    // later requests
    const asked = (admissionOf(member).askedToStay ??= new Map<string, number>());
    const count = (asked.get(client) ?? 0) + 1;
    asked.set(client, count);
    return count % 3 === 0 ? contactLeft : new Later(contactLeft);
  }
  if (body[0] === ProbeQuestion.confirmed) return answerInquiry(systemState, body);
  const text = Buffer.from(body).toString('utf8', 1);
  if (body[0] === ProbeQuestion.urgent) {
    admitUrgent(member, client, Number(text));
    return 'noted';
  }
  const gap = text.lastIndexOf('\n');
  const counter = systemState?.counters.get(text.slice(0, gap))?.find(({ epoch }) => epoch === text.slice(gap + 1));
  return objectionTo(host, group, client) ?? String(counter?.last ?? 0);
}

function thrown(member: LocalMember, error: unknown): string {
  if (error instanceof GroupFull) return error.message;
  const why = summaryOf(error);
  noteOf(member, 'error', 'accept', `accept of '${member.group}' threw: ${why}`);
  return 'accept threw an error';
}

/** Carries out a verdict: multicasts the request, or refuses it. */
function settle(member: LocalMember, item: RequestItem, verdict: unknown): void {
  const { request, payload, incarnation } = item;
  if (verdict instanceof Later) return refuse(member, item, verdict.why, true);
  if (verdict !== true && !(verdict instanceof AdmittedBatch)) {
    noteHandled(member, item);
    return refuse(member, item, typeof verdict === 'string' ? verdict : 'accept said no', false);
  }
  // the member may have left while `accept` was running
  if (incarnation !== member.host.incarnation || !isJoined(member)) return refuse(member, item, contactLeft, true);
  try {
    if (crowdsOutCommits(member)) return refuse(member, item, 'too many requests wait here', true);
    if (verdict !== true) passOnBatch(member, request, verdict);
    else if (mustWait(member) && !mayPass(member, item)) holdRequest(member, item);
    else passOn(member, request, payload);
    noteHandled(member, item);
  } catch (error) {
    const isForNow = error instanceof GroupFull || error instanceof GroupWedged || error instanceof NotAMember;
    if (!isForNow && !(error instanceof MessageTooLarge)) throw error;
    settle(member, item, isForNow ? new Later(error.message) : error.message);
  }
}

/**
 * True if requests have filled half of the queue that a group's shards share. The rest is reserved for commits, since a
 * commit without room would depose the coordinators of all these shards.
 */
function crowdsOutCommits({ replica, multicasts, host, props }: LocalMember): boolean {
  if ((replica.systemState?.width ?? 1) === 1) return false;
  const queued = multicasts.last - multicasts.accepted;
  return 2 * queued > props.queueLengthMax || 2 * queuedBytes(multicasts) > host.options.queueBytesMax;
}

/**
 * True if a request may bypass backpressure: a command to a shard, such as a read, causes no sends. It still waits
 * behind its client's held calls.
 */
function mayPass(member: LocalMember, { request, payload }: RequestItem): boolean {
  if (!member.host.shards.routes.has(member.group) || member.sending.gate?.lanes.has(request.client)) return false;
  return ifPossible(() => (decodeRequest(member, payload) as readonly unknown[])[0]) === null;
}

/**
 * Queues a request under backpressure. Drops those that its client has given up, so the client's limits bound the
 * queue.
 */
function holdRequest(member: LocalMember, item: RequestItem): void {
  const { request, payload, incarnation } = item;
  const { client, number, lowest } = request;
  checkLength(member, payload);
  const lane = member.sending.gate?.lanes.get(client);
  while ((lane?.first?.number ?? lowest) < lowest) lane?.shift()?.fail(new Error('its time is up'));
  const run = () => void (incarnation === member.host.incarnation && passOn(member, request, payload));
  const fail = (error: Error): void => {
    const isForNow = error instanceof NotAMember;
    if (isForNow) admissionOf(member).handled.delete(client);
    refuse(member, item, error.message, isForNow);
  };
  hold(member, client, { bytes: payload.length, number, run, fail });
}

/** Remembers that a request was let in or refused for good. Forgets the oldest client if there are too many. */
function noteHandled(member: LocalMember, { request }: RequestItem): void {
  const { client, number } = request;
  const { handled } = admissionOf(member);
  const last = handled.get(client);
  if (last === undefined) setRecent(handled, client, number, clientsMax);
  else if (number > last) handled.set(client, number);
}

function refuse(
  { host, group }: LocalMember,
  { request, incarnation }: RequestItem,
  why: string,
  again: boolean,
): void {
  // in a new incarnation of this node nobody waits for the answer: the client has chosen another member
  if (incarnation === host.incarnation) tell(host, { kind: 'refuse', group, request, why, again });
}
