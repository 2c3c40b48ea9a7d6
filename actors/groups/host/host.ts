/**
 * The state of a node, as plain objects. A node is a nact system in a domain. Its host runs the core (`lib/`), which
 * has no I/O, and connects it to the transport, the disk and the actors.
 *
 * Each system has one {@link Host}. The host has one {@link IncarnationState} at a time, and one {@link LocalMember}
 * for each group that it is in.
 */
import type { ReadIndex } from '../../../lib/group/leased-reads.js';
import type { TraceRecord } from '../../../lib/trace/format.js';
import type { Logger as ActorLogger } from 'nact';
import type { BehaviorSubject } from 'rxjs';
import type { Logger } from 'winston';
import type { Delivery, GroupItem, NodeEvent } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import type { Config, GroupSettings, Order } from '../../../lib/membership/configuration.js';
import type { MemberPhase } from '../../../lib/member-phase.js';
import type { Queue } from '../../../lib/queue.js';
import type { Transport } from '../../../transport/transport.js';
import type { Contents } from '../../storage/codec/contents.js';
import type { SnapshotEncoder } from '../../storage/codec/snapshot.js';
import type { RefCodec } from '../../storage/codec/wire-format.js';
import type { FileLock } from '../../storage/disk/file-system.js';
import { type Deferred, unwatched } from '../queues/deferred.js';
import { Mailbox, type Undelivered } from '../queues/mailbox.js';
import type { Outbox } from '../queues/receipts.js';
import type { Tablets } from '../../storage/store/tablets/tablets.js';
import type { Earlier, ReplicatedProps } from '../types/props.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import type { Behavior, Versioning } from './replica/behavior.js';
import type { Gate } from './replica/effect-state.js';
import type { FailedMessages, SystemState } from './replica/system-state.js';
import type { HeldKeys } from './options/keys.js';
import type { IncarnationState } from './incarnation/incarnation-state.js';
import type { LimitedLog } from './logging/log-limit.js';
import type { Replica } from './replica/replica.js';
import type { NactActor, NactParent, NactRef, NactSystem } from './nact/nact-internals.js';
import { GroupStream } from './replica/observables.js';
import type { ResolvedOptions } from './options/options.js';
import type { Letterbox } from './runtime/letterbox.js';
import type { RunLoop } from './runtime/run-loop.js';
import type { Runtime, Timer } from './runtime/runtime.js';
import type { ShardLane, ShardRoute } from './shard-route.js';
import type { Ticker } from './runtime/ticker.js';
import type { Role } from './role.js';
import type { CheckpointPauses } from './wal/checkpoint-pauses.js';
import type { Disk } from './wal/write-ahead-log.js';
import type { Merging } from './replica/merging.js';
import type { ShardedStatus } from './sharded-status.js';
import type { Deletions } from './deletions.js';
import type { LayerExchange } from './layer-exchange.js';
import type { SendHolds } from './send-holds.js';

/** A `query` to an actor of another node that waits for its answer. */
export interface RemoteQuery {
  readonly node: NodeId;
  /** The path of the actor, for error messages. */
  readonly target: string;
  readonly reject: (error: Error) => void;
}

/** Observes the traffic of a node without changing it: see inspector/. */
export interface Watcher {
  /** True while it reads packets. The node then asks the others for those of all groups. */
  isListening(): boolean;
  /** Called with each datagram of groups, sent or received. The watcher must not keep or change its bytes. */
  packet(bytes: Uint8Array): void;
  /** Called with the items that a member's actor is about to get. */
  items(group: string, items: readonly GroupItem[]): void;
  /** Called with the records of the trace that tell what becomes of a component's state. */
  readonly merging: (record: TraceRecord) => void;
}

/** Tells the trace and the inspector what becomes of a component's state. */
export function recordMerging({ incarnation, watcher }: Host, record: TraceRecord): void {
  incarnation.trace?.record(record);
  watcher?.merging(record);
}

