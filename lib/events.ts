/**
 * The core's only interface: events go in, and effects come out, in the order in which they must be carried out.
 *
 * `step(node, event, now)` is deterministic. The bytes of a received datagram belong to the core from then on. The
 * bytes of an effect belong to whoever carries it out.
 */
import type { AdminRpc } from './inspection/admin-rpc.js';
import type { Found } from './membership/found.js';
import type {
  DomainId,
  GroupId,
  MessageNumber,
  Millis,
  NodeId,
  Position,
  Rank,
  ViewId,
  WallTime,
  Incarnation,
} from './ids.js';
import type { ControlOutput } from './membership/outputs.js';
import type { Config, GroupSettings, LeaveCause, Order } from './membership/configuration.js';
import type { MulticastBatch } from './multicasts/batch.js';
import type { TraceRecord } from './trace/format.js';
import type { StateCopy, DurableInstall, HistoryId } from './wire/durable-messages.js';

/** A member as users see it. */
export interface MemberInfo {
  readonly id: NodeId;
  readonly name: string;
  /** The configuration change by which it joined the group. */
  readonly joined: number;
}

/** An installed view of a group. Immutable. */
export interface ViewInfo {
  readonly id: ViewId;
  readonly group: string;
  readonly groupId: GroupId;
  /** The lineage of the domain to which `id` and `groupId` belong. */
  readonly domain: DomainId;
  /** Oldest first. */
  readonly members: readonly MemberInfo[];
  /** This node's rank in the view. */
  readonly rank: Rank;
  readonly joined: readonly MemberInfo[];
  readonly left: readonly { readonly member: MemberInfo; readonly cause: LeaveCause }[];
  readonly primary: boolean;
  /** The view this member installed before, null if this is its first. */
  readonly previous: ViewId | null;
  /** The last position before this view, and the time that the members agreed on up to there. */
  readonly position: Position;
  readonly time: WallTime;
}

/**
 * Where a member stands: it waits for its first view (`joining`), gets the state (`transferring`), works (`active`),
 * waits for the next view (`changing`) or for a majority (`wedged`), was dropped by the others (`excluded`) or has left
 * (`left`). `disconnected` is kept for programs that name it; no member has it.
 *
 * @example
 * ```ts
 * const isReady = (now: GroupStatus) => now === 'active' || now === 'changing'; // for a readiness probe
 * status(stock).subscribe((now) => console.log(now, isReady(now)));
 * ```
 */
export type GroupStatus =
  | 'joining'
  | 'transferring'
  | 'active'
  | 'changing'
  | 'wedged'
  | 'excluded'
  | 'left'
  | 'disconnected';

/**
 * Names a request for ever: the node that asked, and a number. The node uses no number twice in its incarnation.
 * The numbers of its requests to one group rise, and only consecutive ones travel as a batch.
 */
export interface RequestId {
  readonly client: NodeId;
  readonly number: number;
}

/** How many members of the view that delivers a request have to answer: this many, more than half, or all. */
export type Wanted = number | 'majority' | 'all';

/** A request of this node: its number, the replies that it wants, and when its time is up. */
export interface Ask {
  readonly number: number;
  readonly replies: Wanted;
  readonly until: Millis;
  /** If set, the request gets this much time again after a process of this machine has held up its node. */
  readonly renewal?: Millis | undefined;
  /** True if a member has to answer even if no reply is wanted: the group may not hold the request's shard (Z17). */
  readonly needsVerdict?: boolean;
}

/** A request on its way through a group. */
export interface RequestHead extends RequestId {
  /** The lowest number that members must remember (R4); 0 for a member's own question, which members do not remember. */
  readonly lowest: number;
  /** True if the client waits for replies; and if its contact's reply, or else verdict, will probably do (R11, Z17). */
  readonly wantsReply: boolean;
  readonly wantsOne: boolean;
  /** True if the request takes no effect, because its client or its contact was gone when it was sent. */
  readonly isVoid: boolean;
  /** Set at its delivery if it was delivered before, or is void. */
  repeated: boolean;
  /** Before its multicast: the configuration change that has let its contact in (R8). */
  readonly contact: number;
}

/** A member that did not answer a request, and why. */
export interface Missing {
  readonly member: NodeId;
  readonly why: string;
}

/**
 * Names one transfer of state: the joiner that gets the state, the donor that gives it, and the view in which the donor
 * takes its snapshot.
 */
