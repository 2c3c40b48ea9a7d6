/**
 * A member's *replica*: its copy of the group's state, and its place in the group's history, during one membership. A
 * membership begins when the member joins. It ends when the member is out of the group, or when its node begins a new
 * incarnation.
 *
 * Each membership has a new replica (see member/lifecycle/lifecycle.ts), so that nothing of the previous one remains by
 * mistake. `LocalMember` holds what lasts longer: the actor, its settings and what the user has sent.
 */
import type { Hash } from 'node:crypto';
import type { Step } from '../../../../lib/durable/replay.js';
import type { Deliveries, TransferToken, ViewInfo, Delivery } from '../../../../lib/events.js';
import type { Feed } from '../../../storage/codec/feed.js';
import type { SnapshotDecoder } from '../../../storage/codec/snapshot.js';
import { StructureTable } from '../../../storage/codec/structures.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { Member as ViewMember, View } from '../../types/views.js';
import type { Deferred } from '../../queues/deferred.js';
import type { PendingTimer } from '../../queues/timers.js';
import type { Results } from '../../queues/results.js';
import type { Alarm, OpenCall, Relay, Staged } from './effect-state.js';
import type { FailedMessage, FailedMessages, SystemState } from './system-state.js';
import type { Ancestry } from './merging.js';
import { KeyListings } from './key-listings.js';
import type { LeaveProbes } from './leave-probes.js';

/** A point in a group's history: the id of a view, and the position of the last delivery. */
export interface HistoryPoint {
  readonly view: number;
  readonly position: number;
}

/** Where a replica stands in its group's history. */
interface Place {
  position: number;
  time: number;
  view: View | undefined;
  viewInfo: ViewInfo | undefined;
  me: ViewMember | undefined;
}

/** The state of a member during one membership. */
export class Replica {
  /** The actor's state. In a replicated group it is the group's state only if its phase says so. */
  state: unknown;
  /** The version of that state, and the last dry run of its upgrade: see member/versions/switching.ts. */
  version = 0;
  rehearsal?: { readonly version: number; readonly endedAt: number; readonly failure?: string | undefined } | undefined;
  /** The replicated timers, outbox and counters; undefined until the group needs them. */
  systemState: SystemState | undefined;
  failed: FailedMessages | undefined;
  /** The context of the call of the user's function that has not ended yet. */
  call: (OpenCall & { readonly mine: boolean }) | undefined;
  /** What that call has asked for with `ctx.send`, `ctx.after` and `ctx.cancel`. */
  staged: Staged | undefined;
  readonly composing = new Composing();
  readonly output = new HeldOutput();
  readonly arrival = new Arrival();
  /**
   * Why the state could not be transferred, if a background check has found that: see member/transfer/state-checks.ts.
   */
  unsendable: string | undefined;
  /** The listings of keys in progress. Only a group of shards has any. */
  readonly listings = new KeyListings();
  /** True if the group's state began as the initial state of this member. */
  bootstrapper = false;
  /** True while the actor replays its WAL. */
  isRecovering = false;
  /** During the replay: the steps of the records that are read and not applied yet. */
  stepsAhead: Iterable<readonly Step[]> | undefined = undefined;
  /**
   * True if the actor has got users' messages that the core has not yet counted as a write: see
   * member/pipeline/first-write.ts.
   */
  hasMessages = false;
  /** The shapes of objects in the group's messages; undefined if the user gave the group a codec. */
  readonly structures: StructureTable | undefined;
  readonly comparing = new Comparing();
  /** The multicasts that the member had received and not delivered when its node's incarnation ended. */
  rest: readonly Deliveries[] | undefined;
  /** The version vector of the state. Only in a partitionable group. */
  ancestry: Ancestry | undefined;

  #place: Place = { position: 0, time: 0, view: undefined, viewInfo: undefined, me: undefined };
  #consumed = 0;

  /** Set `hasCodec` if the user gave the group a codec. */
  constructor(hasCodec: boolean, state?: unknown) {
    this.state = state;
    this.structures = hasCodec ? undefined : new StructureTable();
  }

  /** The position of the last delivery. */
  get position(): number {
    return this.#place.position;
  }

  /** The latest time among the deliveries. */
  get time(): number {
    return this.#place.time;
  }