/** Counts and times messages for metrics: see telemetry/. */
export interface Meter {
  /** Called with the items that a member's actor is about to get. */
  items(member: LocalMember, items: readonly GroupItem[]): void;
  /** Called when a member has handed the multicast with this number to the core. */
  sent(member: LocalMember, message: number): void;
}

/** The trace span of a message that a node sends to a group. */
export interface SendSpan {
  /** The trace's context, which travels with the message, so that its deliveries belong to the same trace: see codec/trace-context.ts. */
  readonly context: Uint8Array;
  /** Notes the id under which the message was sent. */
  sent(id: string): void;
  /** Ends the span, with an `error` if the message was not sent or had no success. */
  end(error?: unknown): void;
}

/** The span of a layer's call, or of its run. */
type CallSpan = Omit<SendSpan, 'sent'> & { within<T>(run: () => T): T };

/** Creates trace spans: see telemetry/. */
export interface Tracing {
  /** Begins the span of a message to a group. Returns undefined if the caller is not in a span that is recorded. */
  begin(group: string, operation: 'send' | 'ask'): SendSpan | undefined;
  /** Runs a member's function on a message, in a span that follows from the sender's span. */
  process(member: LocalMember, item: Delivery, context: Uint8Array, run: () => unknown): unknown;
  /** See `LayerPort.span`. */
  call(name: string, method: string, context?: Uint8Array): CallSpan | undefined;
  /** Runs the protocol outside of all spans. Otherwise its work would count for whichever caller happened to wake it. */
  apart(run: () => void): void;
}

