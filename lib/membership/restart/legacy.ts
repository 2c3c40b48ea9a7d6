/** A node gets a state together with the ledger: as a joiner, as a restarted node that knew less, or as a survivor. */
import type { Millis } from '../../ids.js';
import { onDecrees, onForgotten } from '../catching-up.js';
import { end, unicast, type Membership, type Outputs } from '../control.js';
import { changedSince } from '../decree-log.js';
import { enter } from '../learning.js';
import { refuseDirectory } from '../meeting.js';
import { keepsLedger, nodeOf, type Change } from '../state.js';
import { isForming } from './ending.js';
import { addUnknown, followInLedger, type Ledger } from './ledger.js';
import { hasForked, isOutside, moveOn, type Legacy } from './votes.js';

/** Takes in a state. It lets this node in if it contains the node. */
export function takeLegacy(m: Membership, legacy: Legacy, now: Millis, out: Outputs): void {
  if (!isOutside(m)) return takeAsMember(m, legacy, now, out);
  const { state, decrees } = legacy;
  const known = m.estate?.state ?? null;
  const offeredTo = m.phase.kind === 'joining' ? m.phase.domain : known?.id;
  if ((offeredTo ?? state.id) !== state.id || state.number < (known?.number ?? 0)) return;
  if (known !== null && hasForked(m, decrees)) return refuseDirectory(m, known, state.id, out);
  if (nodeOf(state, m.id) !== undefined) {
    if (offeredTo !== undefined) enterWith(m, legacy, now, out);
  } else if (m.estate !== null && state.number !== known?.number && !m.ledger.ended.includes(state.id)) {
    // nodes that give such a state up would otherwise hand it back to each other for ever
    if (known === null && isForming(m, state)) return;
    moveOn(m, m.estate, legacy, now);
    const isOwn = (change: Change) => change.kind === 'join' && change.incarnation === m.options.incarnation;
    if (changedSince([...decrees], 0, isOwn))
      end(m, { kind: 'restart', why: 'this life was in the domain already' }, out);
  }
}

/** Enters the domain. If this node brings durable groups from another founding, it tells the other nodes of them. */
function enterWith(m: Membership, { state, decrees, ledger }: Legacy, now: Millis, out: Outputs): void {
  const { estate } = m;
  if (estate?.state) followInLedger(m.ledger, estate.state, state);
  if (estate && [...ledger.rolls.values()].some(({ isWhole }) => !isWhole)) estate.hasLostVotes = false;
  const isNews = addUnknown(ledger, m.ledger, true);
  m.ledger = ledger;
  enter(m, state, decrees, now, out);
  if (isNews) spread(m, ledger, out);
}

function spread({ state, id }: Membership, ledger: Ledger, out: Outputs): void {
  if (state === null) return;
  for (const node of state.nodes) {
    if (node.id !== id && keepsLedger(node)) unicast(node, { kind: 'legacy', state, decrees: [], ledger }, out, true);
  }
}

/** A member learns the decrees that it lacks. If they do not reach back to its state, it can only start anew. */
function takeAsMember(m: Membership, { state, decrees, ledger }: Legacy, now: Millis, out: Outputs): void {
  if (m.state?.id !== state.id) return;
  onDecrees(m, decrees, now, out);
  addUnknown(m.ledger, ledger, true);
  if (decrees.length > 0 && !m.quorate)
    onForgotten(m, { kind: 'forgotten', domain: state.id, number: state.number, member: 'out' }, out);
}
