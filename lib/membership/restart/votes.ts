/**
 * Persistent acceptor state: what a node writes before it speaks (P1), and how it takes over that of dead incarnations
 * (P6). A process without a disk keeps the same in memory, from one incarnation to the next (J13). So it bootstraps no
 * second domain after an exclusion, and it still votes for its seat.
 */
import { incarnationOf, type Incarnation, type Millis } from '../../ids.js';
import { inheritedIncarnationsMax, nodesMax } from '../../limits.js';
import { holdUntil } from '../backoff.js';
import { compareBallots, createInstance, firstBallot, type Acceptor } from '../consensus.js';
import { jittered, wake, type Control } from '../control.js';
import { tail } from '../config-change-log.js';
import { bootstrapperOf } from '../domain-ids.js';
import { isSameConfigChange } from '../forms.js';
import { noteNewVote } from '../lease.js';
import type { FormerIncarnation } from '../options.js';
import { end, type Sequel } from '../phase.js';
import { namedIn } from '../roster.js';
import type { ConfigChange, Config } from '../configuration.js';
import { dropRound, RecoveredState } from './recovered-state.js';
import { addUnknown, closeLedger, noteEnded } from './ledger.js';
import { votersOf } from '../quorum.js';
import type { Votes } from './votes-form.js';
import type { ControlMessageOf } from '../messages.js';

/** The newest configuration that this node knows, whether or not it is in the domain. */
export function knownConfig(m: Control): Config | null {
  return m.config ?? m.recovered?.config ?? null;
}

/** The configuration changes that led to {@link knownConfig}. */
export function knownConfigChanges(m: Control): readonly ConfigChange[] {
  return m.config === null ? (m.recovered?.configChanges ?? []) : tail(m.log);
}

/** True if the directory knows another change of the same number. Only a copied directory can vote for both (P10). */
export function hasForked(m: Control, configChanges: readonly ConfigChange[]): boolean {
  if (!m.recovered?.isOnDisk || m.ledger.groupRecords.size === 0) return false;
  const known = m.config === null ? m.recovered.configChanges : m.log;
  const first = known[0]?.number ?? 0;
  return configChanges.some((configChange) => {
    const own = known[configChange.number - first];
    return own !== undefined && !isSameConfigChange(own, configChange);
  });
}

/** True if the votes say so while the history has no writes: for durable groups, and for those of voters (J9). */
function recordsWrites(m: Control, { hadWrites }: RecoveredState): boolean {
  const config = knownConfig(m);
  return m.ledger.groupRecords.size > 0 || (config !== null && votersOf(config) > 0 && !hadWrites);
}

/** What this node must not forget. */
export function votesOf(m: Control, recovered: RecoveredState): Votes {
  const config = knownConfig(m);
  const isUnwritten = !m.isWritten && recordsWrites(m, recovered);
  const past = { ledger: m.ledger, isUnwritten };
  // the incarnations before a bootstrapper knew no configuration, so they have never voted: another domain may have
  // admitted one without its knowledge
  const innocent =
    m.config !== null && bootstrapperOf(m.config.id) === m.options.incarnation ? recovered.incarnations : [];
  if (recovered.isGivenUp)
    return { incarnations: innocent, config: null, configChanges: [], promised: firstBallot, accepted: null, ...past };
  const incarnations = [...recovered.incarnations, m.options.incarnation];
  return { incarnations, config, configChanges: knownConfigChanges(m), ...m.instance.acceptor, ...past };
}

/** The votes that have to be on disk before this node sends or delivers anything more; null if the disk has them. */
export function votesToKeep(m: Control): Votes | null {
  const { recovered } = m;
  if (!recovered?.isOnDisk) return null;
  const { kept } = recovered;
  const { promised, accepted } = m.instance.acceptor;
  const config = knownConfig(m);
  if (kept?.config === config && kept.accepted === accepted && compareBallots(kept.promised, promised) === 0)
    return null;
  recovered.kept = { config, promised, accepted };
  return votesOf(m, recovered);
}

/** The votes in a directory. */
export interface Inheritance {
  /** Those of dead incarnations, and those of living processes. */
  readonly taken: readonly Votes[];
  readonly others: readonly Votes[];
  /** True if there are more, which cannot be read. */
  readonly isDamaged: boolean;
}

/** Takes over the votes of dead incarnations. */
export function inherit(m: Control, { taken, others, isDamaged }: Inheritance, now: Millis): void {
  if (!m.recovered?.isOnDisk) listenFirst(m, now);
  const recovered = (m.recovered ??= new RecoveredState(now));
  recovered.isOnDisk = true;
  recovered.heldElsewhereSince = others.some(({ config }) => config !== null)
    ? (recovered.heldElsewhereSince ?? now)
    : null;
  recovered.lineagesHeldElsewhere = others.flatMap(({ config }) => config?.id ?? []);
  for (const { config, ledger } of others) {
    if (config !== null) closeLedger(ledger, config, false);
    addUnknown(m.ledger, ledger);
  }
  recovered.hasLostVotes ||= isDamaged && [m, ...taken].every(({ ledger }) => ledger.groupRecords.size === 0);
  if (taken.length === 0) return;
  recovered.hasTaken = true;
  merge(m, recovered, [votesOf(m, recovered), ...taken], now);
  noteNewVote(m, now);
  recovered.hadWrites ||= taken.some(({ config, isUnwritten }) => config && votersOf(config) > 0 && !isUnwritten);
  m.isWritten ||= taken.some(({ ledger, isUnwritten }) => ledger.groupRecords.size > 0 && !isUnwritten);
  if (m.phase.kind === 'joining' && recovered.config !== null && recovered.config.id !== m.phase.domain) {
    end(m, { kind: 'restart', why: `it has taken over votes of the lineage ${recovered.config.id}` });
  }
}

