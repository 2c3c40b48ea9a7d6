/**
 * The control plane of one node as plain data, and what all its files need: timers, outputs and the table of peers.
 * The protocol is the functions on this record. `membership.ts` has a map of them.
 */
import { must } from '../assert.js';
import { nodeId, type DomainId, type Incarnation, type Millis, type NodeId } from '../ids.js';
import { peersMax } from '../limits.js';
import { createInstance, type Instance } from './consensus.js';
import { Detector } from './detector.js';
import type { ControlMessage } from './messages.js';
import type { ControlOptions } from './options.js';
import { type ChangeRequest, type DiscoveredDomain, Peer } from './peers.js';
import type { Sender, ControlOutput, LogFields, LogLevel } from './outputs.js';
import {
  type BallotBackoff,
  type Beats,
  Deaths,
  type Fates,
  type Learner,
  Admission,
  LastCopy,
  Notices,
  Leasing,
  PendingChanges,
  Probing,
  Relay,
  Suspicion,
} from './parts.js';
import { type InDomain, type Phase, Discovering } from './phase.js';
import { createRandom, draw, type Random } from './random.js';
import type { RecoveredState } from './restart/recovered-state.js';
import { createLedger, type Ledger } from './restart/ledger.js';
import { isLarge, nodeByIncarnation, profileOf } from './configuration.js';
import type { Config, NodeInfo, Profile, Seat, ConfigChange } from './configuration.js';

/** The control plane of one node. */
export class Control {
  /** `heartbeat` is the shortest among the configuration's nodes: see `timing.ts`. */
  options: ControlOptions;
  readonly id: NodeId;
  readonly profile: Profile;
  readonly phase: Phase;
  /** When the user told this node to leave the domain; null if that has not happened. */
  leavingSince: Millis | null = null;

  // what is agreed
  /** The domain as this node knows it. For a departing node, the first configuration without it. */
  config: Config | null = null;
  readonly log: ConfigChange[] = [];
  /** The past of the domain's durable groups. The data plane reads and shortens it. */
  ledger: Ledger = createLedger();
  /** True if this node knows that the domain may have groups. */
  complete = false;
  /** True if an operator has told this node to go on without the voters that the founding waits for. */
  isForcedToFound = false;
  /** When this node next logs that the founding waits for voters; null before it has begun to wait. */
  tellOfFoundingAt: Millis | null = null;
  /** True if this node knows that its history has confirmed writes. The host says so of its own members. */
  isWritten = false;
  readonly learner: Learner;

  // agreeing on the next change
  /** The agreement on the next configuration change. */
  instance: Instance = createInstance(0);
  readonly backoff: BallotBackoff;
  /** The recovered acceptor state; null in the first incarnation of a process that has no folder and is no voter. */
  recovered: RecoveredState | null = null;

  // what waits for a change
  readonly pendingChanges = new PendingChanges();
  /** At the proposer: the latest request of each node (`batch.ts`). */
  readonly requests = new Map<NodeId, ChangeRequest>();
  readonly admission: Admission;
  readonly lastCopy = new LastCopy();
  readonly notices = new Notices();

  // who is there
  readonly peers = new Map<Incarnation, Peer>();
  readonly detector: Detector;
  /** The nodes of the configuration that this node suspects (`suspicion.ts`). */
  readonly suspects = new Set<NodeId>();
  readonly suspicion = new Suspicion();
  readonly deaths = new Deaths();
  readonly fates: Fates;
  readonly probing = new Probing();
  readonly beats: Beats;
  readonly relay = new Relay();
  readonly lease: Leasing;
  /** The other domains of this name that this node hears (`meeting.ts`). */
  readonly discoveredDomains = new Map<DomainId, DiscoveredDomain>();

  /** What the caller has to do or to know, in order. The caller takes it out. */
  readonly outputs: ControlOutput[] = [];
  readonly random: Random;
  /** When `tick` is due next. */
  wakeAt: Millis;
  lastPruned: Millis;

