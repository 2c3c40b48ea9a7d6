/**
 * The control plane of one node, as plain data: its identity, its place in the domain, and what it knows of the other
 * nodes.
 *
 * The protocol is the functions on this data, in one file for each part:
 *
 * - `discovery` finds other nodes and their domains, and `founding` founds a domain.
 * - `proposing` reaches agreement on decrees.
 * - `learning` takes in decrees, in order.
 * - `catching-up` sees to it that no node stays behind.
 * - `requesting` asks for what a node wants from its domain.
 * - `judging` decides which nodes to suspect and which to exclude.
 * - `departing` ends a node's membership.
 */
import {
  nodeId,
  type DecreeNumber,
  type DomainId,
  type Incarnation,
  type Millis,
  type NodeId,
  type ViewId,
} from '../ids.js';
import { peersMax } from '../limits.js';
import { capabilitiesOf } from '../wire/capabilities.js';
import { createInstance, type Instance } from './consensus.js';
import type { DecreeLog } from './decree-log.js';
import { createDetector, never, type Detector } from './detector.js';
import type { Found } from './found.js';
import type { ControlMessage } from './messages.js';
import type { MembershipOptions } from './options.js';
import { createRelay, type DecreeRequest, type Offer, type Peer, type Relay, type Standing } from './others.js';
import { createRandom, draw, type Random } from './random.js';
import type { Estate } from './restart/estate.js';
import { createLedger, type Ledger } from './restart/ledger.js';
import {
  isLarge,
  nodeByIncarnation,
  profileOf,
  type Decree,
  type DomainState,
  type GroupSettings,
  type Holder,
  type NodeInfo,
  type Profile,
} from './state.js';

/**
 * What the next life of a node does after an operator has ended this one: `found` founds the domain anew, `join` joins
 * the new domain. Both keep their states.
 */
export type Forced = 'found' | 'join';

/**
 * Where a message goes. With `again`, an earlier datagram like it seems to have been lost, so the message also goes by
 * every other way.
 */
export type Destination =
  | { readonly kind: 'all'; readonly again: boolean }
  | { readonly kind: 'node'; readonly id: NodeId; readonly address: string; readonly again: boolean };

/** The sender of a packet, as the header and the transport name it. */
export interface Sender {
  readonly incarnation: Incarnation;
  readonly address: string;
}

/** What the control plane wants its caller to do or to know, in order. */
export type MembershipOutput =
  | { readonly kind: 'send'; readonly to: Destination; readonly message: ControlMessage }
  /**
   * The domain's next state, which always contains this node. There is one such output for each decree, in order and
   * without a gap. For the first state of a node, which the node learns whole, `decree` is null.
   */
  | { readonly kind: 'installed'; readonly state: DomainState; readonly decree: Decree | null }
  /** This node is in the domain. Comes right after its first `installed`. */
  | { readonly kind: 'joined' }
  /**
   * The domain goes on without this node, so the node's data plane stops at once. `state` is the first state without
   * this node or, if the node cannot get that one any more, the last state with it. The control plane goes on serving
   * until `restart`.
   */
  | { readonly kind: 'excluded'; readonly why: string; readonly state: DomainState }
  /** A graceful leave is complete. */
  | { readonly kind: 'left' }
  /** This incarnation has ended. Another one may start. `isDisplaced`: its writes have lost against another history. */
  | { readonly kind: 'restart'; readonly why: string; readonly forced?: Forced; readonly isDisplaced?: true }
  /** The domain does not go on as the operator has told it to. */
  | { readonly kind: 'force-refused'; readonly why: string }
  /** The domain refuses this node, and would refuse its other incarnations too. */
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'group-refused'; readonly group: string; readonly why: string }
  | { readonly kind: 'suspect'; readonly who: NodeId; readonly why: string; readonly address: string }
  | { readonly kind: 'unsuspect'; readonly who: NodeId }
  /** This node has lost touch with a quorum, or is in touch with one again. */
  | { readonly kind: 'quorate' }
  /** Ask the system whether the node's process is dead. `noteDeath` takes the answer if it is. */
  | { readonly kind: 'confirm'; readonly who: NodeId; readonly process: string }
  /** Keep connections to these addresses only; a crash breaks them. */
  | { readonly kind: 'tether'; readonly to: readonly string[] }
  /** Find out whether a process listens at this address. `noteProbe` takes the answer. */
  | { readonly kind: 'probe'; readonly to: string; readonly isKnown?: boolean }
  /**
   * Find out whether a process of this machine has the domain open and has not read the earlier packets. `noteSight`
   * takes the answer.
   */
  | { readonly kind: 'look' }
  | {
      readonly kind: 'log';
      readonly level: 'error' | 'warn' | 'info' | 'debug';
      readonly message: string;
      readonly fields: Readonly<Record<string, string | number | boolean>>;
    };

