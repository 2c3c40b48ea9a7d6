/**
 * Everything a node holds of one group, as plain data. The functions that work on it are in `group/`.
 *
 * What belongs to one installed view is in {@link ViewState} and is dropped with that view: after an install nothing of
 * the old view is ever needed again.
 */
import type { CausalPast } from '../links/p2p-queues.js';
import type { GroupItem, TransferToken, ViewInfo, ServedRequests, GroupStatus } from '../events.js';
import type {
  ConfigNumber,
  GroupId,
  MessageNumber,
  Millis,
  NodeId,
  Position,
  Rank,
  Seqno,
  ViewId,
  WallTime,
} from '../ids.js';
import type { GroupMember, GroupSettings, LeaveCause } from '../membership/configuration.js';
import { Queue } from '../queue.js';
import { type Digest, createDigest } from '../wire/digest.js';
import type { RankCount } from '../multicasts/record.js';
import { Backlog } from '../multicasts/backlog.js';
import type { LinkMessage } from '../links/messages.js';
import type { InstallRecord, FlushReport } from '../wire/flush-messages.js';
import type { QueuedMulticast } from '../multicasts/queued.js';
import { Stability } from '../multicasts/stability.js';
import { Stream } from '../multicasts/stream.js';
import type { AgreedView } from './view.js';
import { Durability } from './durability.js';
import { isDurable } from '../membership/group-modes.js';
import { ackVectorsToAllFactor, repeatDelay } from '../limits.js';
import { zeros } from '../lists.js';
import type { Arena } from '../multicasts/arena.js';

/**
 * The send window: how many bytes this node has in flight and may have, over all its groups. Each frame counts the
 * kernel's overhead as well.
 */
export class SendWindow {
  /** Bytes of this node's frames that are not known to be stable. */
  unstable = 0;
  /** How far the window has opened since this node began to send. */
  opened = 0;
  /** The limit of `unstable`: the smaller of `opened` and this node's share, but no less than `leastWindow`. */
  limit = 0;
  /** When this node last sent a frame of its own. */
  sentAt: Millis = -Infinity;
  /** When the last frame of each other sender came. */
  readonly heardAt = new Map<NodeId, Millis>();
  /** Groups that have something to send and wait for room in the window. */
  readonly waiting = new Set<Group>();
}

/** The next `count` total multicasts of `rank`, as assigned by record `by` of the sequencer's stream. */
export interface AssignedRun {
  readonly rank: Rank;
  count: number;
  readonly by: Seqno;
}

/**
 * One frame of this member: its last seqno, its last multicast, and what has to be stable before its multicasts count
 * as stable.
 */
export interface Sent {
  readonly seqno: Seqno;
  readonly message: MessageNumber;
  /** The last seqno of each sender that was delivered here when the frame was sent. */
  readonly past: number[];
}

/** A member's state for ack aggregation in a large view: see `group/ack-aggregation.ts`. */
export class AckAggregation {
  /** True if the sequencer has asked for this member's ack vector. */
  isAsked = false;
  /** Answers to the sequencer since the stable watermark last rose. */
  answers = 0;
  /** How many more ack vectors go to all, because the sequencer seemed to get none; and how many the next time. */
  ackVectorsToAll = 0;
  nextAckVectorsToAll = ackVectorsToAllFactor;
  /** True if no stable watermark has come since this member last reminded the sequencer. */
  hasReminded = false;
  /** The time of the first reminder since something became stable. */
  remindedFrom: Millis = 0;
  /** By sender: a member that held the last watermark down. Empty before the first, and after a reminder to all. */
  readonly slowest: Rank[] = [];
}

/** The sequencer's state for ack aggregation: the stable watermark that it multicasts, and when the next is due. */
export class StableWatermark {
  isAsked = false;
  /** True if a higher stable watermark must not wait until `quietUntil`. */
  isUrgent = false;
  quietUntil: Millis = -Infinity;
  dueAt: Millis = Infinity;

  constructor(
    /** What it has last called stable, by sender. */
    readonly sent: number[],
  ) {}
}