export interface TransferToken {
  readonly view: ViewId;
  readonly joiner: NodeId;
  readonly donor: NodeId;
}

/** The requests of one client that a durable group has served: all below `floor`, and these numbers. */
export interface ServedRequests {
  readonly client: NodeId;
  readonly floor: number;
  readonly numbers: readonly number[];
}

/** A log of a durable group in this node's folder. */
export interface FoundLog {
  /** The incarnation to which the log belongs. */
  readonly incarnation: Incarnation;
  readonly isDamaged: boolean;
  /** The lineage of the domain in which that incarnation was; null if the damage hides it. */
  readonly domain: DomainId | null;
  /** Null if the log holds no state. */
  readonly copy: Omit<StateCopy, 'hasTravelled'> | null;
  readonly served: readonly ServedRequests[];
}

/**
 * What a member tells the others when one of them holds up the group: its own disk stalls, its own disk has just been
 * quick, or it keeps the state in place of the oldest.
 */
export type Notice = 'disk-stalls' | 'disk-works' | 'relief';

/** What only the member of a durable group gets. */
export type DurableItem =
  /** Look at the group's logs, and begin one for this incarnation. A `logs` event is the answer. */
  | { readonly kind: 'survey'; readonly domain: DomainId; readonly isFirst: boolean }
  /** The last item of a membership in a partitionable group. The actor keeps its state for a merge, and joins anew. */
  | { readonly kind: 'heal'; readonly why: string }
  /** The logs of these incarnations are damaged, and no other log has their state. */
  | { readonly kind: 'irreplaceable'; readonly incarnations: readonly Incarnation[] }
  /** In place of `found`: the group goes on from the end of this log of the member. */
  | { readonly kind: 'resume'; readonly copy: StateCopy }
  /** Precedes the first chunk of a state: the group's history and position, and the requests that it contains. */
  | {
      readonly kind: 'incoming';
      readonly history: HistoryId;
      readonly position: Position;
      readonly served: readonly ServedRequests[];
    }
  /** All members have this view, and everything up to this position, on disk. */
  | { readonly kind: 'durable'; readonly view: ViewId; readonly position: Position };

/** What a member's actor gets, strictly in this order. */
export type GroupItem =
  /** Another member's notice. The host takes it at once, not in the actor's turn. */
  | { readonly kind: 'notice'; readonly notice: Notice; readonly from: NodeId }
  /** The same for bytes that another member has sent in this view. */
  | { readonly kind: 'out-of-band'; readonly from: NodeId; readonly view: ViewId; readonly payload: Uint8Array }
  /**
   * A new view. For each token in `snapshots`, the actor has to give its state as of this point. At a joiner, the first
   * view comes after the state.
   */
  | {
      readonly kind: 'view';
      readonly view: ViewInfo;
      readonly snapshots: readonly TransferToken[];
      readonly durable?: DurableInstall;
    }
  | Deliveries
  | DurableItem
  /** A message from one member to this one. */
  | { readonly kind: 'direct'; readonly from: MemberInfo; readonly payload: Uint8Array }
  /**
   * This member bootstraps the group: its initial state becomes the state of the group. `loud`: other members had a
   * state, which is lost with them. `resumes`: the state from the node's earlier incarnation becomes that of the group
   * instead. `isOutdated`: the group went on without that state, so the actor must not resume from it.
   */
  | { readonly kind: 'found'; readonly loud: boolean; readonly resumes?: true; readonly isOutdated?: true }
  /**
   * The node's incarnation ends, and this member has received these multicasts without delivering them. Some may be
   * confirmed. The actor applies them only if the group resumes from its state.
   */
  | { readonly kind: 'rest'; readonly deliveries: readonly Deliveries[] }
  /** A chunk of the state that replaces this member's own. The transfer starts over with a chunk that is `first`. */
  | {
      readonly kind: 'state';
      readonly token: TransferToken;
      readonly chunk: Uint8Array;
      readonly first: boolean;
      readonly last: boolean;
    }
  /** The donor's actor may go on with the next chunk. */
  | { readonly kind: 'snapshot-continue'; readonly token: TransferToken }
  /** The joiner has the whole state, or does not need it any more: the donor may forget about this transfer. */
  | { readonly kind: 'snapshot-end'; readonly token: TransferToken }
  /**
   * `unsettled`, after an exclusion: the other members whose last messages were not stable. `stays`: a tentative leave is
   * called off.
   */
  | {
      readonly kind: 'status';
      readonly status: GroupStatus;
      readonly why: string;
      readonly unsettled?: readonly NodeId[];
      readonly stays?: true;
    }
  /**
   * This member's multicasts up to `accepted` were sent. Those up to `stable` are stable, with everything that they
   * depend on.
   */
  | { readonly kind: 'progress'; readonly accepted: MessageNumber; readonly stable: MessageNumber }
  /** A `flush` has come to its end: everything that was sent and delivered here before it is stable. */
  | { readonly kind: 'settled'; readonly token: number }
  /**
   * A client's request, which the actor answers with a `multicast` that carries the request, or with `refuse`. The
   * request does not wait for the items before it.
   *
   * `previous` is the number of the request that the client sent to this member before this one; 0 if there was none.
   * Until the actor has let the previous request in or refused it for good, it refuses this one for now.
   */
  | {
      readonly kind: 'request';
      readonly request: RequestHead;
      readonly previous: number;
      readonly payload: Uint8Array;
    }
  /**
   * This member's multicasts `first` to `last` will not become stable. The first `maybeDelivered` of them may have been
   * delivered.
   */
  | {
      readonly kind: 'failed';
      readonly first: MessageNumber;
      readonly last: MessageNumber;
      readonly maybeDelivered: number;
      readonly why: string;
    };

