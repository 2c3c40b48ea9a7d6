/**
 * Sends a node's requests to groups, and retries them when a member fails.
 *
 * A member asks by a multicast of its own. Any node, member or not, may instead send its request to one member, its
 * contact, which multicasts the request. If the contact goes, the node sends the same request to another member. Every
 * member that delivers a request knows whether it was delivered before (see `serving.ts`). So the request takes effect
 * once, however often it is sent. The members of a partitionable group may not know, so a request to such a group fails
 * if none of the members from its first send is left (X3).
 *
 * `answers.ts` deals with what comes back.
 */
import type { NodeEvent } from '../events.js';
import { departuresMax, p2pHeldBytesMax, requestsMax } from '../limits.js';
import { isOnlyDelayed } from '../membership/sole-survivor.js';
import type { ConfigChange, GroupMember } from '../membership/configuration.js';
import { sequencerOf } from '../membership/sequencers.js';
import { placedShard } from '../membership/shards.js';
import type { Node } from '../state/node.js';
import { isPartitionable } from '../membership/group-modes.js';
import { dropContact, endAsk, lostTouch, isSame, openAsk, settle } from './answers.js';
import { sendBatch } from './serving.js';
import { type OpenRequest, type Contact, takeBack } from '../state/asks.js';
import { must } from '../assert.js';
import { setRecent } from '../lists.js';

/** This node asks a group through one of its members. */
export function beginRequest(node: Node, event: NodeEvent & { kind: 'request' }): void {
  const ask = openAsk(node, event.group, event, event.payload, 0);
  node.asks.unsent.getOrInsertComputed(event.group, () => []).push(ask);
}

/** Sends the requests that have just come, and if it is time all others that no contact has in hand. */
export function sendUnsent(node: Node): void {
  const { asks } = node;
  const isAgain = asks.resend;
  asks.resend = false;
  if (isAgain) asks.blocked.clear();
  for (const [group, requests] of isAgain ? asks.queues : asks.unsent) {
    const contact = asks.contacts.get(group);
    if (contact) reviewContact(node, group, contact);
    // they go behind the requests that wait for a contact
    const all = contact?.member ? requests : (asks.queues.get(group) ?? []);
    if (!asks.blocked.has(group)) sendRequests(node, group, all);
  }
  asks.unsent.clear();
}

/** Gives those of these requests that no member has to the contact, if there is one. */
function sendRequests(node: Node, group: string, requests: Iterable<OpenRequest>): void {
  let batch: OpenRequest[] = [];
  let contact: Contact | undefined;
  for (const ask of requests) {
    if (ask.contact !== null || ask.expected) continue;
    const last = batch.at(-1);
    if (last && (ask.number !== last.number + 1 || ask.replies !== last.replies)) {
      sendToContact(node, batch);
      batch = [];
    }
    if (!contact || batch.length === 0) contact = contactOf(node, group);
    if (contact.member === null) break;
    if (mayBeForgotten(node, ask)) {
      endAsk(node, ask, 'failed', lostTouch);
      continue;
    }
    if (ask.number >= contact.windowEnd) contact.windowEnd = windowEnd(node, group);
    if (ask.number >= contact.windowEnd) {
      node.asks.blocked.add(group);
      break;
    }
    batch.push(ask);
  }
  if (batch.length > 0) sendToContact(node, batch);
}

/** True if the group's state may contain the request, and no member is left that would know it (X3). */
function mayBeForgotten(node: Node, { group, mayBeIn, witnesses }: OpenRequest): boolean {
  return mayBeIn && witnesses !== null && !witnesses.some((member) => isMember(node, group, member));
}

/** Members take a request for served once they have one that is `requestsMax` later. So those from this number on wait (R4). */
function windowEnd(node: Node, group: string): number {
  for (const { number, expected } of node.asks.queues.get(group) ?? []) if (!expected) return number + requestsMax;
  return 0;
}

/** Sends requests with consecutive numbers that want the same replies. */
function sendToContact(node: Node, batch: readonly OpenRequest[]): void {
  const { group, number, replies } = must(batch[0], 'a request');
  const contact = contactOf(node, group);
  const member = must(contact.member, 'a contact');
  if ((node.links.get(member.node)?.p2pMessages.heldBytes ?? 0) > p2pHeldBytesMax / 2)
    return dropContact(node, contact);
  const awaited = node.asks.queues.get(group)?.values().next().value?.number ?? number;
  const lowest = Math.max(awaited, Math.min(number, number + batch.length - requestsMax));
  const first = { kind: 'request', group, number, previous: contact.last, lowest, wantsReply: replies !== 0 } as const;
  contact.last = number + batch.length - 1;
  const state = node.domain?.groups.get(group);
  if (state && isPartitionable(state.settings))
    for (const ask of batch) if (!ask.mayBeIn) ask.witnesses = state.members;
  // this node's own member may refuse at once
  for (const ask of batch) ask.contact = member;
  const payloads = batch.map(({ payload }) => payload as Uint8Array);
  const wantsOne = replies === 1 || (replies === 0 && batch.some(({ needsVerdict }) => needsVerdict));
  if (sendBatch(node, member.node, first, payloads, wantsOne && contact.isOfShard && lowest === awaited)) return;
  for (const ask of batch) ask.contact = null;
  dropContact(node, contact);
}

