/**
 * The traces of a run, indexed by process, group and view. So a property can look up D(p, v), what process p delivered
 * in view v, without searching. A record that fits nowhere is a violation at once; the properties judge the rest.
 *
 * One group name may stand for several things that must not be mixed:
 *
 * - Each bootstrap of the domain numbers its views anew: a `GroupLineage`.
 * - A process that leaves a group and comes back is a new member: each membership is a `TracedMembership`.
 *
 * A `Stay` is the time that one member spends in one view. It holds D(p, v).
 */
import type { Traced } from '../../../lib/trace/format.js';
import type { Findings } from './finding.js';

/** The records of one kind. */
export type Of<E extends Traced['e']> = Extract<Traced, { readonly e: E }>;

/** The group under which the domain itself is traced. */
export const domainGroup = '$domain';

/** One trace: an incarnation of a node. */
export class Process {
  /** The process's part in each group, by group name, in the order in which the trace mentions them. */
  readonly tracks = new Map<string, Track>();
  readonly gauges: Of<'gauge'>[] = [];
  /** The last record of the trace. */
  last: Traced | null = null;
  /** The point-to-point messages to and from other nodes, in the order of the trace. */
  readonly p2pMessages: TracedP2pMessage[] = [];
  /** The groups in which something has happened since the last point-to-point message. */
  readonly touched = new Set<Track>();
  /** The record that ended this incarnation for all groups: it left or was excluded. */
  ended: Traced | null = null;
  /** True if the process is alive at the end of a quiesced run, and has neither left nor been excluded. */
  correct = false;

  constructor(readonly id: string) {}
}

/** What one process did in one group. */
export class Track {
  readonly memberships: TracedMembership[] = [];
  /** The current membership; null before the first view and after the process left. */
  membership: TracedMembership | null = null;
  /** The process's own multicasts, in the order of their `send` records. */
  readonly sends: Multicast[] = [];
  /** The process's own multicasts, in the order in which it transmitted them. */
  readonly transmitted: Multicast[] = [];
  /** The `blocked` record that is in force, until the next view. */
  blocked: Of<'blocked'> | null = null;
  /** How many of `sends` belong to memberships that are over. */
  sendsOfOldMemberships = 0;
  /** States that the process received before the first view of the membership that they begin. */
  statesAhead: StateIn[] = [];
  /** Multicasts that the process transmitted before the trace shows that view. */
  ahead: Multicast[] = [];
  /** The ids of the views in which the process was excluded while it still waited for its state. */
  readonly excludedWaiting = new Set<string>();
  /** The requests that the process has delivered. */
  readonly requests = new Set<string>();

  constructor(
    readonly history: History,
    readonly process: Process,
    readonly group: TracedGroup,
  ) {}
}

/**
 * One end of a point-to-point message. The marks tell what its process had done before, in each group where something
 * happened since the previous message.
 */
export interface TracedP2pMessage {
  readonly record: Of<'tell'> | Of<'told'>;
  readonly between: Correspondence;
  readonly marks: readonly TracedProgress[];
}

/** All point-to-point messages from one process to another, in the orders of their two traces. */
export interface Correspondence {
  readonly from: string;
  readonly to: string;
  readonly tells: TracedP2pMessage[];
  readonly tolds: TracedP2pMessage[];
}

/** How far a process has come in a group. */
export interface TracedProgress {
  readonly track: Track;
  /** The process's current stay and how much it has delivered there; null if it is no member. */
  readonly stay: Stay | null;
  readonly delivered: number;
  /** How many of the track's multicasts the process has sent. */
  readonly sent: number;
}

/** One membership of a process in a group, from its first view there until it leaves, is excluded or its trace ends. */
export class TracedMembership {
  readonly stays: Stay[] = [];
  /** The stays by view id. */
  readonly byView = new Map<string, Stay>();
  ended: Traced | null = null;
  /** The stay in which the member delivered last. */
  deliveredLast: Stay | null = null;
  /** Null until origins.ts has looked them up. */
  origins: StateOrigin[] | null = null;