/** The list to which the functions of the control plane add their outputs. */
export type Outputs = MembershipOutput[];

/** The phase of a node's life. */
export type Phase =
  /** The node looks for a domain. */
  | {
      readonly kind: 'seeking';
      /** When the node began to look, moved on by the time that its process stood still. */
      since: Millis;
      /** When the node's next turn is due. */
      lookAt: Millis;
      /** When this node last heard each of the others that look for a domain. */
      readonly candidates: Map<Incarnation, Millis>;
      helloAt: Millis;
      sight: Sight;
    }
  /**
   * The node has offered this incarnation to a domain. So it never founds a domain with this incarnation, nor offers it
   * to another domain.
   */
  | {
      readonly kind: 'joining';
      readonly domain: DomainId;
      /** The domain's number at the first offer. */
      readonly seen: DecreeNumber;
      offerAt: Millis;
      offers: number;
      /** The number that the domain has sent to this node's address for it to repeat; 0 if there is none. */
      proof: number;
      /** If the domain fell silent: the result of the last probe of the proposer's address, and its time. */
      readonly contact: { address: string; probeAt: Millis; found: Found | null; at: Millis };
    }
  | { readonly kind: 'member' }
  /**
   * The domain has decided the decree that removes this node. The node goes on serving that decree until a quorum of
   * the new state knows it. Until then this node may be the only living one that knows the decree.
   */
  | { readonly kind: 'departing'; readonly cause: 'left' | 'excluded'; readonly why: string; readonly since: Millis }
  /** The node sends nothing any more. */
  | { readonly kind: 'over' };

/**
 * What this machine shows of other processes that have the domain open, and since when. `silence`: the machine cannot
 * tell.
 */
export interface Sight {
  readonly found: Found;
  readonly since: Millis;
  /** True if the log already says that this node waits for such a process. */
  isTold: boolean;
}

/** Another domain of the same name, of which this node has heard. */
export interface Sighting {
  size: number;
  number: DecreeNumber;
  /** The domain's proposer, once a node has named it. */
  contact: (Destination & { readonly kind: 'node' }) | null;
  heardAt: Millis;
  /** When one of its nodes last said that it is in touch with a quorum, and in which state. */
  runningAt: Millis;
  runningIn: DecreeNumber;
  /** Null if its nodes do not say. */
  standing: Standing | null;
  /** True if the domain has lasted for a while. Null if its nodes do not say. */
  isSeasoned: boolean | null;
  /** True if the domain has durable groups. */
  isKeeping: boolean;
  /** Since when that domain is stronger than this node's own, moved on by long silences; null if it is not. */
  strongerSince: Millis | null;
  /** When that domain last showed that it is stronger; -Infinity if it never has. */
  strongerAt: Millis;
}

/** An operator's order to go on without a quorum, while it is being carried out. */
export interface Forcing {
  readonly nodes: readonly string[];
  /** The node that has to found the domain anew. */
  readonly founder: NodeInfo;
  /** When this node tells the founder again. */
  at: Millis;
  readonly until: Millis;
}

