/**
 * What one node holds, in one incarnation: the control plane's state, its groups, and what is to be sent.
 *
 * Almost all of `lib` works in one style. State is plain data. A function takes the state that it works on, reads what
 * it needs, and changes it. It calls the functions of the layers below its own layer. If a layer above has something to
 * do, the function appends that as a value to a list: the control plane to `outputs`, a group to the `items` for its
 * actor, and every layer to `effects`. One place carries out each list, in order. So a copy of the data is a copy of
 * the node.
 *
 * A few functions do come in from outside. The options bring `authorize` and `challenge`. `keying/` calls a
 * `Cipher`, since the host brings the cryptography. `inspection/overhear.ts` answers its caller by a callback.
 */
import type { Effect, RequestId } from '../events.js';
import { type Arena, createArena } from '../multicasts/arena.js';
import { type Group, SendWindow } from './group.js';
import type { ConfigNumber, GroupId, Incarnation, Millis, NodeId, WallTime } from '../ids.js';
import { Distances } from '../links/distances.js';
import type { CausalPast } from '../links/p2p-queues.js';
import type { Link } from '../links/link.js';
import { type Control, createMembership } from '../membership/membership.js';
import type { Config } from '../membership/configuration.js';
import type { LogFields, LogLevel } from '../membership/outputs.js';
import type { KeptCopy, NodeOptions } from './options.js';
import { PacketOutbox } from '../links/outbox.js';
import { Routing } from '../links/routing.js';
import { OpenRequests } from './asks.js';
import type { TraceRecord } from '../trace/format.js';
import { Pieces } from '../wire/pieces.js';
import { PartitionState } from './partition.js';
import { Queue } from '../queue.js';
import { tagOf } from '../wire/packet.js';

/** A node. Only the core may use its fields. */
export class Node {
  /** The wall clock when `now` is zero. */
  wall: WallTime;
  readonly membership: Control;
  /** True if the nodes that can be heard are a quorum. Without a quorum this node sends nothing new. */
  quorate = true;
  /** True if this core runs a component that is ending. It sends nothing new then, either. */
  isHalted = false;
  readonly partition: PartitionState<Node>;
  /** The configuration as last installed, null before. */
  domain: Config | null = null;
  /** The nodes of the domain, by the incarnation in the packets' headers. */
  sources = new Map<Incarnation, NodeId>();
  readonly addresses = new Map<NodeId, string>();
  readonly groups = new Map<string, Group>();
  readonly groupsById = new Map<number, Group>();
  /** What this node may send before something of its own is stable. */
  readonly window = new SendWindow();
  /** The memory in which this node keeps frames until they are stable. */
  readonly arena: Arena;
  /** Last multicast of the memberships that ended last, by group. For earlier ones, `join-group` has to say `after`. */
  readonly lastMessages = new Map<string, number>();
  /** By group: the latest view whose state came for a member that this node no longer had. */
  readonly lostStates = new Map<string, ConfigNumber>();
  /** The states that this node's actors have kept from earlier incarnations, by group: see group/copies.ts. */
  readonly copies: Map<string, KeptCopy>;
  /** True if the domain that this incarnation joined did not await these copies. Its groups may lack their writes. */
  areCopiesGivenUp = false;
  /** Until when this node sends no multicast after a wedge; null if it holds none back. */
  sendsHeldUntil: Millis | null = null;
  /** When the log last said that a group waits for holders. */
  holdersToldAt: Millis = -Infinity;
  readonly distances: Distances;
  readonly links = new Map<NodeId, Link>();
  /** Links with point-to-point messages that wait. */
  readonly writing = new Set<Link>();
  /** The causal pasts, learned from point-to-point messages, of groups in which this node is no member. */
  readonly pasts = new Map<GroupId, CausalPast>();
  readonly asks = new OpenRequests();
  /** Replies that their clients probably do not need, oldest first (R11). */
  readonly spareReplies = new Queue<{
    readonly at: Millis;
    readonly group: Group;
    readonly request: RequestId;
    readonly payloads: Uint8Array[];
  }>();
  readonly out: PacketOutbox;
  readonly routing = new Routing();
  /** Fragmented sections of which only some pieces have come. */
  readonly pieces = new Pieces();
  /** The observers outside the domain that have asked this node. Insertion order is age. */
  readonly observers = new Map<Incarnation, KnownObserver>();
  /** The last order that an operator has given from outside. */
  order: TakenOrder | null = null;
  /** The groups whose other members may not know yet that this node's last chained frame is stable (S7). */
  readonly chains = new Set<Group>();
  /** Groups with work for the end of the batch of steps, and groups that wait for a time. */
  readonly dirty = new Set<Group>();
  readonly timed = new Set<Group>();
  /** No group of `timed` is due earlier. */
  timedFrom: Millis = Infinity;
  /** Groups whose member here gives its state to a joiner. */
  readonly donors = new Set<Group>();
  /**
   * Groups that had work since the last point-to-point message, and groups whose queues may hold multicasts. Messages
   * look at no others.
   */
  readonly moved = new Set<Group>();
  readonly queueing = new Set<Group>();
  /** What this node waits for, and since when: see inspection/explain.ts. `noted` is by group, then by thing. */
  readonly waits: {
    noted: ReadonlyMap<string, ReadonlyMap<string, Millis>>;
    noteAt: Millis;
    nameAt: Millis;
    turn: number;
  };
  /** Groups that this node is about to leave as their last member, and since when it has waited for successors. */
  readonly handingOff = new Map<Group, Millis>();
  /** Groups that this node is about to leave, and what their clients have to acknowledge first. */
  readonly lastReplies = new Map<Group, LastReplies>();
  leavingDomain: 'no' | 'groups' | 'asked' = 'no';
  effects: Effect[] = [];
  /** Effects that come last in a batch of steps, such as the beginning and the end of an incarnation. */
  lastEffects: Effect[] = [];
  readonly dropped = { malformed: 0, foreign: 0, unknown: 0 };
  /** How often this node has begun to suspect another. */
  suspicions = 0;
  packetsIn = 0;
  packetsOut = 0;
  bytesOut = 0;

