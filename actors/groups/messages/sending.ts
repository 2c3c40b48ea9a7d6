/**
 * Checks, encodes and numbers the multicasts of this node's members, and puts them into the core's inbox. If a multicast
 * cannot be sent, the caller gets an error, and the multicast has used no number.
 */
import type { Ask, NodeEvent, RequestHead } from '../../../lib/events.js';
import { isJoined, isSending } from '../../../lib/member-phase.js';
import type { Order } from '../../../lib/membership/configuration.js';
import { wedgedFor } from '../../../lib/inspection/inspect.js';
import { isOnlyDelayed } from '../../../lib/membership/sole-survivor.js';
import { Queue } from '../../../lib/queue.js';
import { internal, kindStructure } from '../../storage/codec/internal.js';
import { definition, takeWanted, type StructureTable } from '../../storage/codec/structures.js';
import { isBytes } from '../../storage/codec/values.js';
import { GroupFull, GroupWedged, MessageTooLarge, NotAMember, OrderTooWeak } from '../errors/errors.js';
import { classOf, closeAll, nextNumber, OwnMulticasts, queuedBytes } from '../queues/receipts.js';
import { rangeOf } from '../queues/requests.js';
import type { Source } from '../queues/waiting.js';
import { guardOf } from '../host/callbacks/calls.js';
import { type Host, tell } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import type { SendSpan } from '../host/node-parts/observers.js';
import { encodePayload, finished } from './payload.js';
import { BatchHead, appendEntry, appendBytes, headIn, mayFollow } from './batching.js';

const orders: readonly Order[] = ['fifo', 'causal', 'total', 'barrier'];

/**
 * Multicasts a message and returns its number. `isDispatch`: the caller would not learn of a refusal.
 *
 * Throws {@link GroupFull}, {@link GroupWedged}, {@link MessageTooLarge}, {@link NotEncodable}, {@link NotAMember},
 * {@link OrderTooWeak}.
 */
export function send(
  member: LocalMember,
  message: unknown,
  order: Order,
  uniform: boolean,
  isDispatch = false,
): number {
  return (member.host.observers.tracing ? sendTraced : submit)(member, message, order, uniform, isDispatch);
}

/** {@link send} in a trace span. Separate, so that a multicast without tracing allocates no closure. */
function sendTraced(...[member, message, order, uniform, isDispatch]: Parameters<typeof submit>): number {
  return inSpan(member, (span) => {
    const number = submit(member, message, order, uniform, isDispatch, span && { context: span.context });
    span?.sent(`${member.multicasts.node}:${number}`);
    return number;
  });
}

/** Calls `f`, in a trace span of its own if the caller is in a trace. */
export function inSpan<T>({ host, group }: Pick<LocalMember, 'host' | 'group'>, f: (span?: SendSpan) => T): T {
  const span = host.observers.tracing?.begin(group, 'send');
  try {
    const result = f(span);
    span?.end();
    return result;
  } catch (error) {
    span?.end(error);
    throw error;
  }
}

/** What a member's message may have besides its content. */
interface SendExtras {
  /** Set if the message is a question that waits for replies. */
  readonly ask?: Omit<Ask, 'number'>;
  /** The trace that the message is part of. */
  readonly context?: Uint8Array | undefined;
}

/**
 * As {@link send}, without a span of its own. A question has the number of the request that the node opens next, so the
 * caller has to open it at once.
 */
export function submit(
  member: LocalMember,
  message: unknown,
  order: Order,
  uniform: boolean,
  isDispatch: boolean,
  extras?: SendExtras,
): number {
  checkReady(member, order, isDispatch);
  let number = extras === undefined && isBytes(message) ? handBytes(member, message, order, uniform) : undefined;
  if (number === undefined) {
    const payload = finished(member.host, encodePayload(member, message, order), extras?.context);
    // a getter of the message, or a user's codec, may have sent others meanwhile
    checkReady(member, order, isDispatch);
    const ask = extras?.ask && { number: rangeOf(member.host.incarnation.requests, member.group).next, ...extras.ask };
    number = ask ? hand(member, payload, order, uniform, ask) : handPlain(member, payload, order, uniform);
  }
  // kept until it is stable: if it fails, `restore` gets it among the messages that were not sent
  if (member.behavior.restore && !member.merging) member.multicasts.kept.push({ number, message });
  const { structures } = member.replica;
  if (structures && structures.wanted.length > 0) propose(member, structures);
  return number;
}

