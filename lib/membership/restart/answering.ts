/**
 * The acceptor's and the learner's side of a recovery round: answering calls, and fetching and installing a configuration
 * snapshot. A node that is in touch with a quorum takes no part in a round. Joiners install their snapshot here too.
 */
import { assertNever } from '../../assert.js';
import type { DecreeNumber, DomainId, Millis } from '../../ids.js';
import { nodesMax } from '../../limits.js';
import { numberFor } from '../admitting.js';
import { yieldTurn } from '../backoff.js';
import { mayAnswer, onDecrees, onForgotten } from '../catching-up.js';
import { accept, promise } from '../consensus.js';
import { replyTo, wake, type Membership } from '../control.js';
import { hasJoined } from '../decree-log.js';
import { heartbeatOf } from '../heartbeat.js';
import { isQuorate } from '../judging.js';
import { enter } from '../learning.js';
import { refuseDirectory } from '../meeting.js';
import type { ControlMessageOf, RestartMessage } from '../messages.js';
import type { Sighting } from '../others.js';
import { log, unicast, type Outputs, type Sender } from '../outputs.js';
import { end, isOutside, noteDomainHeard } from '../phase.js';
import { keepsRoster } from '../roster.js';
import { keepsLedger, nodeOf } from '../state.js';
import { endFounding, isForming } from './ending.js';
import type { Caller } from './estate.js';
import { addUnknown, followInLedger, type Ledger } from './ledger.js';
import { callerOf, presenceOf, wayTo } from './presence.js';
import { hasForked, knownDecrees, knownState, moveOn, type Legacy } from './votes.js';

/** Takes in a message of a roll call. */
export function receiveRestart(m: Membership, from: Sender, message: RestartMessage, now: Millis, out: Outputs): void {
  if ('who' in message && !isAllowed(m, from, message.who)) return;
  switch (message.kind) {
    case 'call':
      return onCall(m, message, now, out);
    case 'present':
      return onPresent(m, message, now, out);
    case 'fetch':
      return onFetch(m, message, now, out);
    case 'prove':
      if (!isQuorate(m)) unicast(replyTo(m, from), { ...message, kind: 'fetch', who: callerOf(m) }, out);
      return;
    case 'legacy':
      return takeLegacy(m, message, now, out);
    case 'ended':
      return onEnded(m, message.domain, now, out);
    default:
      return assertNever(message);
  }
}

function onEnded(m: Membership, domain: DomainId, now: Millis, out: Outputs): void {
  const state = knownState(m);
  if (state?.id !== domain || isQuorate(m)) return;
  if (isOutside(m) || (m.phase.kind === 'member' && keepsRoster(state))) {
    const why = 'other nodes have founded the domain anew';
    log(out, m.state === null ? 'info' : 'warn', why, { founding: state.id, number: state.number });
    endFounding(m, state, why, false, out);
  } else if (m.estate) m.estate.endedAt = now;
}

/** Tells a survivor without a quorum if it holds out for a founding that this member knows to have ended. */
export function tellSurvivor(
  m: Membership,
  from: Sender,
  { domain, size }: ControlMessageOf<'heartbeat'>,
  out: Outputs,
): void {
  if (size > 0 || m.state === null || domain === m.state.id || !m.ledger.ended.includes(domain)) return;
  unicast(replyTo(m, from), { kind: 'ended', domain }, out);
}

/**
 * A voter that has writes and knows no state asks for that of a domain with writes, as soon as it hears one. It may never
 * get in, and must not found a domain on its old copies then (J13).
 */
export function fetchSuccessor(
  m: Membership,
  from: Sender,
  domain: DomainId,
  { standing }: Sighting,
  out: Outputs,
): void {
  if (!m.isWritten || !m.profile.capabilities.voters || knownState(m) !== null) return;
  if (!standing?.isWritten || !standing.isComplete || m.ledger.ended.includes(domain)) return;
  unicast(replyTo(m, from), { kind: 'fetch', domain, who: callerOf(m), proof: 0 }, out);
}

