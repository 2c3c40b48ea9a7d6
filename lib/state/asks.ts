/** A node's open requests to groups. Plain data: the functions are in `requests/`. */
import type { Wanted } from '../events.js';
import type { MessageNumber, Millis, NodeId } from '../ids.js';
import type { GroupMember, LeaveCause } from '../membership/configuration.js';

/** A request of this node that has not ended. */
export interface OpenRequest {
  readonly number: number;
  readonly group: string;
  readonly replies: Wanted;
  readonly until: Millis;
  readonly renewal?: Millis | undefined;
  readonly needsVerdict?: boolean;
  /** The bytes that a contact must multicast; null if this node's own member has asked, by the multicast `message`. */
  readonly payload: Uint8Array | null;
  readonly message: MessageNumber;
  /** The contact that has the request in hand. */
  contact: GroupMember | null;
  /** True if a contact has gone while it had the request: the group may have delivered the request. */
  mayBeIn: boolean;
  /** Of a partitionable group: its members when the request was first sent. */
  witnesses: readonly GroupMember[] | null;
  /** The members of the view in which the request was delivered, once this node knows them. */
  expected: readonly GroupMember[] | null;
  readonly got: NodeId[];
  /** The members that have said that they will not reply, and why. */
  silent: Map<NodeId, string> | null;
}

/**
 * The member through which this node asks a group. The node uses one member at a time, so that its requests arrive
 * there in their order. It chooses another member only when that one is gone, or refuses and has no request of this
 * node in hand.
 */
export interface Contact {
  /**
   * The contact, named by its node and the configuration change that let it in: a node that left and came back has
   * nothing in hand. Null if the node has to choose a contact when it is time.
   */
  member: GroupMember | null;
  againAt: Millis;
  /** Refusals for now since the last configuration change. */
  refusals: number;
  /** The last request that the contact was given since it was chosen; 0 if none. */
  last: number;
  /** Requests below this number are known to be within the window (R4). */
  windowEnd: number;
  isOfShard: boolean;
}

/** This node's requests. */
export class OpenRequests {
  readonly open = new Map<number, OpenRequest>();
  /** By group, the open requests that go through a contact, oldest first. No set is empty. */
  readonly queues = new Map<string, Set<OpenRequest>>();
  /** By group, those of them that have just come. They leave together. */
  readonly unsent = new Map<string, OpenRequest[]>();
  /** By group. */
  readonly contacts = new Map<string, Contact>();
  /** When this node next has to look at its requests. */
  due: Millis = Infinity;
  /** When a stalled process last held this node up. */
  declare delayedAt?: Millis;
  /** True if members may have gone, so that some requests wait for them in vain. */
  review = false;
  /** True if some requests wait for a contact, and may get one. */
  resend = false;
  /** The groups for which some requests wait for older ones to be delivered. */
  readonly blocked = new Set<string>();
  /** How nodes have left the domain, the latest last. */
  readonly causes = new Map<NodeId, LeaveCause>();
}

/** True if a member may have got a request that goes through a contact. */
export function mayBeDone({ mayBeIn, contact, expected }: OpenRequest): boolean {
  return mayBeIn || contact !== null || expected !== null;
}

/** Takes a request from its contact, so that it is sent again. */
export function takeBack(ask: OpenRequest): void {
  ask.mayBeIn = mayBeDone(ask);
  ask.contact = ask.expected = null;
}

/** Adds a request whose number is above those of all that are open in its group. */
export function addRequest({ open, queues }: OpenRequests, ask: OpenRequest): void {
  open.set(ask.number, ask);
  if (ask.payload) queues.getOrInsertComputed(ask.group, () => new Set()).add(ask);
}

/** Removes an open request. */
export function removeRequest({ open, queues }: OpenRequests, ask: OpenRequest): void {
  open.delete(ask.number);
  const queue = queues.get(ask.group);
  if (queue?.delete(ask) && queue.size === 0) queues.delete(ask.group);
}