/** What all multicasts have in common that one sender has sent and that are delivered together. */
interface Delivered {
  readonly from: MemberInfo;
  readonly fromRank: Rank;
  readonly order: Order;
  readonly uniform: boolean;
  /**
   * When the multicast was sent, but never earlier than what was delivered before it.
   *
   * A multicast with a position has the same time at every member, no later than that of the next position. A multicast
   * without a position has a time of this member's own, no earlier than the last time that the members agreed on.
   */
  readonly time: WallTime;
  /**
   * True at one member only: at the sender. If the sender has left with the view in which it sent, it is true at rank 0
   * of the next view.
   */
  readonly mine: boolean;
  readonly view: ViewInfo;
  /** The request that the multicast carries, if any. */
  readonly request: RequestHead | null;
}

/**
 * Delivered multicasts: `count` consecutive ones of one sender, as they lie in its frame. Each has a number, a position
 * and a payload of its own; these fields describe the first multicast that was not taken yet, see `takeOne`.
 */
export interface Deliveries extends Delivered {
  readonly kind: 'deliveries';
  request: RequestHead | null;
  /** How many multicasts are left, and the bytes of their payloads. */
  count: number;
  payloadBytes: number;
  /** With `from`, the multicast's name. */
  message: MessageNumber;
  /** The place in the total order, which includes barriers; 0 for the other orders. */
  position: Position;
  /** The payload is `bytes[start, end)`. If there are more multicasts, the record of the next one follows. */
  bytes: Uint8Array;
  start: number;
  end: number;
}

/** One delivered multicast. */
export interface Delivery extends Delivered {
  readonly kind: 'delivery';
  readonly among: Deliveries;
  readonly message: MessageNumber;
  readonly position: Position;
  /** Where the payload is in the bytes of `among`. */
  readonly start: number;
  readonly end: number;
  /** The payload itself, which aliases the bytes of `among`. It is made when somebody asks for it. */
  readonly payload: Uint8Array;
}

export type { Found };

