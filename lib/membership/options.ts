/** The options of a node that the control plane reads. */
import type { ConfigNumber, DomainId, Millis, NodeId } from '../ids.js';
import type { Authorize } from './authorizing.js';
import type { Fate } from './parts.js';
import type { Sequel } from './phase.js';
import type { Votes } from './restart/votes-form.js';
import type { Rules, Profile } from './configuration.js';
import type { DetectorTimeouts } from './detector.js';

/** What one incarnation of a process passes to the next: see `restart/votes.ts`. */
export interface FormerIncarnation extends Sequel {
  /** The acceptor state; null if the folder keeps it. */
  readonly votes: Votes | null;
  /** True if the history that the process belongs to has confirmed writes. */
  readonly isWritten: boolean;
  /** What it knows of missing processes. */
  readonly fates: ReadonlyMap<NodeId, Fate>;
}

/** The profile of a node, the times of its detector, and the rules that all nodes of its domain have to state alike. */
export interface ControlOptions extends Profile, Omit<DetectorTimeouts, 'judgesMute'>, Pick<Rules, 'quorum'> {
  /**
   * In a domain of more nodes than this, with confirmed deaths, the oldest relays the others' signs of life. In a view
   * of more members than this, the sequencer aggregates the ack vectors.
   */
  readonly relayAbove: number;
  /** How long a node looks for a domain before it bootstraps one. */
  readonly discovery: Millis;
  /** How long it looks where the system cannot tell whether there is a process that merely stalls. */
  readonly discoveryMax: Millis;
  /** True if the transport reaches only this machine. */
  readonly isLocal?: boolean;
  /**
   * Called just before a node with a folder bootstraps a domain. True if no other folder of its directory knows a
   * configuration. The host then keeps other nodes from getting that answer until it has written this batch's votes.
   */
  readonly claimsDirectory?: () => boolean;
  /** True if this machine shows members of the domain, stalled or not, and none with the data directory of this id. */
  readonly showsOnlyOtherDirectories?: (id: string) => boolean;
  /** Decides which nodes may join. */
  readonly authorize: Authorize;
  /**
   * Draws a nonce above zero that nobody can guess. A node that wants to join has to echo it, and so shows that it is
   * at the address that it gives.
   *
   * Null: no node has to do so. That is right under a key, which proves the address already, and within one machine.
   */
  readonly challenge: (() => number) | null;
  /** True if the node bootstraps its domain at once, without discovery, because an operator has forced it on. */
  readonly bootstraps: boolean;
  /** What the last incarnation of this process has passed on, if there was one. */
  readonly former?: FormerIncarnation | undefined;
  /** Only for the core of a component: the id of the component, should this core bootstrap one. */
  readonly lineage?: DomainId;
  /** Only for the core of a component: this incarnation's last configuration in each earlier lineage, by tag. */
  readonly memberships?: ReadonlyMap<number, ConfigNumber>;
  /** The seed for the few things that the node draws by chance (who retries first). */
  readonly seed: number;
}

/** The rules that this node wants for its domain. */
export function rulesOf({ options }: { readonly options: ControlOptions }): Rules {
  const { quorum, heartbeat, timeout } = options;
  return quorum === 'majority'
    ? { quorum, heartbeat: 0, timeout: 0 }
    : { quorum, heartbeat: Math.round(heartbeat), timeout: Math.round(timeout) };
}
