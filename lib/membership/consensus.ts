/**
 * Agreement on one configuration change: single-decree Paxos (Lamport, "Paxos Made Simple"). There is one instance for
 * each configuration number. Its acceptors are the nodes of the configuration before it.
 *
 * A ballot is a round and the proposer's rank. Round 0 belongs to the oldest node, which needs no first phase: nobody
 * can have voted before. Hence in round 0:
 *
 * - The oldest node proposes one value, and changes that arrive later wait for the next configuration change.
 * - An acceptor that has promised a higher ballot refuses. An oldest node that has promised one does not even propose.
 *
 * Any other node takes over with a higher round and both phases. It adopts the value of the highest ballot that it
 * finds, unchanged, since that value may be decided already. It does so even if the value excludes the proposer itself
 * or a node that can be heard.
 */
import type { ConfigNumber, NodeId } from '../ids.js';
import type { ConfigChange } from './configuration.js';

/** Ballots are ordered by round, then by rank. */
export interface Ballot {
  readonly round: number;
  readonly rank: number;
}

/** A vote: the value of a ballot. */
export interface Vote {
  readonly ballot: Ballot;
  readonly configChange: ConfigChange;
}

/** What an acceptor must never forget. A node that forgets it comes back under a new identity. */
export interface Acceptor {
  /** The acceptor votes in no ballot below this one. */
  promised: Ballot;
  accepted: Vote | null;
}

/** What a proposer is doing. */
export type Proposer =
  | { readonly kind: 'idle' }
  | {
      readonly kind: 'preparing';
      readonly ballot: Ballot;
      /** The nodes that have promised, each with the vote that it had given before. */
      readonly promises: Map<NodeId, Vote | null>;
    }
  | {
      readonly kind: 'proposing';
      readonly ballot: Ballot;
      readonly configChange: ConfigChange;
      readonly votes: Set<NodeId>;
    };

/** One node's state in the Paxos instance for one configuration change. */
export interface Instance {
  readonly number: ConfigNumber;
  readonly acceptor: Acceptor;
  proposer: Proposer;
  /** The highest round of which this node has heard. */
  round: number;
}

/** The oldest node's own ballot. */
export const firstBallot: Ballot = { round: 0, rank: 0 };

/** An instance in which nothing has happened yet. */
export function createInstance(number: ConfigNumber): Instance {
  return { number, acceptor: { promised: firstBallot, accepted: null }, proposer: { kind: 'idle' }, round: 0 };
}

/** Negative, zero or positive, as `a` is below, equal to or above `b`. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.round - b.round || a.rank - b.rank;
}

/** Phase one at an acceptor: true if it promises. */
export function promise(instance: Instance, ballot: Ballot): boolean {
  if (compareBallots(ballot, instance.acceptor.promised) < 0) return false;
  instance.acceptor.promised = ballot;
  preempt(instance, ballot);
  return true;
}

/** Phase two at an acceptor: true if it accepts. */
export function accept(instance: Instance, { ballot, configChange }: Vote): boolean {
  if (!promise(instance, ballot)) return false;
  instance.acceptor.accepted = { ballot, configChange };
  return true;
}

/** True if the oldest node may still use its round without a first phase. */
export function mayProposeAtOnce(instance: Instance): boolean {
  return instance.proposer.kind === 'idle' && instance.round === 0 && instance.acceptor.accepted === null;
}

/** A ballot of this rank, above all ballots of which this node has heard. */
export function nextBallot(instance: Instance, rank: number): Ballot {
  return { round: instance.round + 1, rank };
}

/** The accepted value with the highest ballot, which a proposer must adopt; null if it is free to choose. */
export function valueToCarry(promises: ReadonlyMap<NodeId, Vote | null>): ConfigChange | null {
  let highest: Vote | null = null;
  for (const vote of promises.values()) {
    if (vote !== null && (highest === null || compareBallots(vote.ballot, highest.ballot) > 0)) highest = vote;
  }
  return highest?.configChange ?? null;
}

/**
 * Takes in another node's ballot. If it is higher than this node's own, the own proposal will not pass, and this node
 * gives it up. True if it did.
 */
export function preempt(instance: Instance, ballot: Ballot): boolean {
  instance.round = Math.max(instance.round, ballot.round);
  if (instance.proposer.kind === 'idle' || compareBallots(ballot, instance.proposer.ballot) <= 0) return false;
  instance.proposer = { kind: 'idle' };
  return true;
}