  constructor(
    readonly track: Track,
    readonly statesIn: StateIn[],
    /**
     * Multicasts that the member transmitted before the trace shows its first view: a joiner's trace shows its views
     * after its state.
     */
    readonly ahead: readonly Multicast[],
  ) {}
}

/** A source of a member's state: the state holds what another member had applied before a view. */
export interface StateOrigin {
  readonly membership: TracedMembership;
  /** The number of the view. */
  readonly before: number;
  /** If the state comes from the other member's log: the position at which that ends. */
  readonly upTo?: number;
}

/** A member has received the group's state. */
export interface StateIn {
  readonly record: Of<'state-in'>;
  readonly at: number;
  /** The stay of the last delivery before the state; null if the state is a joiner's first. */
  readonly after: Stay | null;
}

/** The time that one member spends in one view. */
export class Stay {
  next: Stay | null = null;
  /** D(p, v), in order. */
  readonly deliveries: TracedDelivery[] = [];
  /**
   * The multicasts that the member transmitted in the view. Once the history is settled, they are in the order of
   * sending.
   */
  readonly transmitted: Multicast[] = [];
  readonly hashes: Of<'hash'>[] = [];
  /** The last position that the member has confirmed as durable in the view. */
  durable: Of<'durable'> | null = null;
  /** True if the member has got a state that stands for its deliveries here, or still waits for one. */
  covered = false;
  /** True if a state replaced the member's own during the stay. Then a part of D(p, v) is in that state. */
  patched = false;
  /**
   * The view to which the member goes on. `end`: the member is correct and still here when all is quiet. Null: nothing
   * is known.
   */
  until: TracedView | 'end' | null = null;

  constructor(
    /** Its number in the history, dense from 0. */
    readonly index: number,
    readonly membership: TracedMembership,
    readonly view: TracedView,
    /** The member's rank in the view. */
    readonly rank: number,
    readonly record: Of<'view'>,
    /** Where the stay's `view` record stands in the input. */
    readonly at: number,
    readonly previous: Stay | null,
  ) {}
}

/** One view of one lineage of the domain. */
export interface TracedView {
  readonly lineage: GroupLineage;
  readonly id: string;
  readonly k: number;
  /** The first record of the view, and the members by that. VIEW-AGREE compares the other records. */
  readonly record: Of<'view'>;
  readonly members: readonly string[];
  readonly ranks: ReadonlyMap<string, number>;
  readonly stays: Stay[];
  /**
   * Each stay with the first one that goes on to the same view, without stays that a state stands for. VSYNC, TOTAL and
   * BARRIER compare these pairs.
   */
  together: (readonly [first: Stay, other: Stay])[];
  /** Set once the history is settled, if a durable group begins or resumes with this view. */
  resumed: Of<'resumed'> | null;
}

/** The views of a group within one lineage of the domain. */
export interface GroupLineage {
  readonly group: TracedGroup;
  readonly dom: string;
  /** The views by id. */
  readonly views: Map<string, TracedView>;
  /**
   * The views by number, once the history is settled. A new list begins wherever no member carried the group on, and
   * positions start anew there.
   */
  epochs: TracedView[][];
}

/** Everything under one group name. */
export class TracedGroup {
  readonly lineages = new Map<string, GroupLineage>();
  readonly multicasts = new Map<string, Multicast>();
  /** The deliveries of requests, by the requests' names. */
  readonly requests = new Map<string, TracedDelivery[]>();
  /** True if the members replicate a state: a trace has a digest or a transfer. */
  replicated = false;

  constructor(readonly name: string) {}
}

/** A multicast that a member has delivered. */
export interface TracedDelivery {
  readonly record: Of<'deliver'>;
  readonly stay: Stay;
  readonly multicast: Multicast;
}