/** A group that this node wants to be in. */
export interface Want {
  readonly settings: GroupSettings;
  /**
   * A membership that began by this decree or an earlier one belongs to a previous life in the group. It has to end
   * first.
   */
  readonly after: DecreeNumber;
}

/**
 * The control plane of one node. Only its own functions use its fields, except where a field's comment says otherwise.
 */
export interface Membership {
  /** `heartbeat` is the shortest of the state's nodes: see `timing.ts`. */
  options: MembershipOptions;
  readonly id: NodeId;
  readonly profile: Profile;
  phase: Phase;
  /** The domain as this node knows it. For a departing node, the first state without it. */
  state: DomainState | null;
  readonly log: DecreeLog;
  /** The past of the domain's durable groups. The groups' own part of the node reads and shortens it. */
  ledger: Ledger;
  /** What this node has inherited; null in the first life of a process that has no folder and is no voter. */
  estate: Estate | null;
  /** True if this node knows that its history has confirmed writes. The runner says so of its own members. */
  isWritten: boolean;
  /** The holders that the next founding waits for, and whether this node founds that one: see `former.ts`. */
  sequel: { readonly holders: readonly Holder[]; readonly founds: boolean };
  /** When this node next probes an absent node's address, and when it last found nobody there. */
  readonly probes: Map<string, { dueAt: Millis; desertedAt: Millis }>;
  /** At the proposer: the nodes whose turn it is to leave. */
  readonly leavers: Set<NodeId>;
  /** The agreement on the next decree. */
  instance: Instance;
  /** This node starts no new ballot before this time, since another node is proposing or was faster. */
  quietUntil: Millis;
  /** How often this node has proposed the next decree in vain. */
  attempts: number;
  /** When this node repeats its current proposal. */
  retryAt: Millis;

  readonly peers: Map<Incarnation, Peer>;
  readonly detector: Detector;
  /** The addresses to which this node wants tethers. */
  tethered: readonly string[];
  readonly suspects: Set<NodeId>;
  /** The nodes of the state whose deaths are confirmed and count. */
  readonly confirmed: Set<NodeId>;
  /** When this node next asks the system about deaths. */
  confirmAt: Millis;
  /** The suspects that each node reports, and since when it does. */
  readonly reports: Map<NodeId, Map<NodeId, Millis>>;
  /** True if this node was in touch with a quorum at its last check. Serves to log a change. */
  quorate: boolean;

  readonly sightings: Map<DomainId, Sighting>;
  /** When this node's domain begins to count as one that has lasted for a while. */
  seasonedFrom: Millis;
  /** When this node first offered itself to its domain; -Infinity if it founded the domain. */
  offeredAt: Millis;
  /** When this node last heard another one that looks for a domain. */
  soughtAt: Millis;
  /** When this node last heard of a domain, or began to look for one. */
  domainHeardAt: Millis;