  /** A control plane that is about to look for a domain. */
  constructor(options: ControlOptions, now: Millis) {
    const { heartbeat, timeout, timeoutMax } = options;
    // with verified deaths, a suspected node must be one that did not run: so a node that is merely mute is no suspect
    const judgesMute = options.quorum === 'majority';
    this.options = options;
    this.id = nodeId(options.name, options.incarnation);
    this.profile = profileOf({ ...options, heartbeat: Math.ceil(heartbeat), timeout: Math.ceil(timeout) });
    this.phase = new Discovering(now);
    this.learner = { movedAt: now, establishedFrom: Infinity, ask: null, behindSince: null };
    this.backoff = { quietUntil: now, attempts: 0, retryAt: now };
    this.admission = new Admission(now);
    this.detector = new Detector({ heartbeat, timeout, timeoutMax, judgesMute }, now);
    this.fates = { known: new Map(options.former?.fates), askAt: now, tellAt: now };
    this.beats = { lastMulticast: now, lastHeartbeat: now, toldLag: 0, news: false };
    this.lease = new Leasing(now);
    this.random = createRandom(options.seed);
    this.wakeAt = this.lastPruned = now;
  }
}

/** True while the node is in its configuration, and so has a vote. */
export function isMember(m: Control): m is Control & { readonly phase: InDomain; config: Config } {
  return m.phase.kind === 'member';
}

/** The member that this node asks to let it in; undefined if it is not joining, or knows none. */
export function contactOf({ phase, discoveredDomains }: Control): NodeId | undefined {
  return phase.kind === 'joining' ? discoveredDomains.get(phase.domain)?.contact?.id : undefined;
}

/** Makes the next `tick` due at the given time at the latest. */
export function wake(m: Control, at: Millis): void {
  if (at < m.wakeAt) m.wakeAt = at;
}

/** A span between one and two times this long, so that nodes do not act in step. */
export function jittered(m: Control, span: Millis): Millis {
  return span * (1 + draw(m.random));
}

/**
 * True if a retry may use every route: datagram, stream and multicast (W1). The multicast reaches all nodes, so in a
 * large domain only a random few do that at a time.
 */
export function mayTryEveryWay({ random }: Control, config: Config): boolean {
  return !isLarge(config) || draw(random) < 1 / 8;
}

/** Adds to the log. */
export function log(m: Control, level: LogLevel, message: string, fields: LogFields = {}): void {
  m.outputs.push({ kind: 'log', level, message, fields });
}

/** Sends to one node. */
export function unicast(m: Control, to: Seat, message: ControlMessage, again = false): void {
  m.outputs.push({ kind: 'send', to: { kind: 'node', id: to.id, address: to.address, again }, message });
}

/** Sends to everybody. */
export function multicast(m: Control, message: ControlMessage, now: Millis, again = false): void {
  m.beats.lastMulticast = now;
  m.outputs.push({ kind: 'send', to: { kind: 'all', again }, message });
}

/** The node of this incarnation, if this node's configuration has it. */
export function memberOf({ config }: Control, incarnation: Incarnation): NodeInfo | undefined {
  return config === null ? undefined : nodeByIncarnation(config, incarnation);
}

/** Where to reply to a sender. The name of one outside the configuration is unknown, and a reply does not need it. */
export function replyTo(m: Control, from: Sender): Seat {
  return memberOf(m, from.incarnation) ?? { id: nodeId('', from.incarnation), address: from.address };
}

/** What this node knows of another one. If it knows nothing, it begins to keep a record. */
export function peerOf(m: Control, from: Sender, now: Millis): Peer {
  let peer = m.peers.get(from.incarnation);
  if (peer === undefined) {
    if (m.peers.size >= peersMax) forgetOneStranger(m);
    peer = new Peer(from.address, now);
    m.peers.set(from.incarnation, peer);
  }
  return peer;
}

/** Forgets the node outside the domain that this node has known for longest, to make room. */
function forgetOneStranger(m: Control): void {
  for (const incarnation of m.peers.keys()) {
    if (memberOf(m, incarnation)) continue;
    m.peers.delete(incarnation);
    return;
  }
}

/**
 * How long a node waits before it goes on without the others: for a quorum to know of its departure, for configuration
 * changes, for a silent node.
 */
export function lastResort({ options }: Control): Millis {
  return 10 * options.timeout;
}

/** What this node knows of a node of its configuration. */
export function signalsOf(m: Control, node: NodeInfo): Peer {
  return must(m.peers.get(node.incarnation), 'everybody in the state is watched');
}