/** One multicast. Fields that only the sender's trace can tell are null or -1 until it does. */
export class Multicast {
  send: Of<'send'> | null = null;
  sendAt = -1;
  /** The sender's stay when it sent the multicast, and how much it had delivered in that stay. */
  sentIn: Stay | null = null;
  seen = 0;
  /**
   * The record of the transmission, and the sender's stay in the view of that record; the stay is null if the sender
   * has none there.
   */
  transmission: Of<'send'> | Of<'xmit'> | null = null;
  stay: Stay | null = null;
  /** At the transmission: the sender's stay, unless its trace shows no view yet, and the `blocked` in force. */
  current: Stay | null = null;
  blocked: Of<'blocked'> | null = null;
  failed = false;
  /** The stay in which the sender delivered its own multicast, and where in the input it did. */
  own: Stay | null = null;
  ownAt = -1;
  order = '';
  uniform = false;
  /** The multicast's place among those of its sender, view and class, from 0. */
  place = 0;
  /** The multicast's place among the causal and total ones of its sender in its view, from 1; 0 for all others. */
  cause = 0;
  /** Its causal past in the view of its transmission (past.ts). FIFO multicasts and untraced ones have none. */
  past: Int32Array | undefined;

  constructor(
    readonly id: string,
    readonly sender: string,
    readonly group: TracedGroup,
  ) {}
}

/**
 * An `asked` record, with the asker's view of the group at that time (null if it was no member) and its configuration
 * of the domain.
 */
export interface TracedAsk {
  readonly record: Of<'asked'>;
  readonly view: TracedView | null;
  readonly domain: TracedView | null;
}

/** An answer. `isDelivered` is true if the member had delivered the request. */
export interface TracedAnswer {
  readonly record: Of<'answered'>;
  readonly isDelivered: boolean;
}

/** Everything that the properties look at. */
export class History {
  readonly processes = new Map<string, Process>();
  readonly groups = new Map<string, TracedGroup>();
  readonly lineages: GroupLineage[] = [];
  readonly multicasts: Multicast[] = [];
  readonly stays: Stay[] = [];
  /** By sender and receiver. */
  readonly correspondences = new Map<string, Correspondence>();
  /**
   * Transmissions after the end of a membership. They violate AFTER-LEAVE unless a later view shows that the member had
   * come back and waited for its state.
   */
  readonly comebacks: { readonly record: Of<'send' | 'xmit'>; readonly over: TracedMembership }[] = [];
  readonly answers: TracedAnswer[] = [];
  readonly asked: TracedAsk[] = [];

  constructor(
    readonly found: Findings,
    readonly records: readonly Traced[],
    /** True if the run ended healed and idle. */
    readonly quiesced: boolean,
    /** The processes that live at that end, in the domain or not. */
    readonly alive: ReadonlySet<string>,
  ) {}
}

/**
 * True if an order respects causality: Chockler, Keidar and Vitenberg's reliable causal and totally ordered multicasts.
 */
export function isCausal(order: string): boolean {
  return order !== 'fifo';
}

/** True if multicasts of this order have a place in the total order. */
export function isTotal(order: string): boolean {
  return order === 'total' || order === 'barrier';
}

/**
 * The number of classes. A sender's multicasts keep their order within a class. There is one class for each order, with
 * and without uniformity.
 */
export const classesMax = 8;

/** The class of a multicast, below {@link classesMax}. */
export function classOf(multicast: Multicast): number {
  const order = multicast.order === 'fifo' ? 0 : multicast.order === 'causal' ? 1 : multicast.order === 'total' ? 2 : 3;
  return order * 2 + (multicast.uniform ? 1 : 0);
}

/** The records of one kind, in their order. */
export function only<E extends Traced['e']>(e: E, records: readonly Traced[]): Of<E>[] {
  return records.filter((record): record is Of<E> => record.e === e);
}

/** All views, lineage after lineage. */
export function viewsIn({ lineages }: History): TracedView[] {
  return lineages.flatMap(({ views }) => [...views.values()]);
}

/** All deliveries, stay after stay. */
export function deliveriesIn(stays: readonly Stay[]): TracedDelivery[] {
  return stays.flatMap(({ deliveries }) => deliveries);
}

/** All tracks, process after process. */
export function tracksIn({ processes }: History): Track[] {
  return [...processes.values()].flatMap(({ tracks }) => [...tracks.values()]);
}

/** The name in a node id of the form `name#incarnation`; the whole id if it has another form. */
export function nodeName(id: string): string {
  const hash = id.lastIndexOf('#');
  return hash < 0 ? id : id.slice(0, hash);
}