/** What happens to a node in one group. */
type InGroup =
  /**
   * The user joins a group. `after`: the number of the last multicast before this membership, if some numbers were
   * given out for multicasts that never came here.
   */
  | {
      readonly kind: 'join-group';
      readonly settings: GroupSettings;
      readonly after?: number;
      readonly waitsForHolders?: boolean;
      /** True for a shard of keyed actors. */
      readonly isShard?: boolean;
    }
  /**
   * The user leaves a group. `abort`: the actor is gone or cannot give its state, so nobody waits for its state.
   * `isTentative`: the member stays if it becomes the last one.
   */
  | { readonly kind: 'leave-group'; readonly abort?: boolean; readonly isTentative?: boolean }
  /** A member multicasts. `message` counts up per group and incarnation, without a gap within a membership. */
  | {
      readonly kind: 'multicast';
      readonly message: MessageNumber;
      readonly payload: Uint8Array;
      readonly order: Order;
      readonly uniform: boolean;
      /** This member asks the group: the multicast is the question. */
      readonly ask?: Ask;
      /** This member passes on the request of another node. Such a multicast is total and uniform. */
      readonly request?: RequestHead;
      /** Further multicasts, which take the next numbers. Not with a barrier, a question or a request. */
      readonly batch?: MulticastBatch | undefined;
    }
  /**
   * This node asks a group, of which it need not be a member.
   *
   * If the node wants no replies, the request ends once the group has it.
   */
  | (Ask & { readonly kind: 'request'; readonly payload: Uint8Array })
  /** This node stops waiting for its requests to a group. */
  | { readonly kind: 'abandon'; readonly why: string }
  /** A member does not let a request in. `again`: the client may send it again later. */
  | { readonly kind: 'refuse'; readonly request: RequestHead; readonly why: string; readonly again: boolean }
  /** A member's answer to a request. Only its first answer counts. */
  | {
      readonly kind: 'reply';
      readonly request: RequestId;
      /** For this request, and for those with the next numbers. */
      readonly payloads: Uint8Array[];
      /** True if another member probably gives the same answers (R11). */
      readonly isSpare?: boolean;
    }
  /**
   * A member will not answer a request, and says why. The client stops waiting for it, and does not count it among
   * those that have answered.
   */
  | { readonly kind: 'silent'; readonly request: RequestId; readonly why: string }
  | { readonly kind: 'direct'; readonly to: NodeId; readonly payload: Uint8Array }
  /** The user flushes: answered by a `settled` item with the same token. */
  | { readonly kind: 'flush'; readonly token: number }
  /** The actor has taken in this many bytes of the payloads that were delivered to it. */
  | { readonly kind: 'consumed'; readonly bytes: number }
  /**
   * The next chunk of a snapshot that a view item asked for. After each chunk the donor's actor waits for
   * `snapshot-continue`.
   */
  | {
      readonly kind: 'snapshot';
      readonly token: TransferToken;
      readonly chunk: Uint8Array;
      readonly last: boolean;
      /** True if the joiner is going to say when its actor has the state (T8). */
      readonly awaitsRestore?: boolean;
    }
  /** The answer to a `survey`. */
  | { readonly kind: 'logs'; readonly logs: readonly FoundLog[] }
  /** The member's disk has a whole state, this view, and all up to this position. `bytes` of payloads are new. */
  | { readonly kind: 'synced'; readonly view: ViewId; readonly position: Position; readonly bytes: number }
  /** Tells the other members of a group. It may get lost. */
  | { readonly kind: 'notice'; readonly notice: Notice }
  /** Bytes for another member, outside all orders. They are dropped while its link is full. */
  | { readonly kind: 'out-of-band'; readonly to: NodeId; readonly view: ViewId; readonly payload: Uint8Array }
  /** The joiner's actor has taken in a chunk of the state. */
  | { readonly kind: 'state-taken'; readonly token: TransferToken; readonly isRestored?: boolean };