/** The member through which this node asks a group. If it has none, and it is time, it chooses one. */
function contactOf(node: Node, group: string): Contact {
  const { asks } = node;
  const contact = asks.contacts.getOrInsertComputed(group, (): Contact => ({
    member: null,
    againAt: -Infinity,
    refusals: 0,
    last: 0,
    windowEnd: 0,
    isOfShard: false,
  }));
  if (contact.member !== null) return contact;
  if (node.now < contact.againAt) {
    asks.due = Math.min(asks.due, contact.againAt);
    return contact;
  }
  // if a member still has requests in hand, they would arrive after what another member is given now. And a request
  // that is sent again must not overtake them
  const held = heldBy(node, group);
  contact.member = held?.member ?? memberAfter(node, group, contact.refusals);
  contact.last = held?.last ?? 0;
  contact.windowEnd = 0;
  contact.isOfShard = placedShard(node.domain?.groups, group) !== undefined;
  return contact;
}

/** The contact after so many refusals. The first is the node's own member, or else the sequencer, which saves a round. */
function memberAfter({ domain, self }: Node, group: string, refusals: number): GroupMember | null {
  const state = domain?.groups.get(group);
  if (!domain || !state) return null;
  const own = state.members.findIndex(({ node }) => node === self);
  return state.members[((own < 0 ? sequencerOf(domain, state) : own) + refusals) % state.members.length] ?? null;
}

/** Goes back to the best contact some time after the last refusal, if the present one has nothing in hand. */
function reviewContact(node: Node, group: string, contact: Contact): void {
  if (!contact.member || node.now < contact.againAt + node.options.timeout) return;
  if (node.asks.open.get(contact.last)?.expected === null) return;
  if (memberAfter(node, group, 0)?.node === contact.member.node || heldBy(node, group)) return;
  [contact.member, contact.refusals] = [null, 0];
}

/** The member that has requests of this node in hand, and the number of the last of them. */
function heldBy(node: Node, group: string): { readonly member: GroupMember; readonly last: number } | null {
  let member: GroupMember | null = null;
  let last = 0;
  for (const ask of node.asks.queues.get(group) ?? []) {
    if (ask.expected || ask.contact === null) continue;
    member ??= ask.contact;
    last = ask.number;
  }
  return member && { member, last };
}

/** Follows a new configuration of the domain: contacts may be gone, and new ones may be there. */
export function followAsks(node: Node, configChange: ConfigChange | null): void {
  const { asks } = node;
  for (const change of configChange?.changes ?? []) {
    if (change.kind === 'exclude') setRecent(asks.causes, change.node, change.cause, departuresMax);
    else if (change.kind === 'leave') setRecent(asks.causes, change.node, 'left', departuresMax);
  }
  asks.review = true;
}

/** After a batch of steps: stops waiting for members that are gone, and gives requests without a contact to one. */
export function reviewAsks(node: Node): void {
  const { asks } = node;
  if (asks.review) {
    asks.review = false;
    asks.resend = true;
    for (const [group, contact] of asks.contacts) {
      contact.refusals = 0;
      if (!node.domain?.groups.has(group)) asks.contacts.delete(group);
      else if (contact.member && !isMember(node, group, contact.member)) contact.member = null;
    }
    for (const ask of asks.open.values()) {
      if (ask.contact && !ask.expected && !isMember(node, ask.group, ask.contact)) takeBack(ask);
      settle(node, ask);
    }
  }
  if (asks.resend || asks.unsent.size > 0) sendUnsent(node);
}

function isMember(node: Node, group: string, member: GroupMember): boolean {
  return node.domain?.groups.get(group)?.members.some((each) => isSame(each, member)) ?? false;
}

/** Ends the requests whose time is up. */
export function tickAsks(node: Node): void {
  const { asks } = node;
  if (!node.quorate && isOnlyDelayed(node.membership, node.now)) asks.delayedAt = node.now;
  if (node.now < asks.due) return;
  asks.due = Infinity;
  for (const ask of asks.open.values()) {
    const until = Math.max(ask.until, (asks.delayedAt ?? -Infinity) + (ask.renewal ?? -Infinity));
    if (until <= node.now) endAsk(node, ask, 'timeout', 'its time is up');
    else asks.due = Math.min(asks.due, until);
  }
  asks.resend = true;
}
