/**
 * The acceptor and the learner of a recovery round (`recovery-round.ts`). A node answers calls, and fetches and
 * installs a configuration snapshot. A node that is in touch with a quorum takes no part in a round. Joiners install
 * their snapshot here too.
 */
import { assertNever } from '../../assert.js';
import type { DomainId, Millis } from '../../ids.js';
import { nodesMax } from '../../limits.js';
import { denialOf, numberFor } from '../admitting.js';
import { holdUntil, yieldTurn } from '../backoff.js';
import { mayAnswer, onConfigChanges, onForgotten } from '../catching-up.js';
import { accept, promise } from '../consensus.js';
import { log, unicast, jittered, replyTo, wake, type Control } from '../control.js';
import { hasJoined } from '../config-change-log.js';
import { isComponent } from '../domain-ids.js';
import { onFates } from '../inquiring.js';
import { onGoodbye } from '../goodbye.js';
import { heartbeatOf } from '../heartbeat.js';
import { isQuorate } from '../suspicion.js';
import { enter } from '../learning.js';
import { refuseDirectory } from '../meeting.js';
import type { ControlMessageOf, RestartMessage } from '../messages.js';
import type { Sender } from '../outputs.js';
import { end, isOutside, noteDomainHeard } from '../phase.js';
import { votersOf } from '../quorum.js';
import { holdersOf } from '../roster.js';
import { wayTo, nodeOf } from '../configuration.js';
import { endLineage, isForming } from './ending.js';
import { RecoveredState } from './recovered-state.js';
import { addUnknown, followInLedger } from './ledger.js';
import { callerOf, presenceOf } from './presence.js';
import { hasForked, knownConfigChanges, knownConfig, moveOn, type ConfigSnapshot } from './votes.js';

/** Takes in a message of a recovery round. */
export function receiveRestart(m: Control, from: Sender, message: RestartMessage, now: Millis): void {
  if ('who' in message) {
    if (message.who.incarnation !== from.incarnation || denialOf(m, message.who) !== null) return;
  }
  switch (message.kind) {
    case 'call':
      return onCall(m, message, now);
    case 'present':
      return onPresent(m, message, now);
    case 'fetch':
      return onFetch(m, message, now);
    case 'prove':
      if (!isQuorate(m)) unicast(m, replyTo(m, from), { ...message, kind: 'fetch', who: callerOf(m) });
      return;
    case 'config-snapshot':
      return takeConfigSnapshot(m, message, now);
    case 'ended':
      return onEnded(m, message.domain);
    case 'fates':
      return onFates(m, message, now);
    case 'goodbye':
      return onGoodbye(m, message, now);
    default:
      return assertNever(message);
  }
}

function onEnded(m: Control, domain: DomainId): void {
  const config = knownConfig(m);
  if (config?.id !== domain || isQuorate(m)) return;
  if (isOutside(m) || (m.phase.kind === 'member' && !isComponent(domain))) {
    const why = 'other nodes have founded the domain anew';
    log(m, 'info', why, { founding: config.id, number: config.number });
    endLineage(m, config, why, false);
  }
}

function onCall(m: Control, message: ControlMessageOf<'call'>, now: Millis): void {
  const { domain, number, who, attempt } = message;
  dropEmptyLineage(m, domain, now);
  const config = knownConfig(m);
  if (config?.id !== domain && m.ledger.ended.includes(domain)) {
    // a caller says hello too, but never bootstraps, and may not hear this answer (J13)
    if (m.phase.kind === 'discovering' && m.phase.candidates.has(who.incarnation))
      m.phase.candidates.set(who.incarnation, -Infinity);
    return unicast(m, wayTo(who), { kind: 'ended', domain });
  }
  // a domain is about to come back, so this node bootstraps no other
  if (m.phase.kind === 'discovering') noteDomainHeard(m, now);
  // the caller has to know of this history before it brings its own back
  if (m.phase.kind === 'member' && config?.id !== domain) return unicast(m, wayTo(who), heartbeatOf(m, now));
  if (isQuorate(m) || fetchIfBehind(m, message, now) || config?.id !== domain) return;
  if (attempt !== null && number === config.number) {
    const { ballot, configChange } = attempt;
    const isGranted =
      configChange?.number === number + 1 ? accept(m.instance, { ballot, configChange }) : promise(m.instance, ballot);
    if (isGranted) yieldTurn(m, now);
  }
  unicast(m, wayTo(who), { kind: 'present', domain, number: config.number, ...presenceOf(m, config) });
}

/**
 * A voter that waits in a lineage which it has only fetched, and which has no groups, turns to the lineage of a caller
 * (Q5). Otherwise voters without any vote could wait for each other in two lineages.
 */
function dropEmptyLineage(m: Control, called: DomainId, now: Millis): void {
  const { recovered, ledger } = m;
  const config = recovered?.config;
  if (!config || !recovered.isWaiting || m.phase.kind !== 'discovering' || votersOf(config) === 0) return;
  if (config.id === called || ledger.ended.includes(called)) return;
  const hasMemory = recovered.isOnDisk || m.isWritten || presenceOf(m, config).incarnations.length > 0;
  if (hasMemory || config.groups.size > 0 || holdersOf(config).length > 0 || ledger.groupRecords.size > 0) return;
  m.recovered = new RecoveredState(now);
  // voters that turned at equal intervals could miss each other for ever
  holdUntil(m, now + jittered(m, m.options.discoveryMax));
}