  constructor(
    readonly options: NodeOptions,
    readonly self: NodeId,
    /** The time of the current step. */
    public now: Millis,
  ) {
    this.wall = options.wall;
    this.membership = createMembership(options, now);
    this.partition = new PartitionState(options.domain);
    this.arena = createArena(options.slabBytes);
    this.copies = new Map(options.former?.copies);
    this.distances = new Distances(options.farFrom);
    this.out = new PacketOutbox(tagOf(options.domain), options.incarnation, options.datagramBytesMax);
    this.waits = { noted: new Map(), noteAt: now, nameAt: now, turn: 0 };
  }
}

/** The link message up to which each client has to acknowledge, and until when the member waits for that. */
export interface LastReplies {
  readonly until: Millis;
  readonly numbers: readonly { readonly client: NodeId; readonly last: number }[];
}

/** An observer that has polled this node: see inspection/node-reports.ts. */
export interface KnownObserver {
  readonly address: string;
  /** The nonce that the observer has to echo, to prove that it is at its address. */
  readonly number: number;
  /** The node does not answer the observer before this time. */
  answerFrom: Millis;
}

/** An order of an operator that has reached this node: see node/force-orders.ts. */
export interface TakenOrder {
  readonly operator: string;
  /** The time of the situation that the order quotes, and the time at which it came. */
  readonly at: Millis;
  readonly takenAt: Millis;
  /** Why it has failed; empty if it has not. */
  refusal: string;
}

/** Adds a record to the trace, if the options ask for a trace. */
export function trace({ options, effects }: Node, record: TraceRecord): void {
  if (options.trace) effects.push({ kind: 'trace', record });
}

/** Adds a line to the log. */
export function log({ effects }: Node, level: LogLevel, message: string, fields: LogFields): void {
  effects.push({ kind: 'log', level, message, fields });
}

/** The core that runs this node's member of a group: that of its component during a partition, otherwise its own. */
export function coreOf(node: Node, group: string): Node {
  const core = node.partition.component?.core;
  return core?.groups.has(group) ? core : node;
}