/** A nact system in a domain. */
export interface Host {
  readonly system: NactSystem;
  readonly options: ResolvedOptions;
  readonly runtime: Runtime;
  readonly log: Logger;
  /** The rate-limited log, for events that other nodes can cause in any number. */
  readonly notes: LimitedLog;
  /** The nact actor that runs the core. */
  actor: NactActor | undefined;
  incarnation: IncarnationState;
  /** The keys of the domain, read when the transport opens; undefined before, or if there are none. */
  keys: HeldKeys | undefined;
  /** Set once the node has opened its folder, if it has a directory. */
  disk: Disk | undefined;
  /** The directory's lock, while the node bootstraps a domain and has not written that yet. */
  directoryClaim?: FileLock | undefined;
  readonly role: Role;
  /** Set if the node stops because its disk has failed. All its members end with this error. */
  diskFailure?: Error;
  /** Why the node stops, unless its program has asked for that: see {@link noteFailure}. */
  failure?: Error;
  /** Where others leave a notice before they exclude this node. Only with verified deaths. */
  letterbox?: Letterbox;
  transport: Transport | undefined;
  /**
   * The transport at a new address of this node. Set after the old address has gone, until the node knows that the others go on without its
   * present incarnation.
   */
  next: Transport | undefined;
  /** True while the node moves to a new address. */
  isMoving: boolean;
  phase: 'opening' | 'running' | 'leaving' | 'left' | 'refused';
  /** Events for the core that it has not seen yet. */
  inbox: NodeEvent[];
  readonly loop: RunLoop<LocalMember>;
  /** When the last stall of this process was noticed, by the monotonic clock and by the wall clock: see clock.ts. */
  stall: { readonly at: number; readonly wall: number };
  /** The buffers of packets to all nodes that the transport has taken but not sent at once. It may still read them. */
  readonly beingSent: WeakSet<ArrayBufferLike>;
  readonly ticker: Ticker;
  /** The time of the wall clock when the monotonic clock was zero, as the core last heard it. */
  wall: number;
  /** What `runtime.slept` gave then. */
  slept: number;
  /** Set once a graceful leave has begun. */
  isFinishing?: true;
  /** From then on: the latest member of each group, also if it has ended. */
  lastMembers?: Map<string, LocalMember>;
  /** The time when the node stops waiting for a graceful leave. */
  leaveBy: number;
  /** Rises whenever this node encodes, sends or restores a part of a state. */
  transferSteps: number;
  /** The time when the trace last recorded the sizes of the buffers. */
  gaugedAt: number;
  /** The times when a bug ended an incarnation of this node. The node gives up if there are too many. */
  bugs: number[];
  readonly ready: Deferred;
  /** Set once the program has called `ready`. */
  isReadyAwaited?: true;
  /** Set while an operator forces the domain on. Settled when that has succeeded or failed. */
  forcing: (Deferred & { readonly timer: Timer }) | undefined;
  readonly left: Deferred;
  readonly domain: BehaviorSubject<Config | undefined>;
  /** Members by group. */
  readonly members: Map<string, LocalMember>;
  /** The shards of all sharded actors that this node has spawned, by group. */
  readonly routes: Map<string, ShardRoute>;
  /** By the address of the shard. */
  readonly lanes: Map<string, ShardLane>;
  /** The rows of its stored shards, and their cache. */
  readonly tablets: Tablets;
  readonly checkpointPauses: CheckpointPauses;
  readonly layers: LayerExchange;
  readonly sendHolds: SendHolds;
  readonly deletions: Deletions;
  /** The reasons why members of this node have stopped by themselves, by group. A new member of the group removes the entry. */
  readonly faults: Map<string, string>;
  /** The same for spawns that were refused. */
  readonly refusals: Map<string, string>;
  /**
   * The last error of each member that has left out a message because its function threw, by group. Only members without an `onCrash` do
   * that.
   */
  readonly skipped: Map<string, string>;
  /** New members that wait until an earlier member of the same group has gone, by group. */
  readonly successors: Map<string, LocalMember>;
  /** The states that have lost against another history, by group: see `Domain.setAside`. */
  readonly setAside: Map<string, unknown>;
  readonly refs: RefCodec;
  /** For `readiness`: what tools have added with `Environment.onReadiness`, and whether it has found the node ready. */
  readonly readiness: { readonly probes: Set<() => string | undefined>; wasReady: boolean };
  /** Set while an inspector watches this node. */
  watcher: Watcher | undefined;
  /** Set if the user has asked for metrics. */
  meter: Meter | undefined;
  /** Set if the user has asked for trace spans. */
  tracing: Tracing | undefined;
  /** Queries to actors of other nodes, by the number of the temporary ref that waits for the answer. */
  readonly queries: Map<number, RemoteQuery>;
  /** The number of messages that did not reach an actor of another node, or that came for an actor that does not exist here. */
  deadLetters: number;
  /** The number of dead letters by target. Cleared when there are too many targets. */
  readonly deadLettersTo: Map<string, number>;
}

/** The state of a member before its node began a new incarnation. */
export interface FormerState extends Earlier<unknown, unknown>, Undelivered {
  readonly hadState: boolean;
  readonly version: number;
  readonly systemState: SystemState | undefined;
  readonly failed: FailedMessages | undefined;
  /** The membership in which the member had the state, if it left multicasts undelivered. */
  readonly replica: Replica | undefined;
  /** True if the member was alone in its group, so that nobody else can have changed the state since. */
  readonly wasAlone: boolean;
}

/** A read that waits until this member has applied its own earlier multicasts, and all earlier deliveries. */
export interface Waiter {
  /**
   * The own multicasts that must be delivered first, as numbers of `outbox`. Both change if the node begins a new incarnation and
   * sends these multicasts again.
   */
  mark: readonly number[];
  /** True while earlier calls wait for a slow target, and so have no numbers. */
  isHeld: boolean;
  outbox: Outbox;
  /** The number of the multicast that marks the place of the read in the order; 0 if the read needs none, or it has arrived. */
  marker: number;
  /** The number of mailbox entries that the actor must have handled first. */
  enqueued: number;
  /** Set for a read under a lease: the place that the replica must have reached. */
  index: ReadIndex | null;
  /** True if the read need not see what other members have completed. */
  readonly isLocal: boolean;
  readonly run: () => void;
  readonly reject: (error: Error) => void;
}