/** What happens to a node. */
export type NodeEvent =
  | (InGroup & { readonly group: string })
  | { readonly kind: 'datagram'; readonly bytes: Uint8Array; readonly from: string }
  | { readonly kind: 'stream'; readonly bytes: Uint8Array; readonly from: string }
  /**
   * The stream to this address broke. What was written and not yet acknowledged by the peer's core may be lost.
   * `wasUp`: there was a connection, so the peer may have crashed; otherwise no connection could be opened.
   */
  | { readonly kind: 'stream-down'; readonly to: string; readonly wasUp?: boolean }
  /** A part of a packet has arrived from this address. */
  | { readonly kind: 'arriving'; readonly from: string }
  /** The system of this machine refuses datagrams for their size. */
  | { readonly kind: 'datagram-too-large' }
  /** The answer to a probe. */
  | { readonly kind: 'probed'; readonly to: string; readonly found: Found }
  /**
   * The answer to a `look`. `somebody`: a process on this machine has the domain open and has not read what was sent
   * before. `silence`: the system cannot tell. `reading`: these silent nodes have read all.
   */
  | { readonly kind: 'looked'; readonly found: Found; readonly reading?: readonly NodeId[] }
  /**
   * Time has passed. `behind`: packets that came during a stall may still be queued, so the node suspects nobody for
   * silence. It does the rest as usual.
   */
  | { readonly kind: 'tick'; readonly behind?: boolean }
  /** Bytes for the program that runs another node of the domain. */
  | { readonly kind: 'remote'; readonly to: NodeId; readonly payload: Uint8Array }
  /** The same, outside all orders. The host sees to it that the link has room. */
  | { readonly kind: 'unordered'; readonly to: NodeId; readonly payload: Uint8Array }
  /**
   * The node has a folder, and has taken over these votes of dead incarnations. `others` are the votes of living
   * processes in the same directory. The first such event comes before all others, and none comes once the node is in
   * its domain.
   */
  | {
      readonly kind: 'inherited';
      readonly taken: readonly Uint8Array[];
      readonly others: readonly Uint8Array[];
      readonly isDamaged: boolean;
    }
  /** A member of this node has applied a message that must not be lost. */
  | { readonly kind: 'written' }
  /** The transport has channels: see `links/channels.ts`. */
  | { readonly kind: 'has-channels' }
  /** The wall clock was set. `wall` is what it shows when the core's time is zero. */
  | { readonly kind: 'clock'; readonly wall: WallTime }
  /** The operating system says that this node's process is dead, in answer to `confirm` or unasked. */
  | { readonly kind: 'death'; readonly who: NodeId }
  /** The answer to a `post`. `fault` says why the letterbox does not have the bytes. */
  | { readonly kind: 'posted'; readonly to: NodeId; readonly serial: number; readonly fault?: string }
  /** Another node has left these bytes in this node's letterbox, perhaps for an earlier incarnation. */
  | { readonly kind: 'letter'; readonly bytes: Uint8Array }
  /**
   * An operator says that the nodes with these names go on without the others. They must be exactly the nodes that can
   * be heard.
   */
  | { readonly kind: 'force'; readonly nodes: readonly string[] }
  | { readonly kind: 'leave-domain' };

/** What the host has to do, in order. */
export type Effect =
  /** Put these votes on disk before anything else, or stop. It is the first effect of its batch. */
  | { readonly kind: 'votes'; readonly bytes: Uint8Array }
  | { readonly kind: 'multicast'; readonly bytes: Uint8Array }
  /** Send a datagram to the subscribers of a channel. Only after the event `has-channels`, like `subscribe`. */
  | { readonly kind: 'publish'; readonly channel: number; readonly bytes: Uint8Array }
  /** Subscribe to these channels, and to no other. */
  | { readonly kind: 'subscribe'; readonly channels: readonly number[] }
  /** Show this node's inspector what the node sends to audiences. Send nothing. */
  | { readonly kind: 'tapped'; readonly bytes: Uint8Array }
  | { readonly kind: 'unicast'; readonly to: string; readonly bytes: Uint8Array }
  | { readonly kind: 'stream'; readonly to: string; readonly bytes: Uint8Array }
  /** The control plane's questions. The events `probed`, `looked`, `death` and `posted` answer them. */
  | Extract<ControlOutput, { kind: 'probe' | 'look' | 'confirm' | 'post' }>
  /** Its other outputs that the core passes on. */
  | Extract<ControlOutput, { kind: 'tether' | 'log' | 'joined' | 'left' | 'restart' }>
  | Extract<ControlOutput, { kind: 'refused' | 'group-refused' | 'force-refused' }>
  | { readonly kind: 'deliver'; readonly group: string; readonly items: readonly GroupItem[] }
  | { readonly kind: 'trace'; readonly record: TraceRecord }
  /** One reply to a request of this node. */
  | { readonly kind: 'answer'; readonly number: number; readonly from: NodeId; readonly payload: Uint8Array }
  /** The outcome of a request of this node; exactly one for each. `maybeDone`: the request may have taken effect. */
  | {
      readonly kind: 'answered';
      readonly number: number;
      readonly outcome: 'ok' | 'timeout' | 'refused' | 'failed';
      readonly got: readonly NodeId[];
      readonly missing: readonly Missing[];
      readonly maybeDone: boolean;
      readonly why: string;
    }
  /** Bytes from the program that runs another node of the domain. */
  | { readonly kind: 'remote'; readonly from: NodeId; readonly payload: Uint8Array }
  /** A message of an operator to this node, or of another node to an operator within this one. */
  | { readonly kind: 'admin-rpc'; readonly source: Incarnation; readonly from: string; readonly adminRpc: AdminRpc }
  /** The domain's new configuration. */
  | { readonly kind: 'domain'; readonly config: Config }
  /** A `force` has ended the wait of durable groups. */
  | { readonly kind: 'forced' };
