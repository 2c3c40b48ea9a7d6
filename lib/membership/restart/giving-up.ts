/**
 * Giving a founding up: the node will never vote in it again, and is free to found or join another. That is always
 * safe for durable groups, because a stricter rule holds for their logs from then on (P9). Groups in memory are safe
 * because the next founding waits for the holders of the last (H4).
 */
import type { DomainId, Millis } from '../../ids.js';
import { end, type Forced, type Membership, type Outputs } from '../control.js';
import { founderOf } from '../domain-ids.js';
import { asHolder, holdersOf, keepsRoster } from '../roster.js';
import type { DomainState, Holder } from '../state.js';
import { createEstate } from './estate.js';
import { closeLedger, noteEnded } from './ledger.js';

/** How a node gives its founding up. */
interface Ending {
  readonly why: string;
  /** True if the node's word that the founding has ended may make others give it up too. */
  readonly isFinal: boolean;
  /** Set if an operator has given up the nodes and disks that are missing. */
  readonly forced?: Forced;
  /** True if the node's states belong to a history that has lost against another. */
  readonly isDisplaced?: true;
}

/** Makes this node's votes void, and ends its life. */
export function giveUp(m: Membership, state: DomainState, { isFinal, ...ending }: Ending, out: Outputs): void {
  const estate = (m.estate ??= createEstate(0));
  closeLedger(m.ledger, state, ending.forced !== undefined);
  if (isFinal) noteEnded(m.ledger, [state.id]);
  estate.isGivenUp = true;
  estate.kept = null;
  if (m.phase.kind === 'member') out.push({ kind: 'excluded', why: ending.why, state });
  end(m, m.leavingSince === null || ending.forced ? { kind: 'restart', ...ending } : { kind: 'left' }, out);
}

/** The nodes of a founding that may have states in memory: its holders, and the nodes of its last state. */
export function holdersAtEnd(state: DomainState): readonly Holder[] {
  const end = { founder: founderOf(state.id), last: state.number };
  return [...holdersOf(state), ...state.nodes.flatMap((node) => asHolder(node, state.groups, end))];
}

/** Gives up a founding that cannot go on, in favour of one that continues its history. `founds`: this node founds it. */
export function endFounding(m: Membership, state: DomainState, why: string, founds: boolean, out: Outputs): void {
  m.sequel = { holders: holdersAtEnd(state), founds };
  giveUp(m, state, { why, isFinal: true }, out);
}

/** Gives up a founding in favour of a stronger one. A founding that never had groups has only passed a history on. */
export function giveWay(m: Membership, state: DomainState, why: string, out: Outputs): void {
  const isDisplaced = m.isWritten && (m.complete || m.state === null);
  // a founding without writes may have some elsewhere by now, so nobody else is told to give it up
  const isFinal = isDisplaced || !keepsRoster(state) || m.ledger.rolls.size > 0;
  m.isWritten &&= !isDisplaced;
  m.sequel = { holders: m.isWritten ? holdersOf(state) : [], founds: false };
  giveUp(m, state, { why, isFinal, ...(isDisplaced ? { isDisplaced } : {}) }, out);
}

/**
 * Beside an earlier release: true if a member must not give way to another domain, since its own has durable groups and
 * a roll call may need its votes (P10). It gives way to an older domain with durable groups, and when it is told that
 * its own has ended.
 */
export function holdsOut(m: Membership, own: DomainId, other: DomainId, now: Millis): boolean {
  if (!m.estate?.isOnDisk || m.ledger.rolls.size === 0 || now - m.estate.endedAt < m.options.timeout) return false;
  return !m.sightings.get(other)?.isKeeping || founderOf(own) < founderOf(other);
}
