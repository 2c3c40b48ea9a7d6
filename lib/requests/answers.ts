/**
 * The client's side of a request to a group: collects the replies, and ends each request exactly once.
 *
 * The members of the view in which a request is delivered are expected to reply. The node stops waiting for a member
 * that fails or leaves. A request ends when it has enough replies, when nobody is left to wait for, or at its deadline.
 */
import { backoff } from '../backoff.js';
import type { Ask, Deliveries, Effect, Missing, RequestHead, ViewInfo } from '../events.js';
import type { Group } from '../state/group.js';
import type { MessageNumber, NodeId } from '../ids.js';
import { askAgainDelay } from '../limits.js';
import type { CallMessage } from '../links/messages.js';
import type { GroupMember } from '../membership/configuration.js';
import { type Node, trace } from '../state/node.js';
import { addRequest, mayBeDone, type OpenRequest, type Contact, removeRequest, takeBack } from '../state/asks.js';

/** A member gives this reason if it will probably not reply. That is a guess, so the node still waits for it. */
export const seemsMute = 'its function seems to take no context';

/** Why a request to a partitionable group is not sent again (X3). */
export const lostTouch = 'this node has lost touch with the members that may have it';

/** Begins an `ask` of this node's own member, which multicasts the question itself, as `message`. */
export function beginAsk(node: Node, group: Group, message: MessageNumber, ask: Ask): RequestHead {
  const { number } = openAsk(node, group.name, ask, null, message);
  return {
    number,
    lowest: 0,
    client: node.self,
    wantsReply: true,
    isVoid: false,
    wantsOne: false,
    repeated: false,
    contact: 0,
  };
}

/** Fails a question at once, because this node has no member in the group. */
export function failAsk(node: Node, { number }: Ask): void {
  const why = 'this node is no member of the group';
  node.lastEffects.push({ kind: 'answered', number, outcome: 'failed', got: [], missing: [], maybeDone: false, why });
}

/** Opens a request: from now on the node waits for its end. */
export function openAsk(
  node: Node,
  group: string,
  ask: Ask,
  payload: Uint8Array | null,
  message: MessageNumber,
): OpenRequest {
  const { number, replies, until, renewal, needsVerdict = false } = ask;
  const asking: OpenRequest = {
    number,
    group,
    replies,
    until,
    renewal,
    needsVerdict,
    payload,
    message,
    contact: null,
    mayBeIn: false,
    witnesses: null,
    expected: null,
    got: [],
    silent: null,
  };
  addRequest(node.asks, asking);
  node.asks.due = Math.min(node.asks.due, until);
  if (!node.options.trace) return asking;
  const id = payload ? null : `${node.self}:${message}`;
  trace(node, { e: 'ask', g: group, r: `${node.self}:${number}`, id, want: replies });
  return asking;
}

/**
 * Gives a contact up. The node chooses another after a pause that doubles each time. The first is short, since a member
 * that leaves or has just joined refuses too.
 */
export function dropContact(node: Node, contact: Contact): void {
  contact.member = null;
  contact.againAt = node.now + backoff(1, askAgainDelay, contact.refusals++);
  node.asks.due = Math.min(node.asks.due, contact.againAt);
}

/** Takes in what a member says of consecutive requests of this node, one for each payload. */
export function receiveAnswers(
  node: Node,
  from: NodeId,
  answer: Exclude<CallMessage, { kind: 'request' }>,
  payloads: readonly Uint8Array[],
): void {
  for (let i = 0; i < payloads.length; i++) {
    const ask = node.asks.open.get(answer.number + i);
    if (!ask) continue;
    if (answer.kind === 'reply') receiveReply(node, from, ask, answer.silent, payloads[i] as Uint8Array);
    else if (answer.kind === 'refused') receiveRefusal(node, from, ask, answer);
    else if (ask.payload) expect(node, ask, answer.members);
  }
}

/** The contact refuses a request, for good or for now. */
function receiveRefusal(
  node: Node,
  from: NodeId,
  ask: OpenRequest,
  { why, again }: CallMessage & { kind: 'refused' },
): void {
  if (ask.contact?.node !== from || ask.expected) return;
  if (!again) {
    ask.contact = null;
    // the group may have the request from an earlier contact
    return endAsk(node, ask, ask.mayBeIn ? 'failed' : 'refused', why);
  }
  // the contact refuses the later requests, too
  for (const each of node.asks.queues.get(ask.group) ?? []) {
    if (each.number >= ask.number && each.contact?.node === from && !each.expected) each.contact = null;
  }
  const contact = node.asks.contacts.get(ask.group);
  if (contact?.member?.node === from) dropContact(node, contact);
}

/** Notes that this node's own member has delivered its questions, from this number on. */
export function questionDelivered(node: Node, group: Group, number: number, { view, count }: Deliveries): void {
  const members = membersOf(view);
  for (let i = 0; i < count; i++) {
    const ask = node.asks.open.get(number + i);
    // a durable group reports a request as applied only when it is on all disks, even to the contact's own node
    if (ask && !(ask.payload && group.durability)) expect(node, ask, members);
  }
}

/** The members of a view, as a request names them. */
export function membersOf({ members }: ViewInfo): GroupMember[] {
  return members.map(({ id, joined }) => ({ node: id, joined }));
}