/** Sends the other members definitions for the structures that occur often in messages. If the queue is too full now, tries again later. */
function propose(member: LocalMember, structures: StructureTable): void {
  const { host, multicasts, props } = member;
  for (const keys of takeWanted(structures)) {
    const isBusy =
      2 * (multicasts.last - multicasts.accepted) > props.queueLengthMax ||
      2 * queuedBytes(multicasts) > host.options.queueBytesMax;
    if (!isJoined(member) || isBusy) continue;
    sendInternal(member, kindStructure, definition(structures, keys), true);
  }
}

/**
 * Multicasts a request of another node, which is not a member. Throws {@link GroupFull}, {@link GroupWedged}, {@link MessageTooLarge},
 * {@link NotAMember}.
 */
export function passOn(member: LocalMember, request: RequestHead, payload: Uint8Array): void {
  checkReady(member, 'total');
  checkLength(member, payload);
  const message = takeNumber(member, payload.length, classOf('total', true));
  post(member, { kind: 'multicast', group: member.group, message, payload, order: 'total', uniform: true, request });
}

/** Multicasts an internal message in total order. The members' functions do not see it. Throws {@link GroupFull}. */
export function sendInternal(member: LocalMember, kind: number, body: Uint8Array, uniform: boolean): void {
  const { multicasts, host } = member;
  if (multicasts.last - multicasts.accepted >= host.options.queueLengthMax) throw full(member);
  hand(member, internal(kind, body), 'total', uniform);
}

/** The number of multicasts that the member's queue can still take. Throws as {@link send} does if it can take none. */
export function roomOf(member: LocalMember): number {
  checkReady(member, 'total');
  return member.props.queueLengthMax - (member.multicasts.last - member.multicasts.accepted);
}

/**
 * Multicasts a payload of the library in total order, uniform, and returns its number. It may go in a batch, and no
 * later membership sends it. The caller has to check the queue's bytes and the member's own limit. Throws
 * {@link GroupFull} at the node's limit, and {@link MessageTooLarge}.
 */
export function sendInMembership(member: LocalMember, payload: Uint8Array, request?: RequestHead): number {
  const { host, multicasts, group } = member;
  if (multicasts.last - multicasts.accepted >= host.options.queueLengthMax) throw full(member);
  checkLength(member, payload);
  const message = nextNumber(multicasts, payload.length, classOf('total', true));
  host.observers.meter?.sent(member, message);
  if (request) post(member, { kind: 'multicast', group, message, payload, order: 'total', uniform: true, request });
  else postInBatch(member, message, payload, 'total', true);
  return message;
}

/** The payload of a multicast that only marks a place in the order. No message has an empty payload. */
const marker = new Uint8Array(0);

/**
 * Multicasts an empty message that no function sees, and returns its number. When this node delivers it, the node has also delivered every
 * multicast that any member had completed before.
 *
 * The marker has to be uniform. Otherwise a sequencer that the others have already excluded, and that does not know it yet, would deliver
 * the marker alone.
 */
export function sendMarker(member: LocalMember): number {
  checkReady(member, 'total');
  return handPlain(member, marker, 'total', true);
}

/** Throws if the member cannot send a multicast of this order now. */
export function checkReady(member: LocalMember, order: Order, isDispatch = false): void {
  const { multicasts, group, phase, host } = member;
  if (phase.kind === 'gone') throw phase.error;
  if (phase.kind === 'leaving')
    throw new NotAMember(group, phase.fault ?? host.life.diskFailure?.message ?? 'it is leaving');
  refuseWedged(member, isDispatch);
  const isWeaker = order !== member.settings.order && orders.indexOf(order) < orders.indexOf(member.settings.order);
  if (isWeaker && member.settings.kind === 'replicated') throw new OrderTooWeak(group, order, member.settings.order);
  if (multicasts.last - multicasts.accepted >= member.props.queueLengthMax) throw full(member);
}

