/** What the control plane knows of other nodes and other domains, as plain data. */
import type { ConfigNumber, Incarnation, Millis, DomainId } from '../ids.js';
import { nodesMax } from '../limits.js';
import { LivenessSignals } from './detector.js';
import type { Change, Profile, Seat } from './configuration.js';

/** What this node knows of another one, inside the domain or outside. */
export class Peer extends LivenessSignals {
  address: string;
  /** Set once the log says that the node's death does not count. */
  declare isDeathLogged?: true;
  /** The tag of the node's domain; 0 while no domain of it is known. An incarnation is never in two domains. */
  tag = 0;
  /** The highest configuration number that the node has shown. */
  number: ConfigNumber = 0;
  /** When this node last heard the other one in no later configuration than its own. */
  sameAt: Millis = -Infinity;
  /**
   * When to send the node the configuration changes that it lacks. Null if it lacks none, or has not been heard since
   * the last ones went out.
   */
  pushAt: Millis | null = null;
  /** The earliest time to send the node configuration changes again: the last ones may still be on their way. */
  pushFrom: Millis;
  /** The earliest time to answer the node's next request for changes: an answer is much larger than a request. */
  answerFrom: Millis;
  /** How often this node has sent it missing configuration changes since its configuration last advanced. */
  pushes = 0;
  /** When the liveness connection to the node last broke; null once this node has heard it a while after that. */
  brokeAt: Millis | null = null;
  /** When the node last reported its suspects. */
  reportedAt: Millis = -Infinity;
  /** The nodes outside the domain that the node heard, by its last heartbeat. */
  strangers: readonly Incarnation[] = [];
  /** How many probes of its address are still due, after its liveness connection broke or another node reported it. */
  probes = 0;
  /** When the next of these probes is due. */
  probeAt: Millis = Infinity;
  /**
   * True if a connection to the node's address has ever succeeded. Only then is a refused connection evidence of a
   * crash.
   */
  reached = false;
  /** When to probe next whether the node can be connected to at all. Infinite while such a probe has no answer. */
  reachAt: Millis = -Infinity;
  /** Until when the node has no exemption, because an alarm has named it. */
  accusedUntil: Millis = -Infinity;
  /** Until when the node's grant of a lease counts here, and until when this node's grant binds this one (`lease.ts`). */
  leasedUntil: Millis = -Infinity;
  grantedUntil: Millis = -Infinity;
  /** The last polls of the node, oldest first; undefined if it has sent none. See `relaying.ts`. */
  polls: LivenessPoll[] | undefined;

  constructor(address: string, now: Millis) {
    super();
    this.address = address;
    this.watchedAt = this.pushFrom = this.answerFrom = now;
  }
}

/** A poll that this node has received or sent. */
export interface LivenessPoll {
  readonly round: number;
  readonly at: Millis;
}

/** A node that wants to join. */
export interface JoinOffer extends Profile {
  readonly seen: ConfigNumber;
  /** The nodes of the domain that the joiner hears. */
  hears: ReadonlySet<Incarnation>;
  /** The earlier incarnations whose votes the joiner has. */
  inherits: readonly Incarnation[];
  readonly firstAt: Millis;
  lastAt: Millis;
}

/** The changes that a node has requested, and the configuration in which it did. */
export interface ChangeRequest {
  readonly at: ConfigNumber;
  readonly changes: readonly Change[];
  /** Since when the node has asked to leave the domain; null if it has not. */
  readonly leavingSince: Millis | null;
}

/** Another domain of the same name, of which this node has heard. */
export class DiscoveredDomain {
  size = 0;
  number: ConfigNumber = 0;
  /** The domain's proposer, once a node has named it. */
  contact: Seat | null = null;
  heardAt: Millis = -Infinity;
  /** When one of its nodes last said that it is in touch with a quorum, and in which configuration. */
  runningAt: Millis = -Infinity;
  runningIn: ConfigNumber = 0;
  /** Null before its first heartbeat, and for a component. */
  precedence: Precedence | null = null;
  /** True if the domain has lasted for ten timeouts. */
  isEstablished = false;
  /** Since when that domain has had precedence over this node's own, not counting long silences; null if it has not. */
  strongerSince: Millis | null = null;
  /** When that domain last showed that it has precedence; -Infinity if it never has. */
  strongerAt: Millis = -Infinity;

  constructor(readonly id: DomainId) {}
}

/** What counts when domains meet, in this order. At a tie the older domain wins. */
export interface Precedence {
  /** True if the domain has confirmed writes. */
  readonly isWritten: boolean;
  /** True if a majority of a stated number of voters runs in it. No other lineage can run beside it. */
  readonly isMajority: boolean;
  /** True if it may have groups. */
  readonly isComplete: boolean;
  /** The number of its nodes; 0 if too many of them have ended for it to go on. */
  readonly nodes: number;
}

/** A precedence as a number that orders precedences. */
export function scoreOf({ isWritten, isMajority, isComplete, nodes }: Precedence): number {
  return (4 * Number(isWritten) + 2 * Number(isMajority) + Number(isComplete)) * (nodesMax + 1) + nodes;
}