/** The data plane of one installed view. */
export class ViewState {
  /** True until the view has traffic. Till then it shares its streams and ack vectors: see `group/view-state.ts`. */
  readonly isQuiet: boolean = false;
  readonly size: number;
  /** The rank of the member that assigns the total order. */
  readonly sequencer: Rank;
  readonly streams: readonly Stream[];
  readonly stability: Stability;
  /** Seqno of the last causal or total multicast delivered, by sender. */
  readonly delivered: number[];
  /** Seqno of the last causal or total multicast that this member has sent. */
  lastOrdered: Seqno = 0;
  /** What `delivered` held when this member last told the others on what its multicasts depend. */
  readonly dependenciesSent: number[];
  /** Dependencies read from a stream and not yet attached to a multicast, by sender. */
  readonly dependenciesRead: (readonly RankCount[] | null)[];
  /** Total multicasts that have their place in the order and are not delivered yet. */
  readonly runs = new Queue<AssignedRun>();
  /**
   * How far this member's barrier is. A member that has sent one sends nothing after it in this view, and asks for the
   * view's end.
   */
  barrier: 'none' | 'sent' | 'asked' = 'none';
  /** This member's wall clock as it last told the others in this view. */
  timeSent: WallTime = 0;
  /** At the sequencer: multicasts that it has received and not yet put into the order. */
  unassigned: { rank: Rank; count: number }[] = [];
  /** Number of causal multicasts that wait for delivery. At zero, `delivery.ts` does not look for any. */
  causalPending = 0;
  readonly sent = new Queue<Sent>();
  /** The latest `past` in `sent`. Frames share it for as long as nothing is delivered. */
  past: number[];
  /** This member's ack vector, as it last told all others. */
  readonly ackVectorSent: number[];
  /** The rank at which the next frame goes on with the ack vector, if that is too long for one frame. */
  ackVectorFrom: Rank = 0;
  /** Bytes received from each sender since this member last sent its ack vector. */
  readonly bytesSinceAckVector: number[];
  /** The window that each sender says that it has; 0 if it has not said. */
  readonly windows: number[];
  /** When records of other members last came, since when this member owes an acknowledgement, and when that is due. */
  receivedAt: Millis = -Infinity;
  owesSince: Millis = Infinity;
  ackAt: Millis = Infinity;
  ackNow = false;
  /** The latest time for the next acknowledgement to all, and the one member that has to get it at once. */
  ackBy: Millis = Infinity;
  owedTo: Rank | null = null;
  /** Not 0 for each member whose last frame continued a chain: see `group/urgency.ts`. */
  readonly chained: number[];
  /** When this member last delivered a uniform multicast of its own. */
  ownDeliveredAt: Millis = -Infinity;
  /** True if it has sent no stable watermark since then. */
  owesWatermark = false;
  /** The end of the pause after this member's last ack vector: see `group/load-backoff.ts`. */
  nextAckVectorAt: Millis = -Infinity;
  /** True if this member's disk has come further since its last frame or ack vector. */
  owesSynced = false;
  /**
   * Another member has asked for this member's ack vector. Earlier ack vectors may be lost, so this member sends all
   * entries again.
   */
  ackVectorAsked = false;
  /** At the other members of a large view, from their first acknowledgement on. */
  aggregation: AckAggregation | null = null;
  /** At the sequencer, once a member has sent its ack vector here alone. */
  watermark: StableWatermark | null = null;
  /** Members that multicasts may not reach: this member sends them its ack vector by the other routes as well. */
  readonly askedInVain = new Set<Rank>();
  /** 1 for each member whose actor is behind. While there is one, nobody sends. */
  readonly paused: number[];
  /** True if this member last told the others that its own actor is behind. */
  pausedSent = false;
  /** When this member reminds all others of what is unstable, if nothing moves until then. */
  repeatAt: Millis = Infinity;
  repeatDelay: Millis = repeatDelay;
  /**
   * Recent retransmissions: since when they are noted, who got each chunk, and how many bytes each member got. See
   * `resendWindow`.
   */
  resentAt: Millis = 0;
  readonly resent = new Map<string, NodeId | 'all'>();
  readonly answered = new Map<NodeId, number>();

  constructor(
    readonly view: AgreedView,
    readonly info: ViewInfo,
    /** This member's rank. */
    readonly rank: Rank,
    arena: Arena,
  ) {
    const size = view.members.length;
    this.size = size;
    this.sequencer = view.sequencer;
    this.streams = view.members.map(() => new Stream(arena));
    this.stability = new Stability(size);
    this.delivered = zeros(size);
    this.dependenciesSent = zeros(size);
    this.dependenciesRead = new Array<null>(size).fill(null);
    this.past = zeros(size);
    this.ackVectorSent = zeros(size);
    this.bytesSinceAckVector = zeros(size);
    this.windows = zeros(size);
    this.chained = zeros(size);
    this.paused = zeros(size);
  }
}

