/**
 * Giving a founding up: the node will never vote in it again, and is free to found or join another. That is always
 * safe for durable groups, because a stricter rule holds for their logs from then on (P9).
 */
import { end, log, type Forced, type Membership, type Outputs } from '../control.js';
import type { DomainState } from '../state.js';
import { closeLedger, noteEnded } from './ledger.js';

/**
 * Makes this node's votes void; the caller ends the life. `yielded`: other nodes may still bring the founding back.
 * `ended`: they shall not. `forced`: an operator has also given up the disks that are missing.
 */
export function voidVotes(m: Membership, state: DomainState, how: 'yielded' | 'ended' | 'forced'): void {
  if (m.estate === null) return;
  closeLedger(m.ledger, state, how === 'forced');
  if (how !== 'yielded') noteEnded(m.ledger, [state.id]);
  m.estate.isGivenUp = true;
  m.estate.kept = null;
}

/** Stops waiting for a founding to come back, and ends this life, which may have been offered to it. */
export function giveUpFounding(m: Membership, state: DomainState, why: string, out: Outputs, forced?: Forced): void {
  voidVotes(m, state, forced ? 'forced' : 'ended');
  log(out, forced ? 'error' : 'info', why, { founding: state.id, number: state.number });
  end(m, { kind: 'restart', why, ...(forced ? { forced } : {}) }, out);
}