function expect(node: Node, ask: OpenRequest, members: readonly GroupMember[]): void {
  ask.expected = members;
  node.asks.resend ||= node.asks.blocked.has(ask.group);
  settle(node, ask);
}

/** A member replies, or says why it does not. */
function receiveReply(node: Node, from: NodeId, ask: OpenRequest, silent: string | null, payload: Uint8Array): void {
  if (ask.got.includes(from)) return;
  if (silent !== null) (ask.silent ??= new Map()).set(from, silent);
  else {
    ask.silent?.delete(from);
    ask.got.push(from);
    node.lastEffects.push({ kind: 'answer', number: ask.number, from, payload });
  }
  settle(node, ask);
}

/** Ends the request if it has what it wants, or nobody is left who could reply. */
export function settle(node: Node, ask: OpenRequest): void {
  const { expected, got } = ask;
  if (!expected) return;
  if (hasEnough(ask, expected)) return endAsk(node, ask, 'ok', '');
  if (expected.some((member) => mayAnswer(ask, member.node) && isThere(node, ask, member))) return;
  if (got.length > 0 || !ask.payload || !hasOthers(node, ask, expected)) return endAsk(node, ask, 'ok', '');
  // all members that served it are gone: members that got their state since then may know the reply
  takeBack(ask);
  node.asks.resend = true;
}

function mayAnswer({ got, silent }: OpenRequest, member: NodeId): boolean {
  return !got.includes(member) && (silent?.get(member) ?? seemsMute) === seemsMute;
}

/** True if enough members have replied. Only expected members count towards all, or towards a majority. */
function hasEnough({ replies, got, needsVerdict }: OpenRequest, expected: readonly GroupMember[]): boolean {
  if (needsVerdict && got.length === 0) return false;
  if (typeof replies === 'number') return got.length >= replies;
  let count = 0;
  for (const { node } of expected) if (got.includes(node)) count++;
  return replies === 'all' ? count === expected.length : count > expected.length / 2;
}

function hasOthers(node: Node, ask: OpenRequest, expected: readonly GroupMember[]): boolean {
  const members = node.domain?.groups.get(ask.group)?.members ?? [];
  return members.some((member) => !ask.silent?.has(member.node) && !expected.some((each) => isSame(each, member)));
}

export function isSame(a: GroupMember, b: GroupMember): boolean {
  return a.node === b.node && a.joined === b.joined;
}

/** True if a member is still in the group: by the view installed here or, without one, by the configuration. */
function isThere(node: Node, ask: OpenRequest, member: GroupMember): boolean {
  const view = node.groups.get(ask.group)?.current?.view;
  const members = view ? view.members : (node.domain?.groups.get(ask.group)?.members ?? []);
  return members.some((each) => isSame(each, member));
}

/**
 * Ends the questions of this node's member, whose membership has ended. The node stops waiting for those that the
 * member has not delivered itself.
 */
export function endAsksOf(node: Node, group: Group, why: string): void {
  for (const ask of node.asks.open.values()) {
    if (ask.group === group.name && !ask.payload && !ask.expected)
      endAsk(node, ask, 'failed', why, ask.message <= group.acceptedMessage);
  }
}

/** Ends all requests: this node's incarnation, or its time in the domain, is over. */
export function endAllAsks(node: Node, why: string): void {
  for (const ask of node.asks.open.values()) endAsk(node, ask, 'failed', why);
}

/**
 * Fails those of these requests that a member may have got. To be called before they move to a component that may have
 * been without this node: it has forgotten what it served for this node (R5), and would apply them again (X3).
 */
export function failSentRequests(node: Node, isAffected: (ask: OpenRequest) => boolean): void {
  for (const ask of node.asks.open.values()) {
    if (ask.payload && mayBeDone(ask) && isAffected(ask)) endAsk(node, ask, 'failed', lostTouch);
  }
}

/** Stops waiting for the requests to a group that cannot serve them. */
export function abandonRequests(node: Node, group: string, why: string): void {
  for (const ask of node.asks.queues.get(group) ?? []) {
    endAsk(node, ask, mayBeDone(ask) ? 'failed' : 'refused', why);
  }
}

/** Tells what became of a request, and forgets it. */
export function endAsk(
  node: Node,
  ask: OpenRequest,
  outcome: (Effect & { kind: 'answered' })['outcome'],
  why: string,
  maybeDone = ask.payload === null || mayBeDone(ask),
): void {
  removeRequest(node.asks, ask);
  node.asks.resend ||= node.asks.blocked.has(ask.group);
  const missing: Missing[] = (ask.expected ?? [])
    .filter((member) => !ask.got.includes(member.node))
    .map((member) => ({ member: member.node, why: whyMissing(node, ask, member) }));
  const { got } = ask;
  node.lastEffects.push({ kind: 'answered', number: ask.number, outcome, got, missing, maybeDone, why });
  if (!node.options.trace) return;
  trace(node, {
    e: 'asked',
    g: ask.group,
    r: `${node.self}:${ask.number}`,
    outcome,
    got,
    missing: missing.map(({ member }) => member),
  });
}

function whyMissing(node: Node, ask: OpenRequest, member: GroupMember): string {
  const silent = ask.silent?.get(member.node);
  if (silent !== undefined) return silent;
  if (isThere(node, ask, member)) return 'has not replied yet';
  return node.addresses.has(member.node) ? 'left the group' : (node.asks.causes.get(member.node) ?? 'left');
}