/** What an incarnation that has ended passes on. */
export function formerIncarnationOf(m: Control): FormerIncarnation {
  const { recovered, isWritten } = m;
  return {
    votes: recovered?.isOnDisk ? null : votesOf(m, recovered ?? new RecoveredState(0)),
    isWritten,
    fates: m.fates.known,
    ...sequelOf(m),
  };
}

/** What the next lineage inherits. An incarnation that has never had a configuration passes on what it got. */
export function sequelOf({ phase, config, options }: Control): Sequel {
  const holders = (config === null && options.former?.holders) || [];
  const sequel = (phase.kind === 'over' && phase.sequel) || { holders, bootstraps: false };
  return { dissolved: options.former?.dissolved, ...sequel };
}

/** Takes up what the last incarnation has passed on. A voter answers recovery rounds even if it inherits nothing. */
export function takeFormerIncarnation(m: Control, now: Millis): void {
  const { former, lineage } = m.options;
  if (lineage !== undefined) return;
  if (m.profile.voters) m.recovered = new RecoveredState(now);
  if (former === undefined) return;
  m.isWritten = former.isWritten;
  if (former.votes === null) return;
  listenFirst(m, now);
  merge(m, (m.recovered ??= new RecoveredState(now)), [former.votes], now);
}

/** A domain that runs needs no recovery round, so a new incarnation looks for one before it proposes. */
function listenFirst(m: Control, now: Millis): void {
  holdUntil(m, now + m.options.discovery + jittered(m, m.options.heartbeat / 4));
}

/** Merges several acceptors into one, with their newest configuration, and the highest promise and vote in it. */
function merge(m: Control, recovered: RecoveredState, all: readonly Votes[], now: Millis): void {
  const newest = newestOf(all);
  if (newest !== undefined) moveOn(m, recovered, newest, now);
  const incarnations = new Set<Incarnation>();
  for (const { config, promised, accepted, ledger, incarnations: own } of all) {
    addUnknown(m.ledger, ledger);
    // the node forgets the votes in other lineages, so it must never speak for those incarnations, and nobody shall
    // wait for them
    if (config !== null && config.id !== newest?.config.id) {
      noteEnded(m.ledger, [config.id]);
      continue;
    }
    for (const incarnation of own) incarnations.add(incarnation);
    if (config !== null && config.number === newest?.config.number) mergeAcceptor(m, { promised, accepted });
  }
  incarnations.delete(m.options.incarnation);
  recovered.incarnations = bounded(incarnations, newest?.config);
  recovered.config = newest?.config ?? null;
  recovered.kept = null;
}

/** Q8: takes over the votes of a process that has ended in this configuration, or in an earlier one. */
export function takeVotes(m: Control, config: Config, votes: ControlMessageOf<'goodbye'>, now: Millis): void {
  const { recovered } = m;
  if (recovered === null) return;
  if (votes.number === config.number) mergeAcceptor(m, votes);
  recovered.incarnations = bounded(new Set([...recovered.incarnations, ...votes.incarnations]), config);
  recovered.kept = null;
  // the promises for a ballot under way were counted without these votes
  dropRound(recovered);
  noteNewVote(m, now);
}

function mergeAcceptor({ instance }: Control, { promised, accepted }: Acceptor): void {
  const { acceptor } = instance;
  if (compareBallots(promised, acceptor.promised) > 0) acceptor.promised = promised;
  if (accepted && compareBallots(accepted.ballot, acceptor.accepted?.ballot ?? firstBallot) >= 0)
    acceptor.accepted = accepted;
  instance.round = Math.max(instance.round, acceptor.promised.round);
}

/** The latest of these incarnations, and those that the configuration names; oldest first. */
function bounded(incarnations: ReadonlySet<Incarnation>, config: Config | undefined): readonly Incarnation[] {
  const named = new Set((config ? namedIn(config).slice(-nodesMax) : []).map(({ id }) => incarnationOf(id)));
  return [...incarnations]
    .sort((a, b) => a - b)
    .filter((incarnation, i) => i >= incarnations.size - inheritedIncarnationsMax || named.has(incarnation));
}

/** A configuration, with what a node needs to go on from it. */
export type ConfigSnapshot = Omit<ControlMessageOf<'config-snapshot'>, 'kind'>;

/** The newest configuration of the oldest lineage that has not ended. */
function newestOf(all: readonly Votes[]): ConfigSnapshot | undefined {
  const ended = new Set(all.flatMap(({ ledger }) => ledger.ended));
  return all
    .flatMap(({ config, configChanges, ledger }) =>
      config === null || ended.has(config.id) ? [] : [{ config, configChanges, ledger }],
    )
    .sort((a, b) => bootstrapperOf(a.config.id) - bootstrapperOf(b.config.id) || b.config.number - a.config.number)[0];
}

/** Outside a domain: adopts a later configuration. This node has not voted on the change after that one. */
export function moveOn(
  m: Control,
  recovered: RecoveredState,
  { config, configChanges, ledger }: ConfigSnapshot,
  now: Millis,
): void {
  addUnknown(ledger, m.ledger);
  m.ledger = ledger;
  m.instance = createInstance(config.number + 1);
  recovered.config = config;
  recovered.configChanges = configChanges;
  dropRound(recovered);
  recovered.callAt = now;
  wake(m, now);
}

/** Notes that the history has writes. Votes on disk that say otherwise are written again. */
export function takeWritten(m: Control): void {
  m.isWritten = true;
  if (m.recovered && recordsWrites(m, m.recovered)) m.recovered.kept = null;
}