  readonly offers: Map<Incarnation, Offer>;
  /** The nodes that have withdrawn their offers, and when. Earlier offers of theirs may still arrive. */
  readonly withdrawn: Map<Incarnation, Millis>;
  /** The numbers that this node has sent to the addresses of joiners. Insertion order is age. */
  readonly challenges: Map<Incarnation, { readonly address: string; readonly number: number }>;
  /** How many nodes decrees have let in since the given time, for the limit on joins per second. */
  joins: { readonly since: Millis; readonly count: number };
  /** The addresses of excluded nodes. The set forgets the oldest first. */
  readonly excludedFrom: Set<string>;
  readonly requests: Map<NodeId, DecreeRequest>;
  readonly wanted: Map<string, Want>;
  /**
   * The replicated groups of which this node is a member without having their state yet. The groups' own part of the
   * node maintains this set.
   */
  readonly lacking: Set<string>;
  /**
   * The groups that this node has asked to leave, each with the state in which it asked. Infinity: the node leaves even
   * if the group's view changes.
   */
  readonly left: Map<string, DecreeNumber>;
  /** The views in which this node has sent a barrier, by group. */
  readonly barriers: Map<string, ViewId>;
  /** The groups that this node has to leave and to join to get what it wants, and the holders to release: see `wishes.ts`. */
  readonly wishes: {
    readonly leaves: Set<string>;
    readonly joins: Map<string, GroupSettings>;
    readonly releases: Set<NodeId>;
  };
  /** True if this node knows that the domain has had its minimum of nodes. */
  complete: boolean;
  /** When the user told this node to leave the domain; null if that has not happened. */
  leavingSince: Millis | null;
  /** True if this node will leave the domain once it is out of its groups. */
  isLeaving: boolean;
  /** The operator's order that this node is carrying out, or null. */
  forcing: Forcing | null;
  /** When this node sends its wishes again, and how often it has sent them. */
  requestAt: Millis;
  requestTries: number;
  /** The node that has shown a higher number, and when this node requests decrees from it. */
  ask: { to: Incarnation; at: Millis } | null;
  /** Since when this node has been behind without learning a decree; null if it is not behind. */
  behindSince: Millis | null;

  lastMulticast: Millis;
  lastHeartbeat: Millis;
  /** The delay of this process that its last heartbeat has named. */
  toldLag: Millis;
  readonly relay: Relay;
  /** When this life began. */
  readonly bornAt: Millis;
  /** When this node came into its state. */
  movedAt: Millis;
  /** True if this node has news for the others, so that a heartbeat is due at once. */
  news: boolean;
  readonly random: Random;
  /** When `tick` is due next. */
  wakeAt: Millis;
  lastPruned: Millis;
}

/** A control plane that is about to look for a domain. */
export function createControl(options: MembershipOptions, now: Millis): Membership {
  const { heartbeat, timeout, timeoutMax } = options;
  // with verified deaths, a suspected node must be one that did not run: so a node that is merely mute is no suspect
  const judgesMute = options.quorum === 'majority';
  return {
    options,
    id: nodeId(options.name, options.incarnation),
    profile: profileOf({ ...options, capabilities: capabilitiesOf(options.metadata), version: options.versions.most }),
    phase: {
      kind: 'seeking',
      since: now,
      lookAt: now,
      candidates: new Map(),
      helloAt: now,
      sight: { found: 'silence', since: now, isTold: false },
    },
    state: null,
    log: [],
    ledger: createLedger(),
    estate: null,
    isWritten: false,
    sequel: { holders: [], founds: false },
    probes: new Map(),
    leavers: new Set(),
    instance: createInstance(0),
    quietUntil: now,
    attempts: 0,
    retryAt: now,
    peers: new Map(),
    detector: createDetector({ heartbeat, timeout, timeoutMax, judgesMute }, now),
    tethered: [],
    suspects: new Set(),
    confirmed: new Set(),
    confirmAt: now,
    reports: new Map(),
    quorate: true,
    sightings: new Map(),
    seasonedFrom: Infinity,
    offeredAt: -Infinity,
    soughtAt: -Infinity,
    domainHeardAt: now,
    offers: new Map(),
    withdrawn: new Map(),
    challenges: new Map(),
    joins: { since: now, count: 0 },
    excludedFrom: new Set(),
    requests: new Map(),
    wanted: new Map(),
    lacking: new Set(),
    left: new Map(),
    barriers: new Map(),
    wishes: { leaves: new Set(), joins: new Map(), releases: new Set() },
    complete: false,
    isLeaving: false,
    leavingSince: null,
    forcing: null,
    requestAt: now,
    requestTries: 0,
    ask: null,
    behindSince: null,
    lastMulticast: now,
    lastHeartbeat: now,
    toldLag: 0,
    relay: createRelay(now),
    bornAt: now,
    movedAt: now,
    news: false,
    random: createRandom(options.seed),
    wakeAt: now,
    lastPruned: now,
  };
}