/** Asks for the configuration of a node that knows a later one. True if it has asked. */
function fetchIfBehind(
  m: Control,
  { domain, number, who }: ControlMessageOf<'call' | 'present'>,
  now: Millis,
): boolean {
  const config = knownConfig(m);
  // a joiner forgets no domain, not even one that has dissolved
  const heard = () => [...m.discoveredDomains].filter(([, { heardAt }]) => now - heardAt <= 3 * m.options.timeout);
  const hearsNoOtherWritten = () => !heard().some(([id, { precedence }]) => id !== domain && precedence?.isWritten);
  if (config === null && (m.recovered === null || !hearsNoOtherWritten())) return false;
  if (config !== null && (config.id !== domain || config.number >= number)) return false;
  // a node that knows less than another cannot tell that the lineage has ended
  if (m.recovered) m.recovered.since = now;
  unicast(m, wayTo(who), { kind: 'fetch', domain, who: callerOf(m), proof: 0 });
  return true;
}

function onPresent(m: Control, message: ControlMessageOf<'present'>, now: Millis): void {
  const { recovered } = m;
  const config = knownConfig(m);
  if (!recovered || config?.id !== message.domain || isQuorate(m) || fetchIfBehind(m, message, now)) return;
  if (message.number !== config.number || recovered.present.size > nodesMax) return;
  if (message.accepted !== null && message.accepted.configChange.number !== message.number + 1) return;
  // two incarnations of one process are one voter
  for (const [id, { who }] of recovered.present)
    if (who.address === message.who.address && who.incarnation !== message.who.incarnation)
      recovered.present.delete(id);
  recovered.present.set(wayTo(message.who).id, { ...message, at: now });
  m.instance.round = Math.max(m.instance.round, message.promised.round);
  wake(m, now);
}

/** Sends the configuration. It is much larger than the request, so the asker may have to prove its address (D19). */
function onFetch(m: Control, { domain, who, proof }: ControlMessageOf<'fetch'>, now: Millis): void {
  const config = knownConfig(m);
  if (config?.id !== domain) return;
  const { challenge } = m.options;
  const number = challenge === null ? proof : numberFor(m, challenge, who);
  if (number !== proof) return unicast(m, wayTo(who), { kind: 'prove', domain, proof: number });
  if (!mayAnswer(m, who, now)) return;
  unicast(m, wayTo(who), { kind: 'config-snapshot', config, configChanges: knownConfigChanges(m), ledger: m.ledger });
}

/** Takes in a configuration snapshot: as a joiner, as a restarted node that knew less, or as a member. */
export function takeConfigSnapshot(m: Control, configSnapshot: ConfigSnapshot, now: Millis): void {
  if (!isOutside(m)) return takeAsMember(m, configSnapshot, now);
  const { config, configChanges } = configSnapshot;
  const known = m.recovered?.config ?? null;
  const offeredTo = m.phase.kind === 'joining' ? m.phase.domain : known?.id;
  if ((offeredTo ?? config.id) !== config.id || config.number < (known?.number ?? 0)) return;
  if (known !== null && hasForked(m, configChanges)) return refuseDirectory(m, known, config.id);
  if (nodeOf(config, m.id) !== undefined) {
    if (offeredTo !== undefined) enterWith(m, configSnapshot, now);
    else if (m.recovered) end(m, { kind: 'restart', why: 'a domain has admitted it after it had turned away' });
  } else if (m.recovered !== null && config.number !== known?.number && !m.ledger.ended.includes(config.id)) {
    // it never had a majority of voters: nodes that give it up would otherwise hand it back to each other for ever
    if (known === null && isForming(m, config)) return;
    moveOn(m, m.recovered, configSnapshot, now);
    if (hasJoined(configChanges, 0, m.options.incarnation))
      end(m, { kind: 'restart', why: 'this life was in the domain already' });
  }
}

/** Enters the domain. If this node brings durable groups from another lineage, it tells the other nodes of them. */
function enterWith(m: Control, { config, configChanges, ledger }: ConfigSnapshot, now: Millis): void {
  const { recovered } = m;
  if (recovered?.config) followInLedger(m.ledger, recovered.config, config);
  if (recovered && [...ledger.groupRecords.values()].some(({ isWhole }) => !isWhole)) recovered.hasLostVotes = false;
  const isNews = addUnknown(ledger, m.ledger, true);
  m.ledger = ledger;
  enter(m, config, configChanges, now);
  if (!isNews) return;
  for (const node of config.nodes) {
    if (node.id !== m.id) unicast(m, node, { kind: 'config-snapshot', config, configChanges: [], ledger }, true);
  }
}

/** A member learns the changes that it lacks. If they do not reach back to its configuration, it has to restart. */
function takeAsMember(m: Control, { config, configChanges, ledger }: ConfigSnapshot, now: Millis): void {
  if (m.config?.id !== config.id) return;
  onConfigChanges(m, configChanges, now);
  addUnknown(m.ledger, ledger, true);
  if (configChanges.length > 0 && !m.suspicion.quorate)
    onForgotten(m, { kind: 'forgotten', domain: config.id, number: config.number, member: 'out' });
}