function isAllowed(m: Membership, from: Sender, who: Caller): boolean {
  const { name, metadata, incarnation } = who;
  return (
    incarnation === from.incarnation && m.options.authorize({ kind: 'join', ...wayTo(who), name, metadata }) === null
  );
}

function onCall(m: Membership, message: ControlMessageOf<'call'>, now: Millis, out: Outputs): void {
  const { domain, number, who, attempt } = message;
  const state = knownState(m);
  if (state?.id !== domain && m.ledger.ended.includes(domain))
    return unicast(wayTo(who), { kind: 'ended', domain }, out);
  // a domain is about to come back, so this node founds no other
  if (m.phase.kind === 'seeking') noteDomainHeard(m, now);
  // the caller has to know of this history before it brings its own back
  if (m.phase.kind === 'member' && state?.id !== domain) return unicast(wayTo(who), heartbeatOf(m, now), out);
  if (isQuorate(m) || fetchIfBehind(m, message, now, out) || state?.id !== domain) return;
  if (attempt !== null && number === state.number) {
    const { ballot, decree } = attempt;
    const isGranted =
      decree?.number === number + 1 ? accept(m.instance, { ballot, decree }) : promise(m.instance, ballot);
    if (isGranted) yieldTurn(m, now);
  }
  unicast(wayTo(who), { kind: 'present', domain, number: state.number, ...presenceOf(m, state) }, out);
}

/** Asks for the state of a node that knows a later one. True if it has asked. */
function fetchIfBehind(
  m: Membership,
  { domain, number, who }: { domain: DomainId; number: DecreeNumber; who: Caller },
  now: Millis,
  out: Outputs,
): boolean {
  const state = knownState(m);
  // a joiner forgets no domain, not even one that has dissolved
  const heard = () => [...m.sightings].filter(([, { heardAt }]) => now - heardAt <= 3 * m.options.timeout);
  const isFree = () => !heard().some(([id, { standing }]) => id !== domain && standing?.isWritten);
  if (state === null ? m.estate === null || !isFree() : state.id !== domain || state.number >= number) return false;
  // a node that knows less than another cannot tell that the founding has ended
  if (m.estate) m.estate.since = now;
  unicast(wayTo(who), { kind: 'fetch', domain, who: callerOf(m), proof: 0 }, out);
  return true;
}

function onPresent(m: Membership, message: ControlMessageOf<'present'>, now: Millis, out: Outputs): void {
  const { estate } = m;
  const state = knownState(m);
  if (!estate || state?.id !== message.domain || isQuorate(m) || fetchIfBehind(m, message, now, out)) return;
  if (message.number !== state.number || estate.present.size > nodesMax) return;
  if (message.accepted !== null && message.accepted.decree.number !== message.number + 1) return;
  estate.present.set(wayTo(message.who).id, { ...message, at: now });
  m.instance.round = Math.max(m.instance.round, message.promised.round);
  wake(m, now);
}

/** Sends the state. It is much larger than the request, so the asker may first have to prove its address (D19). */
function onFetch(m: Membership, { domain, who, proof }: ControlMessageOf<'fetch'>, now: Millis, out: Outputs): void {
  const state = knownState(m);
  if (state?.id !== domain) return;
  const { challenge } = m.options;
  const number = challenge === null ? proof : numberFor(m, challenge, who);
  if (number !== proof) return unicast(wayTo(who), { kind: 'prove', domain, proof: number }, out);
  if (!mayAnswer(m, who, now)) return;
  unicast(wayTo(who), { kind: 'legacy', state, decrees: knownDecrees(m), ledger: m.ledger }, out);
}

/** Takes in a configuration snapshot: as a joiner, as a restarted node that knew less, or as a member. */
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
    if (hasJoined(decrees, 0, m.options.incarnation))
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
  if (decrees.length > 0 && !m.suspicion.quorate)
    onForgotten(m, { kind: 'forgotten', domain: state.id, number: state.number, member: 'out' }, out);
}
