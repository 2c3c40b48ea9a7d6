/** The queues of point-to-point messages to and from one node. Plain data: the functions are in `p2p/`. */
import type { GroupId, MessageNumber, Seqno, ViewId } from '../ids.js';
import type { CausalContext, P2pMessage } from './messages.js';
import { Queue } from '../queue.js';

/** How much of one group's streams a node has sent or delivered, by rank of the view; absent entries are 0. */
export interface CausalPast {
  readonly view: ViewId;
  readonly seqnos: readonly Seqno[];
}

/** The part of a group that a held message waits on: which of this node's own multicasts were sent. */
interface SenderProgress {
  readonly ended: boolean;
  readonly acceptedMessage: MessageNumber;
}

/** An outgoing message. It leaves once this node has sent its own multicasts in these groups, up to the given ones. */
export interface HeldP2pMessage {
  readonly p2pMessage: P2pMessage;
  readonly payload: Uint8Array;
  readonly after: readonly { readonly group: SenderProgress; readonly message: MessageNumber }[];
}

/** A point-to-point message that came in and is not handed out yet. */
interface EarlyP2pMessage {
  readonly context: CausalContext;
  /** Null if the message was too large. It is not handed out then, but its causal context counts. */
  readonly p2pMessage: P2pMessage | null;
  readonly payload: Uint8Array;
}

/** The point-to-point messages between this node and another. */
export class P2pQueues {
  readonly held = new Queue<HeldP2pMessage>();
  heldBytes = 0;
  readonly early = new Queue<EarlyP2pMessage>();
  earlyBytes = 0;
  /** The first pieces of a point-to-point message that is too large for one link message. */
  pieces: Uint8Array[] = [];
  piecesBytes = 0;
  /** What the messages so far have told the peer of this node's causal past. */
  readonly told = new Map<GroupId, CausalPast>();
  /** The groups that may have moved since the last point-to-point message, by name; null: all. */
  untold: Set<string> | null = null;
  /** The last view of each shard that this node has left since then, by name, if the peer stayed in the shard (L7). */
  readonly shardsLeft = new Map<string, { readonly id: GroupId; readonly view: ViewId }>();
  /** For the trace: how many messages this node has taken in to send, and how many it has handed out. */
  sent = 0;
  read = 0;
}
