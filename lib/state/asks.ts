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
  /** The bytes that a contact must multicast; null if this node's own member has asked, by the multicast `message`. */
  readonly payload: Uint8Array | null;
  readonly message: MessageNumber;
  /** The contact that has the request in hand. */
  contact: GroupMember | null;
  /** True if a contact has gone while it had the request: the group may have delivered the request. */
  mayBeIn: boolean;
  /** The members of the view in which the request was delivered, once this node knows them. */
  expected: readonly GroupMember[] | null;
  readonly got: Set<NodeId>;
  /** The members that have said that they will not reply, and why. */
  readonly silent: Map<NodeId, string>;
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
  /** Contacts chosen so far. */
  tries: number;
  againAt: Millis;
  /** The last request that the contact was given since it was chosen; 0 if none. */
  last: number;
}

/** This node's requests. */
export interface OpenRequests {
  readonly open: Map<number, OpenRequest>;
  /** By group. */
  readonly contacts: Map<string, Contact>;
  /** The highest number of a request that was sent to a contact. */
  last: number;
  /** When this node next has to look at its requests. */
  due: Millis;
  /** When a stalled process last held this node up. */
  delayedAt?: Millis;
  /** True if members may have gone, so that some requests wait for them in vain. */
  review: boolean;
  /** True if some requests wait for a contact, and may get one. */
  resend: boolean;
  /** True if some requests wait for older ones to end. */
  blocked: boolean;
  /** How nodes have left the domain, the latest last. */
  readonly causes: Map<NodeId, LeaveCause>;
}

/** A node that has asked nothing. */
export function createAsks(): OpenRequests {
  return {
    open: new Map(),
    contacts: new Map(),
    last: 0,
    due: Infinity,
    review: false,
    resend: false,
    blocked: false,
    causes: new Map(),
  };
}