  /** The current view, as users see it. */
  get view(): View | undefined {
    return this.#place.view;
  }

  /** The same, as the core has delivered it. */
  get viewInfo(): ViewInfo | undefined {
    return this.#place.viewInfo;
  }

  /** This member in the view. */
  get me(): ViewMember | undefined {
    return this.#place.me;
  }

  /** Bytes that the actor has consumed and not yet reported to the core. */
  get consumed(): number {
    return this.#consumed;
  }

  /** Moves on to a view that the core has delivered. */
  enterView(info: ViewInfo, view: View): void {
    const time = Math.max(this.time, info.time);
    this.#place = { position: info.position, time, view, viewInfo: info, me: view.members[view.rank] };
  }

  /** Sets the view for the calls that replay a log. The position and the time stay. */
  replayView(info: ViewInfo, view: View): void {
    this.#place.viewInfo = info;
    this.#place.view = view;
  }

  /** Called at the end of a replay, and at that of the membership. */
  leaveView(): void {
    this.#place.view = this.#place.viewInfo = undefined;
  }

  /** Moves on to the position of a multicast that is about to be applied. */
  moveTo(position: number): void {
    this.#place.position = position;
  }

  /** Moves past a delivery, and counts its bytes. Only multicasts in total order have a position. */
  pass({ start, end, time, position }: Delivery): void {
    const place = this.#place;
    this.#consumed += end - start;
    if (time > place.time) place.time = time;
    if (position > 0) place.position = position;
  }

  /** Returns {@link consumed}, and counts anew. */
  takeConsumed(): number {
    const bytes = this.#consumed;
    this.#consumed = 0;
    return bytes;
  }

  /** A replica at the same place, with these fields changed. It shares the objects in all other fields with this one. */
  copy(changes: Partial<Pick<Replica, 'isRecovering' | 'structures'>> = {}): Replica {
    const copy = Object.assign(new Replica(true), this, changes);
    copy.#place = { ...this.#place };
    return copy;
  }
}

/** What this replica alone keeps for `ctx.send` and `ctx.after`. See member/composing/. */
export class Composing {
  /** The timer that has fired last. */
  fired: PendingTimer | undefined;
  /** The number of the last send before this view, by target. */
  inherited: ReadonlyMap<string, number> | undefined;
  /** The congested downstream group, as the relay's last marker in this view has named it: see effect-state.ts. */
  heldBy: string | undefined;
  relay: Relay | undefined;
  alarm: Alarm | undefined;
  /** The failed messages that this replica has sent again for an operator: see admin/failed-messages.ts. */
  retried: WeakSet<FailedMessage> | undefined;
  /** Undefined until the member prepares to leave. */
  leaveProbes: LeaveProbes | undefined;
  /**
   * The position of the relay's last marker, and the counts of timers and sends there: see
   * member/composing/warnings.ts.
   */
  atMarker: readonly [position: number, counts: string] | undefined;
}

/**
 * Output commit: the output that a durable replica holds back until all members have its cause on disk. See
 * member/answering/output-commit.ts.
 */
export class HeldOutput {
  /** In a durable group: the point up to which all members have the history on disk. */
  onDisks: HistoryPoint | undefined;
  /** The reads under a lease that have seen a later point, the oldest first: see member/answering/held-reads.ts. */
  heldReads: { readonly seen: HistoryPoint; readonly done: Deferred }[] | undefined;
  /** The dispatches of `ctx.send` that wait until their cause is durable; undefined before the first send to an actor. */
  tellings: [position: number, tell: () => void][] | undefined;
}

/** The state on its way into this replica, from a donor or from a snapshot: see member/transfer/joiner.ts. */
export class Arrival {
  /** Set from the first chunk of a transfer or snapshot until the chunk with which the user's state begins. */
  pages: (Pick<Replica, 'systemState' | 'failed'> & { push(chunk: Uint8Array): void }) | undefined;
  /** With a trace: the hash of those chunks so far. */
  pagesHash: Hash | undefined;
  /** Set while another member sends the state to this one. */
  incoming: IncomingTransfer | undefined;
  /** The stored rows that the joiner has fetched for that state. Set just before the last chunk. */
  fetched: readonly TabletData[] | undefined;
}