/** A recorded copy of a state that `read` has shown to users, who must not change it: see member/repairing/mutation-guard.ts. */
export interface MutationGuard {
  /**
   * The contents of the state when they were last recorded. `isWhole` is false if the state was too large to record all of it. In that case
   * `lent` holds the contents of the objects that reads have returned, which need not be part of the state.
   */
  kept?:
    | {
        readonly state: unknown;
        readonly contents: Map<object, Contents>;
        readonly lent: Map<object, Contents>;
        readonly isWhole: boolean;
        entries: number;
      }
    | undefined;
  /** The objects that reads have returned and that somebody still holds. */
  lent: WeakRef<object>[];
  /** The timer that renews a record for which the credit was short. */
  renewal?: object | undefined;
  /** The number of entries that may be recorded or compared now. It is a token bucket, which limits the work. */
  credit: number;
  /** The time when `credit` was last updated. */
  at: number;
}

/** The settings for comparing digests of the replicas' states: see member/repairing/digests.ts. */
export interface Digests {
  /** The number of positions between two comparisons. */
  readonly every: number;
  /** True if the log already says that the state is too large. */
  warned: boolean;
}

/** A transfer of the state from this member to a new one. */
interface OutgoingTransfer {
  readonly encoder: SnapshotEncoder;
  /** The number of bytes sent so far. */
  bytes: number;
}

/** A request that another node has sent to this member. */
export interface RequestItem extends Extract<GroupItem, { kind: 'request' }> {
  /** The incarnation of this node in which the request arrived. */
  readonly incarnation: IncarnationState;
}

/** The requests from other nodes to this member. It lets them in or refuses them one at a time: see messages/admission.ts. */
export interface RequestAdmission {
  /** True once the member passes on its last sends. It then takes only the requests of its own node. */
  isClosed?: true;
  /** By client: how often it has asked in vain whether this member stays. */
  askedToStay?: Map<string, number>;
  readonly waiting: Queue<RequestItem>;
  /** The bytes of the waiting requests. */
  waitingBytes: number;
  /** True while `accept` decides about a request. */
  busy: boolean;
  /** By client, the last request that was let in or refused for good. */
  readonly handled: Map<NodeId, number>;
}

/** This node's member of a group. Its {@link Replica} lasts from a join until it is out of the group; the rest lasts longer. */
export class LocalMember {
  readonly order: Order;
  /** Undefined without the prop `digests`. */
  readonly digests: Digests | undefined;
  /** True if the member looks for differences from other replicas and from its log: the prop `compare`. */
  readonly isCompared: boolean;
  /** True if the member keeps the state on disk: see member/durable/. */
  readonly isDurable: boolean;
  readonly snapshotEvery: number | undefined;
  /** The member's state before the node's present incarnation. Set until the member has a state again. */
  former: FormerState | undefined;
  /** Whether to refuse or queue multicasts while the member is cut off from most of its domain; undefined if the user has not chosen. */
  readonly whileWedged: 'refuse' | 'queue' | undefined;
  waitsForHolders: boolean;
  /** Set if the member has work to do before it leaves at its user's wish. Resolves when that is done. */
  handOver: (() => Promise<void>) | undefined;
  /** Set if the group is the placement of sharded actors. */
  sharded: ShardedStatus | undefined;
  /** True once `readiness` has found the node ready with this member, and so with all its copies. */
  wasReady = false;
  readonly ref: NactRef;
  /** All actors above this one in nact's tree when it was spawned. */
  readonly ancestors: readonly NactParent[];
  readonly stream = new GroupStream();
  /** Recent rejoins: their number, the time of the last one, and the timer for the next one. */
  rejoins: { count: number; last: number; timer: Timer | undefined } | undefined;
  /** The error of the member's function. Set while the parent of the actor decides what to do about it. */
  blame: string | undefined;
  readonly left: Deferred = unwatched();
  /** Multicasts that wait until the member has joined the group, or joined it again. */
  held: NodeEvent[] = [];
  readonly mailbox = new Mailbox();
  /** `runnable`: the member waits in the run loop. `running`: it applies a batch, and perhaps awaits its function. */
  batch: 'none' | 'runnable' | 'running' = 'none';
  /** What a running batch waits for. */
  awaited: Promise<void> | undefined;
  /** Set once a read has shown the state to the user. */
  mutationGuard: MutationGuard | undefined;
  /** True if the log already says that copying the state for a transfer took long. */
  copyNoticed = false;
  /** True if one of the member's functions has returned a promise. */
  asynchronous = false;
  /** True for the shards of a layer with a store. Its promises cannot deadlock, so they leave the member trusted. */
  awaitsOnlyRows = false;
  /** The number of calls of the member's functions that have returned without a promise. */
  returned = 0;
  /** The number of messages for which the function returned nothing, although there was a state. */
  returnedNothing = 0;
  /** The number of dropped messages: those that the full queue refused, and those that could not be decoded. */
  dropped = 0;
  waiters: Waiter[] = [];
  /** Set with the first request from outside the group. */
  admission: RequestAdmission | undefined;
  /** Set while calls wait for a slow target. */
  gate: Gate | undefined;
  /** The user's calls of `flush` that have not ended, by token. */
  readonly flushes = new Map<number, Deferred>();
  /** Transfers of the state to new members, by `view/joiner`; undefined for one that ended before it began. */
  readonly outgoing = new Map<string, OutgoingTransfer | undefined>();
  /** Set while `restore` reads an iterable. Resolves when that call has ended, and never rejects. */
  restoring: Promise<void> | undefined;

