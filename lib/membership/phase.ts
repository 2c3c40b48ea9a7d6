/**
 * The life cycle of an incarnation, as a state machine. Only this file assigns the phase, and no phase comes twice.
 *
 * ```text
 * discovering --(hears a domain)--> joining --(is admitted)--> member --(is removed)--> departing --> over
 *      '------(hears none: bootstraps one; or recovers its own)---^
 * ```
 *
 * Every phase may also end in `over`. A process then goes on as a new incarnation, unless it has left or was refused.
 * `bootstrap.ts` has the steps of the first two phases, and `learning.ts` those of the last two. A node that has
 * recovered acceptor state also runs recovery rounds (`restart/`), in any of the first three.
 */
import type { ConfigNumber, DomainId, Incarnation, Millis } from '../ids.js';
import type { Found } from './found.js';
import type { ControlOutput } from './outputs.js';
import type { Holder, NodeInfo } from './configuration.js';
import type { DiscoveredDomain } from './peers.js';

/** The phase of an incarnation. */
export type Phase = Discovering | Joining | InDomain | Departing | Over;

/** The node says hello, and listens for a domain. */
export class Discovering {
  readonly kind = 'discovering';
  /** When the node began to listen. */
  readonly begunAt: Millis;
  /** When the node began to listen, plus the time for which its process has stalled. */
  since: Millis;
  /** When this node last heard of a domain, or began to listen. */
  domainHeardAt: Millis;
  /** When the node's next turn is due, and its next hello. */
  lookAt: Millis;
  helloAt: Millis;
  /** When this node last heard each of the others that look for a domain. */
  readonly candidates = new Map<Incarnation, Millis>();
  localProbe: LocalProbe;
  /** Set once this node has heard one of another packet version that was there first: see `other-versions.ts`. */
  declare otherVersion?: { readonly version: number; readonly heardAt: Millis };

  constructor(now: Millis) {
    this.begunAt = this.since = this.domainHeardAt = this.lookAt = this.helloAt = now;
    this.localProbe = { found: 'silence', since: now, isTold: false };
  }
}

/**
 * What this machine shows of other processes that have the domain open, and since when. `silence`: the machine cannot
 * tell.
 */
interface LocalProbe {
  readonly found: Found;
  readonly since: Millis;
  /** True if the log already says that this node waits for such a process. */
  isTold: boolean;
}

/**
 * The node offers this incarnation to one domain, which may admit it before the node knows. So the incarnation never
 * bootstraps a domain or offers itself to another: it would be in two at once (D9).
 */
export interface Joining {
  readonly kind: 'joining';
  readonly domain: DomainId;
  /** The number of the domain's configuration at the first offer. */
  readonly seen: ConfigNumber;
  /** When this node last heard of any domain. */
  domainHeardAt: Millis;
  /** When the next offer is due, and how many turns there have been. */
  offerAt: Millis;
  offers: number;
  /** The challenge that the domain has sent to this node's address for it to echo; 0 if there is none. */
  proof: number;
  /** If the domain fell silent: the result of the last probe of the proposer's address, and its time. */
  readonly contact: { address: string; probeAt: Millis; found: Found | null; at: Millis };
}

/** The node is in its configuration. */
export interface InDomain {
  readonly kind: 'member';
  /** The operator's order that this node is carrying out, if any. */
  forcing: Forcing | null;
}

/** An operator's order to go on without a quorum, while it is being carried out. */
interface Forcing {
  readonly nodes: readonly string[];
  /** The node that has to bootstrap the domain anew. */
  readonly bootstrapper: NodeInfo;
  /** When this node tells the bootstrapper again. */
  at: Millis;
  readonly until: Millis;
}

/** A configuration change has removed the node. It may be the only one alive that knows, so it passes the change on. */
interface Departing {
  readonly kind: 'departing';
  readonly cause: 'left' | 'excluded';
  readonly why: string;
  readonly since: Millis;
}

/** The node sends nothing any more. */
interface Over {
  readonly kind: 'over';
  /** Set if the node has abandoned its lineage. */
  readonly sequel: Sequel | undefined;
}

/** What an abandoned lineage leaves to the next. */
export interface Sequel {
  /** The next lineage waits for these holders. */
  readonly holders: readonly Holder[];
  /** True if this process bootstraps it. */
  readonly bootstraps: boolean;
  /** The last lineage without writes that this process has given up as its only member (J13). */
  readonly dissolved?: DomainId | undefined;
}

/** What a transition needs of the control plane. For everybody else, `phase` is read-only. */
interface Phased {
  phase: Phase;
  wakeAt: Millis;
  readonly outputs: ControlOutput[];
  readonly leavingSince: Millis | null;
}

/** The node has chosen a domain. */
export function becomeJoining(
  m: Phased,
  { domainHeardAt }: Discovering,
  found: DiscoveredDomain,
  now: Millis,
): Joining {
  const { id: domain, number: seen } = found;
  const contact = { address: '', probeAt: now, found: null, at: now };
  return (m.phase = { kind: 'joining', domain, seen, domainHeardAt, offerAt: now, offers: 0, proof: 0, contact });
}

/** The node has its first configuration. */
export function becomeMember(m: Phased): void {
  m.phase = { kind: 'member', forcing: null };
}

/** The node has learned of a configuration without it. */
export function becomeDeparting(m: Phased, cause: Departing['cause'], why: string, now: Millis): void {
  m.phase = { kind: 'departing', cause, why, since: now };
}

/** How an incarnation ends. */
type LastOutput = ControlOutput & { kind: 'left' | 'restart' | 'refused' };

/** Ends this incarnation. */
export function end(m: Phased, output: LastOutput, sequel?: Sequel): void {
  m.phase = { kind: 'over', sequel };
  m.wakeAt = Infinity;
  m.outputs.push({ kind: 'tether', to: [] }, output);
}

/** Like {@link end}, but if the node was told to leave, any end completes the leave. */
export function endOrLeave(m: Phased, output: LastOutput, sequel?: Sequel): void {
  end(m, m.leavingSince === null ? output : { kind: 'left' }, sequel);
}

/** True if the node is in no domain yet. Only then may it inherit votes. */
export function isOutside({ phase }: Phased): boolean {
  return phase.kind === 'discovering' || phase.kind === 'joining';
}

/** A domain of this name lives, or is about to recover. So a node outside bootstraps none for a while. */
export function noteDomainHeard({ phase }: Phased, now: Millis): void {
  if (phase.kind === 'discovering' || phase.kind === 'joining') phase.domainHeardAt = now;
}