/** Makes the next `tick` due at the given time at the latest. */
export function wake(m: Membership, at: Millis): void {
  if (at < m.wakeAt) m.wakeAt = at;
}

/** A span between one and two times this long, so that nodes do not act in step. */
export function jittered(m: Membership, span: Millis): Millis {
  return span * (1 + draw(m.random));
}

/**
 * True if a message that was in vain may go by every way now. One of the ways reaches all nodes, so in a large domain a
 * few nodes at a time take it, by lot.
 */
export function mayTryEveryWay({ random }: Membership, state: DomainState): boolean {
  return !isLarge(state) || draw(random) < 1 / 8;
}

/** Sends to everybody. */
export function multicast(
  m: Membership,
  message: ControlMessage,
  now: Millis,
  out: Outputs,
  again: boolean = false,
): void {
  m.lastMulticast = now;
  out.push({ kind: 'send', to: { kind: 'all', again }, message });
}

/** Sends to one node. */
export function unicast(
  to: { id: NodeId; address: string },
  message: ControlMessage,
  out: Outputs,
  again: boolean = false,
): void {
  out.push({ kind: 'send', to: { kind: 'node', id: to.id, address: to.address, again }, message });
}

/** The way back to a sender. If the sender is not in the state, its name is unknown, and the reply does not need it. */
export function replyTo(m: Membership, from: Sender): { id: NodeId; address: string } {
  const known = m.state === null ? undefined : nodeByIncarnation(m.state, from.incarnation);
  return known ?? { id: nodeId('', from.incarnation), address: from.address };
}

/** What this node knows of another one. If it knows nothing, it begins to keep a record. */
export function peerOf(m: Membership, from: Sender, now: Millis): Peer {
  let peer = m.peers.get(from.incarnation);
  if (peer === undefined) {
    if (m.peers.size >= peersMax) forgetOneStranger(m);
    const times = { heardAt: -Infinity, heardToAllAt: -Infinity, watchedAt: now, claimedAt: null, goneAt: null };
    const signals = { ...times, silence: never, lag: 0, roundTrip: null, reachedAfter: 0, streamedAt: -Infinity };
    const said = { address: from.address, tag: 0, number: 0 };
    peer = {
      ...signals,
      ...said,
      sameAt: -Infinity,
      pushAt: null,
      pushFrom: now,
      answerFrom: now,
      pushes: 0,
      brokeAt: null,
      reportedAt: -Infinity,
      strangers: [],
      probes: 0,
      probeAt: Infinity,
      reached: false,
      reachAt: -Infinity,
      polls: undefined,
      excusedUntil: -Infinity,
      accusedUntil: -Infinity,
    };
    m.peers.set(from.incarnation, peer);
  }
  return peer;
}

/** Forgets the node outside the domain that this node has known for longest, to make room. */
function forgetOneStranger(m: Membership): void {
  for (const incarnation of m.peers.keys()) {
    if (m.state !== null && nodeByIncarnation(m.state, incarnation) !== undefined) continue;
    m.peers.delete(incarnation);
    return;
  }
}

/** Ends this incarnation. */
export function end(
  m: Membership,
  output: MembershipOutput & { kind: 'left' | 'restart' | 'refused' },
  out: Outputs,
): void {
  m.phase = { kind: 'over' };
  m.wakeAt = Infinity;
  out.push({ kind: 'tether', to: [] }, output);
}

/**
 * How long a node waits before it goes on without the others: for a quorum to know of its departure, for decrees, for a
 * silent node.
 */
export function lastResort({ options }: Membership): Millis {
  return 10 * options.timeout;
}

/** Adds to the log. */
export function log(
  out: Outputs,
  level: 'error' | 'warn' | 'info' | 'debug',
  message: string,
  fields: Readonly<Record<string, string | number | boolean>> = {},
): void {
  out.push({ kind: 'log', level, message, fields });
}
