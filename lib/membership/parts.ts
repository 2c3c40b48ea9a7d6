/** The parts of the control plane's record (`control.ts`), as plain data. Each names the file that assigns it. */
import type { ConfigNumber, GroupId, Incarnation, Millis, NodeId, ViewId } from '../ids.js';
import type { Found } from './found.js';
import type { JoinOffer, LivenessPoll } from './peers.js';
import type { GroupSettings } from './configuration.js';
import { leaseMillis } from '../limits.js';

/** This node's progress through the configurations: `learning.ts`, and `catching-up.ts` while it is behind. */
export interface Learner {
  /** When this node came into its configuration. */
  movedAt: Millis;
  /** When this node's domain begins to count as established (`precedence.ts`). */
  establishedFrom: Millis;
  /** The node that has shown a higher number, and when this node requests configuration changes from it. */
  ask: { to: Incarnation; at: Millis } | null;
  /** Since when this node has been behind without learning a configuration change; null if it is not behind. */
  behindSince: Millis | null;
}

/** The pace of this node's ballots: `backoff.ts`. */
export interface BallotBackoff {
  /** This node starts no new ballot before this time, since another node is proposing or was faster. */
  quietUntil: Millis;
  /** How often this node has proposed the next configuration change in vain. */
  attempts: number;
  /** When this node repeats its current proposal. */
  retryAt: Millis;
}

/** What this node wants from its domain: `requesting.ts`. */
export class PendingChanges {
  /** The groups that it wants to be in. */
  readonly wanted = new Map<string, Want>();
  /**
   * The groups that this node has asked to leave, each with the configuration in which it asked. Infinity: the node
   * leaves even if the group's view changes.
   */
  readonly left = new Map<string, ConfigNumber>();
  /** The views in which this node has sent a barrier, by group. */
  readonly barriers = new Map<string, ViewId>();
  /** The groups that it still has to leave and to join, and the holders that it wants released. */
  readonly leaves = new Set<string>();
  readonly joins = new Map<string, GroupSettings>();
  readonly releases = new Set<NodeId>();
  /** True if this node will leave the domain once it is out of its groups. */
  isLeaving = false;
  /** True while only the lack of a quorum makes this node stop within its groups. It asks for no leave that skips them. */
  isGivingUp = false;
  /** When this node sends its pending changes again, and how often it has sent them. */
  requestAt: Millis = 0;
  requestTries = 0;
}

/** A group that this node wants to be in. */
export interface Want {
  readonly settings: GroupSettings;
  /**
   * A membership that began by this configuration change or an earlier one is an earlier one of this node. It has to
   * end first.
   */
  readonly after: ConfigNumber;
  readonly isShard: boolean;
}

/** The nodes that want to join: `admitting.ts`. */
export class Admission {
  /** When this node last heard another one that looks for a domain. */
  soughtAt: Millis = -Infinity;
  /** When the log last told of a packet of another version (`other-versions.ts`). */
  otherVersionToldAt: Millis = -Infinity;
  readonly offers = new Map<Incarnation, JoinOffer>();
  /** The nodes that have withdrawn their offers, and when. Earlier offers of theirs may still arrive. */
  readonly withdrawn = new Map<Incarnation, Millis>();
  /** The challenges that this node has sent to the addresses of joiners. Insertion order is age. */
  readonly challenges = new Map<Incarnation, { readonly address: string; readonly number: number }>();
  /** How many nodes have joined since the given time, for the limit on joins per second. */
  joins: { readonly since: Millis; readonly count: number };
  /** The addresses of excluded nodes. The set forgets the oldest first. */
  readonly excludedFrom = new Set<string>();

  constructor(now: Millis) {
    this.joins = { since: now, count: 0 };
  }
}

/** What protects the last copy of a state: `last-copy.ts`. */
export class LastCopy {
  /**
   * The replicated groups of which this node is a member without having their state yet. The data plane maintains this
   * set.
   */
  readonly lacking = new Set<string>();
  /** At the proposer: the nodes whose turn it is to leave. */
  readonly leavers = new Set<NodeId>();
  /** At the proposer: when a node first asked for a group while the lineage had none. */
  formingSince: Millis | null = null;
}

/** What the nodes say of each other: `suspicion.ts`. */
export class Suspicion {
  /** The suspects that each node reports, and since when it does. */
  readonly reports = new Map<NodeId, Map<NodeId, Millis>>();
  /** True if this node was in touch with a quorum at its last check. */
  quorate = true;
  /** When this node last came back in touch with a quorum. */
  quorateSince: Millis = -Infinity;
}

