/**
 * Persistent acceptor state: what a node writes before it speaks (P1), and how it takes over that of dead incarnations
 * (P6). A process without a disk keeps the same in memory, from one incarnation to the next (J13). So it bootstraps no
 * second domain after an exclusion, and it still votes for its seat.
 */
import { incarnationOf, type Incarnation, type Millis } from '../../ids.js';
import { inheritedLivesMax } from '../../limits.js';
import { holdUntil } from '../backoff.js';
import { compareBallots, createInstance, firstBallot } from '../consensus.js';
import { jittered, wake, type Membership } from '../control.js';
import { tail } from '../decree-log.js';
import { founderOf } from '../domain-ids.js';
import { isSameDecree } from '../forms.js';
import type { FormerLife } from '../options.js';
import type { Outputs } from '../outputs.js';
import { end, type Sequel } from '../phase.js';
import { keepsRoster, seatsOf } from '../roster.js';
import type { Decree, DomainState } from '../state.js';
import { createEstate, dropRound, type Estate } from './estate.js';
import { addUnknown, closeLedger, noteEnded, type Ledger } from './ledger.js';
import type { Votes } from './votes-form.js';

/** The newest state that this node knows, whether or not it is in the domain. */
export function knownState(m: Membership): DomainState | null {
  return m.state ?? m.estate?.state ?? null;
}

/** The decrees that led to {@link knownState}. */
export function knownDecrees(m: Membership): readonly Decree[] {
  return m.state === null ? (m.estate?.decrees ?? []) : tail(m.log);
}

/** True if the directory knows another decree of the same number. Only a copy of a directory can vote for both (P10). */
export function hasForked(m: Membership, decrees: readonly Decree[]): boolean {
  if (!m.estate?.isOnDisk || m.ledger.rolls.size === 0) return false;
  const known = m.state === null ? m.estate.decrees : m.log;
  const first = known[0]?.number ?? 0;
  return decrees.some((decree) => {
    const own = known[decree.number - first];
    return own !== undefined && !isSameDecree(own, decree);
  });
}

/** What this node must not forget. */
export function votesOf(m: Membership, estate: Estate): Votes {
  const state = knownState(m);
  // an earlier release tells nobody of writes, and this node may have to go back to it
  const isUnwritten = m.ledger.rolls.size > 0 && !m.isWritten && (state === null || keepsRoster(state));
  const past = { ledger: m.ledger, ...(isUnwritten && { isUnwritten }) };
  // the lives before a founder knew no state, so they have never voted: another domain may have let one in unawares
  const innocent = m.state !== null && founderOf(m.state.id) === m.options.incarnation ? estate.lives : [];
  if (estate.isGivenUp)
    return { lives: innocent, state: null, decrees: [], promised: firstBallot, accepted: null, ...past };
  const lives = [...estate.lives, m.options.incarnation];
  return { lives, state, decrees: knownDecrees(m), ...m.instance.acceptor, ...past };
}

/** The votes that have to be on disk before this node sends or delivers anything more; null if the disk has them. */
export function votesToKeep(m: Membership): Votes | null {
  const { estate } = m;
  if (!estate?.isOnDisk) return null;
  const { kept } = estate;
  const { promised, accepted } = m.instance.acceptor;
  const state = knownState(m);
  if (kept?.state === state && kept.accepted === accepted && compareBallots(kept.promised, promised) === 0) return null;
  estate.kept = { state, promised, accepted };
  return votesOf(m, estate);
}

/** The votes in a directory. */
export interface Inheritance {
  /** Those of dead lives, and those of living processes. */
  readonly taken: readonly Votes[];
  readonly others: readonly Votes[];
  /** True if there are more, which cannot be read. */
  readonly isDamaged: boolean;
}

/** Takes over the votes of dead lives. */
export function inherit(m: Membership, { taken, others, isDamaged }: Inheritance, now: Millis, out: Outputs): void {
  if (!m.estate?.isOnDisk) listenFirst(m, now);
  const estate = (m.estate ??= createEstate(now));
  estate.isOnDisk = true;
  estate.heldElsewhereSince = others.some(({ state }) => state !== null) ? (estate.heldElsewhereSince ?? now) : null;
  for (const { state, ledger } of others) {
    if (state !== null) closeLedger(ledger, state, false);
    addUnknown(m.ledger, ledger);
  }
  estate.hasLostVotes ||= isDamaged && [m, ...taken].every(({ ledger }) => ledger.rolls.size === 0);
  if (taken.length === 0) return;
  merge(m, estate, [votesOf(m, estate), ...taken], now);
  m.isWritten ||= taken.some(({ ledger, isUnwritten }) => ledger.rolls.size > 0 && !isUnwritten);
  if (m.phase.kind === 'joining' && estate.state !== null && estate.state.id !== m.phase.domain) {
    end(m, { kind: 'restart', why: `it has taken over votes of the founding ${estate.state.id}` }, out);
  }
}

