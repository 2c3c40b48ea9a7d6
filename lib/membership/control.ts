/**
 * The control plane of one node as plain data, and what all its files need: timers, multicasts and the table of peers.
 * The protocol is the functions on this record. `membership.ts` has a map of them.
 */
import { must } from '../assert.js';
import { nodeId, type DomainId, type Incarnation, type Millis, type NodeId } from '../ids.js';
import { leaseMillis, peersMax } from '../limits.js';
import { capabilitiesOf } from '../wire/capabilities.js';
import { createInstance, type Instance } from './consensus.js';
import type { ConfigChangeLog } from './config-change-log.js';
import { createDetector, never, type Detector } from './detector.js';
import type { ControlMessage } from './messages.js';
import type { ControlOptions } from './options.js';
import type { ChangeRequest, Peer, DiscoveredDomain } from './peers.js';
import type { Outputs, Sender } from './outputs.js';
import { createRelay } from './parts.js';
import type {
  Admission,
  BallotBackoff,
  Beats,
  Deaths,
  Fates,
  LastCopy,
  Learner,
  Leasing,
  Probing,
  Relay,
  Suspicion,
  PendingChanges,
} from './parts.js';
import { firstPhase, type InDomain, type Phase } from './phase.js';
import { createRandom, draw, type Random } from './random.js';
import type { RecoveredState } from './restart/recovered-state.js';
import { createLedger, type Ledger } from './restart/ledger.js';
import { isLarge, nodeByIncarnation, profileOf } from './configuration.js';
import type { Config, NodeInfo, Profile, Seat } from './configuration.js';

/** The control plane of one node. */
export interface Control {
  /** `heartbeat` is the shortest among the configuration's nodes: see `timing.ts`. */
  options: ControlOptions;
  readonly id: NodeId;
  readonly profile: Profile;
  readonly phase: Phase;
  /** When the user told this node to leave the domain; null if that has not happened. */
  leavingSince: Millis | null;

  // what is agreed
  /** The domain as this node knows it. For a departing node, the first configuration without it. */
  config: Config | null;
  readonly log: ConfigChangeLog;
  /** The past of the domain's durable groups. The data plane reads and shortens it. */
  ledger: Ledger;
  /** True if this node knows that the domain has had its minimum of nodes. */
  complete: boolean;
  /** True if this node knows that its history has confirmed writes. The runner says so of its own members. */
  isWritten: boolean;
  readonly learner: Learner;

  // agreeing on the next change
  /** The agreement on the next configuration change. */
  instance: Instance;
  readonly backoff: BallotBackoff;
  /** The recovered acceptor state; null in the first incarnation of a process that has no folder and is no voter. */
  recovered: RecoveredState | null;

  // what waits for a change
  readonly pendingChanges: PendingChanges;
  /** At the proposer: the latest request of each node (`batch.ts`). */
  readonly requests: Map<NodeId, ChangeRequest>;
  readonly admission: Admission;
  readonly lastCopy: LastCopy;

  // who is there
  readonly peers: Map<Incarnation, Peer>;
  readonly detector: Detector;
  /** The nodes of the configuration that this node suspects (`suspicion.ts`). */
  readonly suspects: Set<NodeId>;
  readonly suspicion: Suspicion;
  readonly deaths: Deaths;
  readonly fates: Fates;
  readonly probing: Probing;
  readonly beats: Beats;
  readonly relay: Relay;
  readonly lease: Leasing;
  /** The other domains of this name that this node hears (`meeting.ts`). */
  readonly discoveredDomains: Map<DomainId, DiscoveredDomain>;

  readonly random: Random;
  /** When `tick` is due next. */
  wakeAt: Millis;
  lastPruned: Millis;
}

/** A control plane that is about to look for a domain. */
export function createControl(options: ControlOptions, now: Millis): Control {
  const { heartbeat, timeout, timeoutMax } = options;
  // with verified deaths, a suspected node must be one that did not run: so a node that is merely mute is no suspect
  const judgesMute = options.quorum === 'majority';
  return {
    options,
    id: nodeId(options.name, options.incarnation),
    profile: profileOf({ ...options, capabilities: capabilitiesOf(options.metadata), version: options.versions.most }),
    phase: firstPhase(now),
    leavingSince: null,
    config: null,
    log: [],
    ledger: createLedger(),
    complete: false,
    isWritten: false,
    learner: { movedAt: now, establishedFrom: Infinity, ask: null, behindSince: null },
    instance: createInstance(0),
    backoff: { quietUntil: now, attempts: 0, retryAt: now },
    recovered: null,
    pendingChanges: {
      wanted: new Map(),
      left: new Map(),
      barriers: new Map(),
      leaves: new Set(),
      joins: new Map(),
      releases: new Set(),
      isLeaving: false,
      isGivingUp: false,
      requestAt: now,
      requestTries: 0,
    },
    requests: new Map(),
    admission: {
      outdatedToldAt: -Infinity,
      soughtAt: -Infinity,
      offers: new Map(),
      withdrawn: new Map(),
      challenges: new Map(),
      joins: { since: now, count: 0 },
      excludedFrom: new Set(),
    },
    lastCopy: { lacking: new Set(), leavers: new Set(), formingSince: null },
    peers: new Map(),
    detector: createDetector({ heartbeat, timeout, timeoutMax, judgesMute }, now),
    suspects: new Set(),
    suspicion: { reports: new Map(), quorate: true },
    deaths: { confirmed: new Set(), confirmAt: now, lookAt: -Infinity, lastLook: null },
    fates: { known: new Map(options.former?.fates), askAt: now, tellAt: now },
    probing: { livenessAddresses: [], probes: new Map() },
    beats: { lastMulticast: now, lastHeartbeat: now, toldLag: 0, news: false },
    relay: createRelay(now),
    lease: {
      wantedUntil: -Infinity,
      askAt: now,
      voidedAt: -Infinity,
      blindUntil: now + leaseMillis,
      withheldUntil: -Infinity,
      closedIn: 0,
    },
    discoveredDomains: new Map(),
    random: createRandom(options.seed),
    wakeAt: now,
    lastPruned: now,
  };
}

/** True while the node is in its configuration, and so has a vote. */
export function isMember(m: Control): m is Control & { readonly phase: InDomain; config: Config } {
  return m.phase.kind === 'member';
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

/** Sends to everybody. */
export function multicast(m: Control, message: ControlMessage, now: Millis, out: Outputs, again = false): void {
  m.beats.lastMulticast = now;
  out.push({ kind: 'send', to: { kind: 'all', again }, message });
}

/** Where to reply to a sender. The name of one outside the configuration is unknown, and a reply does not need it. */
export function replyTo(m: Control, from: Sender): Seat {
  const known = m.config === null ? undefined : nodeByIncarnation(m.config, from.incarnation);
  return known ?? { id: nodeId('', from.incarnation), address: from.address };
}

/** What this node knows of another one. If it knows nothing, it begins to keep a record. */
export function peerOf(m: Control, from: Sender, now: Millis): Peer {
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
      exemptUntil: -Infinity,
      accusedUntil: -Infinity,
      leasedUntil: -Infinity,
      grantedUntil: -Infinity,
    };
    m.peers.set(from.incarnation, peer);
  }
  return peer;
}

/** Forgets the node outside the domain that this node has known for longest, to make room. */
function forgetOneStranger(m: Control): void {
  for (const incarnation of m.peers.keys()) {
    if (m.config !== null && nodeByIncarnation(m.config, incarnation) !== undefined) continue;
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