/** Throws {@link GroupWedged} if the group is wedged and could not deliver the message, unless the message may wait. */
function refuseWedged({ host, group, props }: LocalMember, isDispatch: boolean): void {
  const { whileWedged } = props;
  const { core } = host.incarnation;
  // ask the core: the member's own status lags behind until its actor has handled the change
  if (core?.quorate !== false || whileWedged === 'queue') return;
  if (whileWedged === undefined && (isDispatch || isOnlyDelayed(core.membership, host.runtime.now()))) return;
  const why = wedgedFor(core, group);
  if (why !== null) throw new GroupWedged(group, why);
}

/** Throws {@link MessageTooLarge} if no multicast can hold these bytes. */
export function checkLength({ host }: LocalMember, { length }: Uint8Array): void {
  const { messageBytesMax } = host.options;
  if (length > messageBytesMax) throw new MessageTooLarge(length, messageBytesMax);
}

/** Numbers a multicast that is no plain message of the user, and hands it to the core. */
function hand(member: LocalMember, payload: Uint8Array, order: Order, uniform: boolean, ask?: Ask): number {
  const message = takeNumber(member, payload.length, classOf(order, uniform));
  post(member, { kind: 'multicast', group: member.group, message, payload, order, uniform, ...(ask && { ask }) });
  return message;
}

/** As {@link hand}, for a multicast that a later membership sends if this one does not. It may go in a batch. */
function handPlain(member: LocalMember, payload: Uint8Array, order: Order, uniform: boolean): number {
  const kind = classOf(order, uniform);
  const number = takeNumber(member, payload.length, kind);
  member.multicasts.waiting.add(number, postInBatch(member, number, payload, order, uniform), kind);
  return number;
}

/** Adds a multicast to the last batch in the inbox, or makes it the head of a new one. Returns what holds its bytes. */
function postInBatch(member: LocalMember, number: number, payload: Uint8Array, order: Order, uniform: boolean): Source {
  const head = isSending(member) ? headIn(member.host.inbox.events, member.group, order, uniform) : undefined;
  if (head && mayFollow(head, number, payload.length)) return appendEntry(head, payload);
  post(member, new BatchHead(member.group, number, payload, order, uniform, member.isDurable));
  return payload;
}

/** As {@link handPlain}, for a byte array that is not encoded yet. Undefined unless it can join a batch. */
function handBytes(member: LocalMember, message: Uint8Array, order: Order, uniform: boolean): number | undefined {
  const { host, multicasts, group, replica } = member;
  // the byte `FirstByte.raw` comes first
  const length = message.length + 1;
  // an empty array may be detached, and would throw when it has its number
  if (length === 1 || length > host.options.messageBytesMax) return undefined;
  if (!replica.structures || !isSending(member)) return undefined;
  const head = headIn(host.inbox.events, group, order, uniform);
  if (!head || !mayFollow(head, multicasts.last + 1, length)) return undefined;
  const kind = classOf(order, uniform);
  const number = takeNumber(member, length, kind);
  multicasts.waiting.add(number, appendBytes(head, message), kind);
  return number;
}

/** The next number. Throws {@link GroupFull} if too many bytes wait. */
function takeNumber(member: LocalMember, length: number, kind: number): number {
  const { host, multicasts } = member;
  const queued = queuedBytes(multicasts);
  if (queued > 0 && queued + length > host.options.queueBytesMax) throw full(member);
  const number = nextNumber(multicasts, length, kind);
  host.observers.meter?.sent(member, number);
  return number;
}

/** Puts a multicast into the core's inbox. While the member is not in its group, the multicast waits. */
function post(member: LocalMember, event: NodeEvent): void {
  if (isSending(member)) tell(member.host, event);
  else member.sending.hold(event);
}

function full({ multicasts, group }: LocalMember): GroupFull {
  return new GroupFull(group, multicasts.last - multicasts.accepted, queuedBytes(multicasts));
}

/** Returns the own multicasts to a group in this incarnation of the node. Creates the record on first use. */
export function ownMulticastsOf(host: Host, group: string, isDurable = false): OwnMulticasts {
  let multicasts = host.incarnation.multicastsByGroup.get(group);
  if (!multicasts) {
    multicasts = new OwnMulticasts(host.incarnation.id, group, guardOf(host));
    multicasts.last = host.incarnation.lastLeft;
    closeAll(multicasts);
    host.incarnation.multicastsByGroup.set(group, multicasts);
  }
  if (isDurable) multicasts.unconfirmed ??= new Queue();
  return multicasts;
}