/** What the operating system has said: `deaths.ts`. */
export class Deaths {
  /** The nodes of the configuration whose deaths are confirmed and count. */
  readonly confirmed = new Set<NodeId>();
  /** When this node next asks the system about deaths. */
  confirmAt: Millis = -Infinity;
  /** When this node may probe its machine again, and what it found there last. */
  lookAt: Millis = -Infinity;
  lastLook: { readonly found: Found; readonly at: Millis } | null = null;
}

/** The connections by which this node tests others: `liveness-connections.ts`. */
export class Probing {
  /** The addresses to which this node wants liveness connections. */
  livenessAddresses: readonly string[] = [];
  /** When this node next probes an absent node's address, and when it last found nobody there. */
  readonly probes = new Map<string, { dueAt: Millis; desertedAt: Millis }>();
}

/** What a node knows of the process of a missing node. */
export interface Fate {
  /** The identity by which its machine's system knows it; '' if this node has not learned that. */
  process: string;
  hasEnded: boolean;
}

/** Which missing processes have ended: `fates.ts`. */
export interface Fates {
  readonly known: Map<NodeId, Fate>;
  /** When this node next asks its system, and when it next tells the others. */
  askAt: Millis;
  tellAt: Millis;
}

/** When a heartbeat is due: `heartbeat.ts`. Whoever multicasts or has news notes that here. */
export interface Beats {
  lastMulticast: Millis;
  lastHeartbeat: Millis;
  /** The delay of this process that its last heartbeat has named. */
  toldLag: Millis;
  /** True if this node has news for the others, so that a heartbeat is due at once. */
  news: boolean;
}

/** This node's part in relaying signs of life: `relaying.ts` and `exemptions.ts`. */
export class Relay {
  /** The first of the present run of relayed configurations; null if the present one is not relayed. */
  since: ConfigNumber | null = null;
  /** True once no node that watches this one can be in a configuration before `since`. */
  isKnown = false;
  /** Another node may expect heartbeats until this time. */
  wantedUntil: Millis = -Infinity;
  /** Until when this node stays silent although it has voted for the oldest node's departure; null if it has not. */
  succeededBy: Millis | null = null;
  /** When this node's next alarm is due; Infinity while it needs no heartbeats. */
  alarmAt: Millis = Infinity;
  /** When this node's next answer is due. */
  answerAt: Millis = -Infinity;
  /** The time of the latest sign of life that polls have given of this node. */
  namedAt: Millis = -Infinity;
  /** The polls in a row that should have named this node, and the latest round whose answers the last poll named. */
  unnamed = 0;
  latestNamed = -1;
  /** At the oldest node: its last polls, when the next is due, and the last poll that each node has answered since. */
  readonly polls: LivenessPoll[] = [];
  pollAt: Millis = -Infinity;
  readonly answers = new Map<Incarnation, number>();
}

/** This node as a holder and a grantor of leases: `lease.ts`. What it has of each other node is in that one's `Peer`. */
export class Leasing {
  /** Until when this node renews its lease, and when it asks next. */
  wantedUntil: Millis = -Infinity;
  askAt: Millis;
  /** Grants of requests up to this time do not count. */
  voidedAt: Millis = -Infinity;
  /** Until when nodes that do not know of this one may have a lease. */
  blindUntil: Millis;
  /** Until when this node grants nothing, because it waits for its grants to run out. */
  withheldUntil: Millis = -Infinity;
  /** The configuration in which this node has no lease and grants none, because of what it has proposed. */
  closedIn: ConfigNumber = 0;

  constructor(now: Millis) {
    this.askAt = now;
    this.blindUntil = now + leaseMillis;
  }
}

/** A notice of exclusion: the incarnation that is to be excluded, its last configuration, and the groups that go on. */
export interface Notice {
  readonly incarnation: Incarnation;
  readonly number: ConfigNumber;
  readonly groups: readonly GroupId[];
  /** True if an operator has ended the lineage. */
  readonly isFinal: boolean;
}

/** A notice that this node leaves for another. It is posted again from `dueAt` on, unless the letterbox has it. */
export interface Posting {
  readonly notice: Notice;
  /** Tells the answers for different notices apart. */
  readonly serial: number;
  dueAt: Millis;
  isPosted: boolean;
  /** True if the log already says that it could not be posted. */
  isTold: boolean;
}

/** The notices of exclusion that this node leaves and finds: `notices.ts`. */
export class Notices {
  /** The notices for the nodes that this one is about to exclude. */
  readonly postings = new Map<NodeId, Posting>();
  /** The number of the last of them. */
  serial = 0;
  /** What others have left for this incarnation. */
  found: Notice | null = null;
  /** True if this incarnation ends because all others have died (`sole-survivor.ts`). */
  isAlone = false;
}