/** What the coordinator of a target has heard from the members. */
export interface Coordination {
  readonly reports: Map<NodeId, FlushReport>;
  /** The cut that the coordinator has sent, and the view that the cut ends (`base`). */
  cut: { readonly base: ViewId; readonly cut: readonly Seqno[] } | null;
  /** The members that hold the whole cut. */
  readonly haveAll: Set<NodeId>;
}

/** A view change under way, at one member. */
export interface Flush {
  /** The latest target. A member that reports for it promises to ignore cuts and installs of earlier targets. */
  readonly target: AgreedView;
  /** The cut of this target, once known. */
  cut: { readonly base: ViewId; readonly cut: readonly Seqno[]; readonly holders: readonly Rank[] } | null;
  repeatAt: Millis;
  repeatDelay: Millis;
  /** Only at rank 0 of the target. */
  readonly coordination: Coordination | null;
}

/**
 * What a joiner holds back until it has the state: items for its actor and, where a view begins, the nodes of the
 * view's configuration. At that point the joiner forgets the requests of all other nodes.
 */
export type HeldItem = GroupItem | { readonly kind: 'nodes'; readonly nodes: ReadonlySet<NodeId> };

/** Where this member's replica stands. */
export type ReplicaState =
  /** It has the group's state, or the group has none. */
  | { readonly kind: 'present' }
  /** The member has installed no view yet. */
  | { readonly kind: 'absent' }
  /** The donor sends the state as of the token's view. What was delivered since then waits in `held`. */
  | {
      readonly kind: 'transferring';
      readonly token: TransferToken;
      readonly held: HeldItem[];
      readonly digest: Digest;
      heldBytes: number;
      /** Chunks that this member's actor has taken in, and how many of them the donor has been told of. */
      taken: number;
      told: number;
    };

/** A state transfer from this member to a joiner. This member's actor makes the chunks, and the link carries them. */
export class DonorTransfer {
  /** True while the actor waits to be asked for the next chunk. */
  waiting = false;
  /** Chunks that this member has sent, and chunks that the joiner's actor has taken in. */
  sent = 0;
  taken = 0;
  /** True once the actor has made the last chunk. The transfer ends when the joiner has that chunk. */
  complete = false;
  /** The members that have left at the state's view. The joiner has not seen the view before. */
  left: ViewInfo['left'] = [];
  /** Digest of all chunks, for the trace. */
  readonly digest: Digest = createDigest();

  constructor(
    readonly token: TransferToken,
    /** The requests whose effects the state contains. */
    readonly served: readonly ServedRequests[],
  ) {}
}

/** One call of `flush` that has not ended. */
export interface UserFlush {
  readonly token: number;
  /** The last multicast that the user had handed over when it called `flush`. */
  readonly message: MessageNumber;
  /**
   * The view at that time, and what this member had received of each sender. Once a later view is installed, all
   * members have that, by virtual synchrony.
   */
  readonly view: ViewId;
  readonly ackVector: readonly Seqno[];
  /** In a durable group: the position that has to be on all disks, once the member has delivered `message`. */
  position?: Position;
}

/** What a member remembers of one client's requests. */
export interface Served {
  /** The client waits for no request below this number any more. */
  lowest: number;
  /** The requests below this number count as served. */
  floor: number;
  /** By number from `floor` on: this member's reply. `open`: its actor may yet reply. `unknown`: it won't. Null: not served. */
  readonly replies: Queue<Uint8Array | 'open' | 'unknown' | null>;
}

/** A frame for a view that is not installed yet. */
export interface FutureFrame {
  readonly view: ViewId;
  readonly source: NodeId;
  readonly body: Uint8Array;
}

