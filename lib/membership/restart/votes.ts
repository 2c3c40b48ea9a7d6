/** Votes on disk: what a node writes before it speaks (rule P1), and how it takes over the votes of dead lives (P6). */
import type { Incarnation, Millis } from '../../ids.js';
import { decreesPerMessageMax, inheritedLivesMax, nodesMax } from '../../limits.js';
import { Reader, Writer } from '../../wire/bytes.js';
import { list, nullable, struct, uint, type Of } from '../../wire/schema.js';
import { compareBallots, createInstance, firstBallot } from '../consensus.js';
import { end, founderOf, jittered, wake, type Membership, type Outputs } from '../control.js';
import { tail } from '../decree-log.js';
import { ballotForm, decreeForm, ledgerForm, stateForm, voteForm } from '../messages.js';
import { nodeByIncarnation, type Decree, type DomainState } from '../state.js';
import { createEstate, type Estate } from './estate.js';
import { addUnknown, closeLedger, noteEnded, type Ledger } from './ledger.js';

const votesForm = struct({
  /** The lives for which the folder votes. The last one has written this. */
  lives: list(uint<Incarnation>(), nodesMax + inheritedLivesMax + 1),
  state: nullable(stateForm),
  /** The decrees that led to the state. */
  decrees: list(decreeForm, decreesPerMessageMax),
  /** The promise and the vote on the decree after the state. */
  promised: ballotForm,
  accepted: nullable(voteForm),
  ledger: ledgerForm,
});

/** What a folder remembers of its domain. */
export type Votes = Of<typeof votesForm>;

/** Reads votes as a node has written them. Throws `Malformed`. */
export function readVotes(bytes: Uint8Array): Votes {
  const r = new Reader(bytes);
  const votes = votesForm.read(r);
  r.mustEnd();
  return votes;
}

/** The newest state that this node knows, whether or not it is in the domain. */
export function knownState(m: Membership): DomainState | null {
  return m.state ?? m.estate?.state ?? null;
}

/** The decrees that led to {@link knownState}. */
export function knownDecrees(m: Membership): readonly Decree[] {
  return m.state === null ? (m.estate?.decrees ?? []) : tail(m.log);
}

function votesOf(m: Membership, estate: Estate): Votes {
  const { ledger } = m;
  if (estate.isGivenUp) return { lives: [], state: null, decrees: [], promised: firstBallot, accepted: null, ledger };
  const lives = [...estate.lives, m.options.incarnation];
  return { lives, state: knownState(m), decrees: knownDecrees(m), ...m.instance.acceptor, ledger };
}

/** The votes that have to be on disk before this node sends or delivers anything more; null if the disk has them. */
export function votesToKeep(m: Membership): Uint8Array | null {
  const { estate } = m;
  if (estate === null) return null;
  const { kept } = estate;
  const { promised, accepted } = m.instance.acceptor;
  const state = knownState(m);
  if (kept?.state === state && kept.accepted === accepted && compareBallots(kept.promised, promised) === 0) return null;
  estate.kept = { state, promised, accepted };
  const w = new Writer();
  votesForm.write(w, votesOf(m, estate));
  return w.take();
}

/** True if the node is in no domain yet. Only then may it inherit votes. */
export function isOutside({ phase }: Membership): boolean {
  return phase.kind === 'seeking' || phase.kind === 'joining';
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
  if (m.estate === null) m.quietUntil = now + m.options.discovery + jittered(m, m.options.heartbeat / 4);
  const estate = (m.estate ??= createEstate(now));
  estate.heldElsewhereSince = others.some(({ state }) => state !== null) ? (estate.heldElsewhereSince ?? now) : null;
  for (const { state, ledger } of others) {
    if (state !== null) closeLedger(ledger, state, false);
    addUnknown(m.ledger, ledger);
  }
  estate.hasLostVotes ||= isDamaged && [m, ...taken].every(({ ledger }) => ledger.rolls.size === 0);
  if (taken.length === 0) return;
  merge(m, estate, [votesOf(m, estate), ...taken], now);
  if (m.phase.kind === 'joining' && estate.state !== null && estate.state.id !== m.phase.domain) {
    end(m, { kind: 'restart', why: `it has taken over votes of the founding ${estate.state.id}` }, out);
  }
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
  const isIn = (life: Incarnation) => newest !== undefined && nodeByIncarnation(newest.state, life) !== undefined;
  estate.lives = [...lives]
    .sort((a, b) => a - b)
    .filter((life, i) => i >= lives.size - inheritedLivesMax || isIn(life));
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

/** Takes up a later state while this node is in no domain. It has not voted on the decree after that state. */
export function moveOn(m: Membership, estate: Estate, { state, decrees, ledger }: Legacy, now: Millis): void {
  addUnknown(ledger, m.ledger);
  m.ledger = ledger;
  m.instance = createInstance(state.number + 1);
  estate.state = state;
  estate.decrees = decrees;
  estate.attempt = null;
  estate.present.clear();
  estate.callAt = now;
  wake(m, now);
}