  constructor(
    readonly host: Host,
    readonly group: string,
    readonly actor: NactActor,
    readonly settings: GroupSettings,
    readonly codec: Codec,
    /** That of the group's version. */
    public behavior: Behavior,
    /** Undefined if the program states no version. */
    public versions: Versioning | undefined,
    /** Set if the group is partitionable (`whenCut: 'both'`): see member/merging/. */
    readonly merging: Merging | undefined,
    readonly queueLengthMax: number,
    public outbox: Outbox,
    readonly log: ActorLogger,
    public replica: Replica,
    /** Only member-phase.ts assigns it. */
    readonly phase: MemberPhase,
    props: Omit<ReplicatedProps<unknown, unknown>, 'onDirect'>,
  ) {
    this.order = settings.order;
    this.digests = props.digests ? { every: props.digests, warned: false } : undefined;
    this.isCompared =
      settings.kind === 'replicated' && settings.order === 'total' && !merging && props.compare !== false;
    this.isDurable = props.durable === true;
    this.snapshotEvery = props.snapshotEvery;
    this.whileWedged = props.whileWedged;
    this.waitsForHolders = props.waitForHolders ?? true;
    this.ref = actor.reference;
    this.ancestors = ancestorsOf(actor);
  }
}

/** The actors above this one, without the system. */
function ancestorsOf({ parent }: NactParent): readonly NactParent[] {
  return parent?.parent ? [parent, ...ancestorsOf(parent)] : [];
}

/** Puts an event into the inbox of the core, which handles it in the run loop's next turn. */
export function tell(host: Host, event: NodeEvent): void {
  host.inbox.push(event);
  host.loop.wake();
}

/** Notes why the node is about to stop. Only the first cause counts, and none once the program has told it to leave. */
export function noteFailure(host: Host, error: Error): void {
  if ((host.phase === 'opening' || host.phase === 'running') && !host.isFinishing) host.failure ??= error;
}

/** Makes the member runnable, if it has items and no batch will take them. */
export function schedule(member: LocalMember): void {
  if (member.batch !== 'none' || member.mailbox.isEmpty) return;
  member.batch = 'runnable';
  if (member.actor.shutdownPeriod !== undefined) member.actor.clearTimeout();
  member.host.loop.enqueue(member);
}