/** What a life that has ended passes on. */
export function formerLifeOf(m: Membership): FormerLife {
  const { estate, isWritten } = m;
  return { votes: estate?.isOnDisk ? null : votesOf(m, estate ?? createEstate(0)), isWritten, ...sequelOf(m) };
}

/** What the next lineage inherits. An incarnation that has never had a configuration passes on what it got. */
export function sequelOf({ phase, state, options }: Membership): Sequel {
  const holders = (state === null && options.former?.holders) || [];
  return (phase.kind === 'over' && phase.sequel) || { holders, founds: false };
}

/** Takes up what the last life has passed on. A voter answers roll calls even if it has inherited nothing. */
export function takeFormerLife(m: Membership, now: Millis): void {
  const { former, founding } = m.options;
  if (founding !== undefined) return;
  if (m.profile.capabilities.voters) m.estate = createEstate(now);
  if (former === undefined) return;
  m.isWritten = former.isWritten;
  if (former.votes === null) return;
  listenFirst(m, now);
  merge(m, (m.estate ??= createEstate(now)), [former.votes], now);
}

/** A domain that runs needs no roll call, so a new life looks for one before it proposes. */
function listenFirst(m: Membership, now: Millis): void {
  holdUntil(m, now + m.options.discovery + jittered(m, m.options.heartbeat / 4));
}

/** Makes one acceptor of several. It has their newest state, and the highest promise and vote in that state. */
function merge(m: Membership, estate: Estate, all: readonly Votes[], now: Millis): void {
  const newest = newestOf(all);
  if (newest !== undefined) moveOn(m, estate, newest, now);
  const { acceptor } = m.instance;
  const lives = new Set<Incarnation>();
  for (const { state, promised, accepted, ledger, lives: own } of all) {
    addUnknown(m.ledger, ledger);
    // the node forgets the votes in other foundings, so it must never speak for those lives, and nobody shall wait for them
    if (state !== null && state.id !== newest?.state.id) {
      noteEnded(m.ledger, [state.id]);
      continue;
    }
    for (const life of own) lives.add(life);
    if (state === null || state.number !== newest?.state.number) continue;
    if (compareBallots(promised, acceptor.promised) > 0) acceptor.promised = promised;
    if (accepted && compareBallots(accepted.ballot, acceptor.accepted?.ballot ?? firstBallot) >= 0)
      acceptor.accepted = accepted;
  }
  m.instance.round = acceptor.promised.round;
  lives.delete(m.options.incarnation);
  const seated = new Set((newest ? seatsOf(newest.state) : []).map(({ id }) => incarnationOf(id)));
  estate.lives = [...lives]
    .sort((a, b) => a - b)
    .filter((life, i) => i >= lives.size - inheritedLivesMax || seated.has(life));
  estate.state = newest?.state ?? null;
  estate.kept = null;
}

/** A state, with what a node needs to go on from it. */
export interface Legacy {
  readonly state: DomainState;
  readonly decrees: readonly Decree[];
  readonly ledger: Ledger;
}

/** The newest state of the oldest founding that has not ended. */
function newestOf(all: readonly Votes[]): Legacy | undefined {
  const ended = new Set(all.flatMap(({ ledger }) => ledger.ended));
  return all
    .flatMap(({ state, decrees, ledger }) =>
      state === null || ended.has(state.id) ? [] : [{ state, decrees, ledger }],
    )
    .sort((a, b) => founderOf(a.state.id) - founderOf(b.state.id) || b.state.number - a.state.number)[0];
}

/** Outside a domain: adopts a later configuration. This node has not voted on the change after that one. */
export function moveOn(m: Membership, estate: Estate, { state, decrees, ledger }: Legacy, now: Millis): void {
  addUnknown(ledger, m.ledger);
  m.ledger = ledger;
  m.instance = createInstance(state.number + 1);
  estate.state = state;
  estate.decrees = decrees;
  dropRound(estate);
  estate.callAt = now;
  wake(m, now);
}

/** The votes say whether the durable groups have writes. */
export function takeWritten(m: Membership): void {
  m.isWritten = true;
  if (m.estate && m.ledger.rolls.size > 0) m.estate.kept = null;
}