/** One group, at a node that is a member or wants to be one. */
export class Group {
  /** 0 until a configuration change lets this node in. */
  id: GroupId = 0;
  /** The configuration change that let this node in. Node and change together identify the member. */
  joined: ConfigNumber = 0;
  /** Views that configuration changes have made and that this member has not installed, oldest first. */
  targets: AgreedView[] = [];
  current: ViewState | null = null;
  /** The install record of the current view. It is kept until the next install, in case no other member has it. */
  lastInstall: InstallRecord | null = null;
  flush: Flush | null = null;
  /** Why members have left since the current view began. */
  departed: { readonly member: GroupMember; readonly cause: LeaveCause }[] = [];
  position: Position = 0;
  /** The agreed time at `position`: the latest clock of a sender among the ordered multicasts up to there. */
  time: WallTime = 0;
  /** When this member saw the group reach `time`; null until it has delivered or resumed a position. */
  timeAt: Millis | null = null;
  /** What this member adds to its wall clock, since the group's time is ahead of it: see `group/clock.ts`. */
  clockOffset = 0;
  /** True if the clock offset comes from this node's clock or disk, and not from the multicasts of others. */
  isOffsetOwn = false;
  /** False if the group would rather begin anew than wait for a node that is cut off with its state (H1). */
  waitsForHolders = true;
  /** True for a shard of keyed actors. Point-to-point messages name only its view, and only to its members (L7). */
  isShard = false;
  /** The past of the point-to-point messages that have not waited for this member (L6). Its node passes that on. */
  skipped: CausalPast | null = null;
  /** The latest time of a multicast that was delivered without a position, and when it was reached. */
  unorderedTime: WallTime = 0;
  unorderedAt: Millis = 0;
  replica: ReplicaState = { kind: 'absent' };
  /** Null unless the group is durable. */
  readonly durability: Durability | null;
  /** Transfers of state from this member, by joiner. */
  readonly giving = new Map<NodeId, DonorTransfer>();
  /** The transfers whose last chunk is sent, and whose joiners have yet to say that they could restore it (T8). */
  restoring: TransferToken[] = [];
  /**
   * What this member remembers of requests from outside the group, by client, and the bytes of the replies that it
   * keeps with them.
   */
  readonly served = new Map<NodeId, Served>();
  repliesBytes = 0;
  /** Flushes of the user that have not ended. */
  settling: UserFlush[] = [];
  readonly queue = new Queue<QueuedMulticast>();
  /** The last multicast that this member has sent. */
  acceptedMessage: MessageNumber;
  /** This member's last multicast that is causal or total. */
  lastOrdered: MessageNumber;
  stableMessage: MessageNumber;
  /** Number of this member's multicasts that it has sent and not yet delivered to its own actor. */
  undelivered = 0;
  /** `acceptedMessage` and `stableMessage` as the actor was last told. */
  toldAccepted: MessageNumber;
  toldStable: MessageNumber;
  readonly backlog = new Backlog();
  /**
   * How far this member is with leaving. `aborting`: it has no actor any more that could give its state. `asked`: the
   * configuration change is under way.
   */
  leaving: 'no' | 'draining' | 'aborting' | 'asked' | 'aborted' = 'no';
  /** True while it leaves only because others have the state (rule Z3). */
  isTentative = false;
  /** True once the actor has been told that the membership is over. The actor gets nothing after that. */
  ended = false;
  /** True during a view change: the member sends nothing new. */
  wedged = true;
  future: FutureFrame[] = [];
  futureBytes = 0;
  /** Pieces of state that came before this member has installed the view that explains them. */
  early: {
    readonly from: NodeId;
    readonly message: LinkMessage & { kind: 'state' | 'served' };
    readonly payload: Uint8Array;
  }[] = [];
  earlyBytes = 0;
  /** The configuration from which this member last split off, or 0. Transfers up to it have lost their links (X3). */
  splitOffAt = 0;
  /** Items that the actor gets at the end of the batch of steps. */
  items: GroupItem[] = [];
  status: GroupStatus | null = null;
  why = '';

  /** `lastMessage` continues the numbers of an earlier membership. */
  constructor(
    readonly name: string,
    readonly settings: GroupSettings,
    /** The last multicast that the user has handed over. */
    public lastMessage: MessageNumber,
  ) {
    this.durability = isDurable(settings) ? new Durability(lastMessage) : null;
    this.acceptedMessage = lastMessage;
    this.lastOrdered = lastMessage;
    this.stableMessage = lastMessage;
    this.toldAccepted = lastMessage;
    this.toldStable = lastMessage;
  }
}

/** The number of multicasts that wait to be sent. */
export function queueLengthOf({ queue, lastMessage }: Group): number {
  return queue.first ? lastMessage - queue.first.message + 1 : 0;
}

/** This node as a member of the group. */
export function selfIn(self: NodeId, group: Group): GroupMember {
  return { node: self, joined: group.joined };
}

/** Notes that one member waits for this member's ack vector. If two do, it goes to all. */
export function oweTo(state: ViewState, waiter: Rank): void {
  if ((state.owedTo ?? waiter) === waiter) state.owedTo = waiter;
  else state.ackNow = true;
}