/** A transfer of the group's state from another member to this one. */
export class IncomingTransfer {
  /** The complete values so far, for a state that is not an iterable. */
  readonly values: unknown[] = [];
  /** The iterable that `restore` reads, for a state that is one. */
  feed: Feed | undefined;
  /** Resolves when `restore` has ended. Never rejects. */
  ended: Promise<void> = Promise.resolve();
  /** The state that `restore` returned, or the error that it threw. */
  outcome: { readonly state: unknown } | { readonly error: unknown } | undefined;

  constructor(
    readonly token: TransferToken,
    readonly decoder: SnapshotDecoder,
  ) {}
}

/** The comparison of this replica with the others: see member/comparing/. */
export class Comparing {
  /** Digests of the state, by position. */
  readonly digests = new Map<number, MemberPoll<string>>();
  /** True once a warning has said that a member does not send its digests. */
  isBehind = false;
  /** This member has seen the multicasts of this view and of later ones. */
  since = 0;
  /** Undefined until there is something to note: see {@link omissionsOf}. */
  omissions: Omissions | undefined;
  /** True while a supervisor decides about a fault, which the omissions do not show yet. */
  isDeciding?: boolean;
  /** The hashes of the function's results that have yet to go to the other replicas, and to the WAL. */
  forPeers: Results | undefined;
  forLog: Results | undefined;
  /**
   * Hints at where two states differ: the last small message, and in a shard the latest positions, each followed by its
   * key.
   */
  message: unknown;
  keys: (number | string)[] | undefined;
  /**
   * A scheduled comparison. The member calls `run` before it applies the first message with this time or a later one.
   */
  stop: { readonly time: number; run(): void } | undefined;
  /** The position and time of the last sample in the WAL, and whether a timer waits to take the next. */
  sampledAt = 0;
  sampledTime = 0;
  isLogDue = false;
  /**
   * The differences found, by the node of the other replica. `isNewer`: this process has started later than that one.
   */
  differences?: Map<string, { readonly why: string; readonly isNewer: boolean }>;
  /**
   * An operator's repairs, by the id of their multicast. `keep` is the node whose state wins. `end` lists the nodes
   * whose states are replaced, or says why the repair has failed.
   */
  repairs?: {
    readonly id: string;
    readonly position: number;
    readonly time: number;
    readonly keep: string;
    end?: string[] | string;
  }[];
}

/** The members' answers in one poll, oldest member first; undefined for those that have not answered yet. */
export type MemberPoll<Said> = Map<string, Said | undefined>;

/** What a member did with a multicast that another one left out. `not there` means that the member joined the group later. */
export type OmissionVerdict = 'left out' | 'applied' | 'not there';

/** A verdict that a member sends to the others. */
export interface SaidVerdict {
  /** The view in which the multicast was delivered. */
  readonly view: number;
  readonly verdict: OmissionVerdict;
  /** True for a FIFO multicast. A member may get it after it has heard what others did with it. */
  readonly isFifo: boolean;
}

/** The multicasts that some member has *left out*, because it could not decode them or its function threw. By id. */
export class Omissions {
  /** The multicasts that this member left out, and why. */
  readonly leftOut = new Map<string, 'unreadable' | 'thrown'>();
  /** The verdicts that this member still has to send. */
  readonly toTell = new Map<string, SaidVerdict>();
  /** True while a message with verdicts is under way. The next one waits for it. */
  isTelling = false;
  /** The members' verdicts on each such multicast, with the view in which it was delivered. */
  readonly polls = new Map<string, MemberPoll<OmissionVerdict> & { readonly view: number }>();
  /** The last FIFO multicast from each sender that this member has handled, by the sender's rank in the view. */
  fifoDone: number[] = [];
  /** FIFO multicasts that others have a verdict on, but that have not arrived here; with their view. */
  readonly awaited = new Map<string, number>();
  /** The last views for which this member's `onView` has returned a state. */
  readonly viewsApplied: string[] = [];
}

/** Resets the omissions at the start of a membership. The member sees all multicasts from the view `since` on. */
export function clearOmissions(comparing: Comparing, since: number): void {
  comparing.since = since;
  comparing.omissions = undefined;
}

/** The omissions of a membership. Most groups never have any, so they are made on first use. */
export function omissionsOf({ comparing }: Replica): Omissions {
  return (comparing.omissions ??= new Omissions());
}
