/**
 * Giving a founding up: the node will never vote in it again, and is free to found or join another. That is always
 * safe for durable groups, because a stricter rule holds for their logs from then on (P9).
 */
import type { DomainId, Millis } from '../../ids.js';
import { founderOf, end, log, type Forced, type Membership, type Outputs } from '../control.js';
import type { DomainState } from '../state.js';
import { closeLedger, noteEnded } from './ledger.js';

/**
 * Makes this node's votes void; the caller ends the life. Others must not wait for these votes, so the founding
 * counts as ended. `forced`: an operator has also given up the disks that are missing.
 */
export function voidVotes(m: Membership, state: DomainState, how: 'ended' | 'forced'): void {
  if (m.estate === null) return;
  closeLedger(m.ledger, state, how === 'forced');
  noteEnded(m.ledger, [state.id]);
  m.estate.isGivenUp = true;
  m.estate.kept = null;
}

/** Stops waiting for a founding to come back, and ends this life, which may have been offered to it. */
export function giveUpFounding(m: Membership, state: DomainState, why: string, out: Outputs, forced?: Forced): void {
  voidVotes(m, state, forced ? 'forced' : 'ended');
  log(out, forced ? 'error' : 'info', why, { founding: state.id, number: state.number });
  end(m, { kind: 'restart', why, ...(forced ? { forced } : {}) }, out);
}

/**
 * True if a member must not give way to another domain: its own has durable groups, and a roll call may need its votes
 * (P10). It gives way to an older domain with durable groups, and when it is told that its own has ended.
 */
export function holdsOut(m: Membership, own: DomainId, other: DomainId, now: Millis): boolean {
  if (m.estate === null || m.ledger.rolls.size === 0 || now - m.estate.endedAt < m.options.timeout) return false;
  return !m.sightings.get(other)?.isKeeping || founderOf(own) < founderOf(other);
}

/** True if a domain with durable groups runs, to which this founding would give way as soon as it came back. */
export function isOutranked(m: Membership, own: DomainId, now: Millis): boolean {
  return [...m.sightings].some(
    ([id, { size, isKeeping }]) => id !== own && size > 0 && isKeeping && !holdsOut(m, own, id, now),
  );
}
