/**
 * Recovered acceptor state: the Paxos state of earlier incarnations, and the progress of the recovery round that uses
 * it.
 *
 * One folder on disk is one acceptor. It votes for all incarnations that have held it, and for those whose votes it has
 * taken over (P6). A process without a folder is one too, for its own incarnations (J13). The promise and the vote
 * themselves are in the control plane's `instance`, before and after the node is in the domain.
 */
import type { DomainId, Incarnation, Millis, NodeId } from '../../ids.js';
import type { Acceptor, Ballot } from '../consensus.js';
import type { Voice } from '../quorum.js';
import type { ConfigChange, Config, Profile, Rules } from '../configuration.js';

/** What a node says of itself in a recovery round. It is also an offer to join. */
export interface Caller extends Profile {
  readonly rules: Rules;
}

/** A node's answer in a recovery round: the incarnations of the configuration for which it votes, and its votes. */
export interface Presence extends Voice, Readonly<Acceptor> {
  readonly who: Caller;
  /** True if the node is in no domain, and wants to join this one. */
  readonly isOutside: boolean;
}

/** The part of the control plane that takes part in recovery rounds. */
export class RecoveredState {
  /** True if a folder keeps the votes. */
  isOnDisk = false;
  /** True if this incarnation has taken over any votes from a folder. */
  hasTaken = false;
  /** The dead incarnations for which this node votes, oldest first. */
  incarnations: readonly Incarnation[] = [];
  /** The newest configuration that this node knows while it is in no domain, and the changes that led to it. */
  config: Config | null = null;
  configChanges: readonly ConfigChange[] = [];
  /** The nodes that have lately answered in that configuration, and when. */
  readonly present = new Map<NodeId, Presence & { readonly at: Millis }>();
  /** This node's ballot. It has no configuration change during the first phase. */
  attempt: { readonly ballot: Ballot; readonly configChange: ConfigChange | null } | null = null;
  /** When this node began to wait, when it calls next, and when it next says in the log for whom it waits. */
  since: Millis;
  callAt: Millis;
  tellAt: Millis;
  /** True once the recovery round has been in vain for a while. */
  isWaiting = false;
  /** Since when this node takes its lineage to have ended; null if it does not. */
  overSince: Millis | null = null;
  /** Since when a living process of the same directory is known to hold a configuration; null if none does. */
  heldElsewhereSince: Millis | null = null;
  /** The lineages of those configurations. */
  lineagesHeldElsewhere: readonly DomainId[] = [];
  /** True if votes are damaged, and nothing else tells which durable groups there have been. */
  hasLostVotes = false;
  /** True if the folder says that a domain of voters had writes. Those in memory may be gone. */
  hadWrites = false;
  /** True once this node has given its domain up. Its votes are void then. */
  isGivenUp = false;
  /** What the disk holds; null if the votes have to be written in any case. */
  kept: (Acceptor & { readonly config: Config | null }) | null = null;

  constructor(now: Millis) {
    this.since = this.callAt = this.tellAt = now;
  }
}

/** Forgets the ballot and the answers of the current recovery round. */
export function dropRound(recovered: RecoveredState): void {
  recovered.attempt = null;
  if (recovered.present.size > 0) recovered.present.clear();
}
