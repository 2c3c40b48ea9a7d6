/**
 * The end of a lineage: when it has ended, and how a node abandons it.
 *
 * A process that has lost its memory never votes for its earlier incarnation, since it has forgotten what that one
 * promised. So a lineage cannot recover once most of its votes are lost. It is over when every absent seat is known to
 * have ended (`fates.ts`), and nobody is missing whom those may have admitted (Q5). The nodes that are here then
 * bootstrap a new lineage, whose groups resume from the best copies.
 *
 * A node that abandons a lineage never votes in it again. That is always safe for durable groups, because a stricter
 * rule holds for their logs from then on (P9). Groups in memory are safe because the next lineage waits for the holders
 * (H4).
 */
import type { Millis } from '../../ids.js';
import { nodesMax } from '../../limits.js';
import type { Control } from '../control.js';
import { domainTag } from '../domain-ids.js';
import type { Forced } from '../outputs.js';
import { end, endOrLeave, type Sequel } from '../phase.js';
import { absentFrom, confirmsDeaths, fillAllSeats, votersOf } from '../quorum.js';
import { asHolder, holdersOf, holdsOnlyPlacements, keepsRoster, unknownLast } from '../roster.js';
import { hasFolder, nodeOf, succeeds, type Config, type Holder, type Seat } from '../configuration.js';
import { hasEnded } from '../fates.js';
import { foundersLacking } from '../founding.js';
import { isReplaced } from '../liveness-connections.js';
import { type Presence, RecoveredState } from './recovered-state.js';
import { closeLedger, noteEnded } from './ledger.js';
import { presenceOf, unaccountedFor } from './presence.js';
import { isProvisional } from './provisional.js';

/**
 * True if a voter's domain has never had a group, since it has never had a majority of the voters, or still waits for
 * its founding (Q13). One that has all its voters may have been founded without this node's knowledge.
 */
export function isForming(m: Control, config: Config): boolean {
  if (!m.profile.voters) return false;
  const isEmpty = config.groups.size === 0 && m.ledger.groupRecords.size === 0;
  if (votersOf(config) > 0) return foundersLacking(config) > 0 && isEmpty;
  if (isProvisional(m, config)) return true;
  return keepsRoster(config) && isEmpty;
}

/** True if the lineage is over, given that these answers cannot bring it back. */
export function isOver(m: Control, config: Config, answers: readonly Presence[], now: Millis): boolean {
  if (m.options.former?.dissolved === config.id) return !isHeardElsewhere(m, config, answers, now);
  const voters = votersOf(config);
  const absent = absentFrom(config, answers);
  // without stated voters, a process that has no votes answers no call
  const mayLive = (seat: Seat): boolean => voters > 0 || !isReplaced(m, config, seat, now);
  if (unaccountedFor(m, config, answers).some(mayLive) || isHeardElsewhere(m, config, answers, now)) return false;
  if (absent.some((seat) => isDiskAwaited(m, config, seat, answers))) return false;
  if (voters === 0) return hasNoSuccessors(m, config);
  const present = answers.map(({ who }) => who);
  return absent.length === 0 || fillAllSeats(present, voters);
}

/**
 * Without stated voters: true if nodes that have ended cannot have handed the domain on to others that this node does
 * not hear. Only one machine can show that. A directory waits for the logs of its groups in any case (P9).
 */
function hasNoSuccessors({ phase, recovered }: Control, config: Config): boolean {
  const isAlone = phase.kind === 'discovering' && phase.localProbe.found !== 'somebody';
  return isAlone && (confirmsDeaths(config) || recovered?.isOnDisk === true);
}

/** True if a node of the lineage runs that has not answered. It may know more than those that have. */
function isHeardElsewhere(m: Control, config: Config, answers: readonly Presence[], now: Millis): boolean {
  const tag = domainTag(config.id);
  return [...m.peers].some(
    ([incarnation, { tag: shown, heardAt, goneAt }]) =>
      shown === tag &&
      goneAt === null &&
      now - heardAt <= m.options.timeout &&
      !answers.some(({ who }) => who.incarnation === incarnation),
  );
}

/** True if an absent node may come back with its votes, or if only an operator may give up its logs. */
function isDiskAwaited(m: Control, config: Config, seat: Seat, answers: readonly Presence[]): boolean {
  const node = nodeOf(config, seat.id);
  const mayHaveLogs = m.ledger.groupRecords.size > 0;
  if (node === undefined) return mayHaveLogs && config.nodes.some(hasFolder);
  const isTaken = votersOf(config) > 0 || answers.some(({ who }) => succeeds(who, seat));
  return hasFolder(node) && (mayHaveLogs || !isTaken);
}

/** How a node abandons its lineage. */
interface Abandonment {
  readonly why: string;
  /** True if the node's word that the lineage has ended may make others give it up too. */
  readonly isFinal: boolean;
  readonly sequel: Sequel;
  /** Set if an operator has given up the nodes and disks that are missing. */
  readonly forced?: Forced;
  /** True if the node's states belong to a history that has lost against another. */
  readonly isDisplaced?: true;
}

/** Makes this node's votes void, and ends its incarnation. */
export function giveUp(m: Control, config: Config, { isFinal, sequel, ...ending }: Abandonment): void {
  const recovered = (m.recovered ??= new RecoveredState(0));
  closeLedger(m.ledger, config, ending.forced !== undefined);
  if (isFinal) noteEnded(m.ledger, [config.id]);
  recovered.isGivenUp = true;
  recovered.kept = null;
  if (m.phase.kind === 'member') m.outputs.push({ kind: 'excluded', why: ending.why, config });
  (ending.forced ? end : endOrLeave)(m, { kind: 'restart', ...ending }, sequel);
}

/** The nodes of a lineage that may have states in memory: its holders, and the nodes of its last configuration. */
export function holdersAtEnd(m: Control, config: Config): readonly Holder[] {
  const nodes = config.nodes.filter(({ id }) => !holdsOnlyPlacements(config, id));
  const all = [...holdersOf(config), ...nodes.flatMap((node) => asHolder(node, config))];
  return all.filter(({ id }) => !hasEnded(m, id)).slice(-nodesMax);
}

/** Abandons a lineage that cannot go on, for one that continues its history. `bootstraps`: this node begins it. */
export function endLineage(m: Control, config: Config, why: string, bootstraps: boolean): void {
  // the lost votes may have decided more, so no copy here is known to have all that a holder has
  const holders = holdersAtEnd(m, config).map((holder) => ({ ...holder, last: unknownLast }));
  giveUp(m, config, { why, isFinal: true, sequel: { holders, bootstraps } });
}

/**
 * True if this process is the only member and knows of no holder, so that no other can have writes of the lineage or go on
 * with it. Stated voters, directories and verified deaths have their own ways to tell that a lineage is over.
 */
function dissolvesWithout(m: Control, config: Config): boolean {
  if (votersOf(config) > 0 || config.nodes.some(hasFolder) || confirmsDeaths(config)) return false;
  if (m.phase.kind !== 'member' || m.isWritten || !keepsRoster(config) || holdersOf(config).length > 0) return false;
  return config.nodes.length === 1 && m.instance.acceptor.accepted === null;
}

/** Abandons a lineage for one of higher precedence. A lineage that never had groups has only passed a history on. */
export function giveWay(m: Control, config: Config, why: string): void {
  // the node keeps its backup for the next lineage. This one may have found its majority without the node's knowledge
  if (isProvisional(m, config))
    return giveUp(m, config, { why, isFinal: false, sequel: { holders: [], bootstraps: false } });
  const isDisplaced = m.isWritten && (m.complete || m.config === null);
  // a newcomer that has only fetched the configuration takes no vote away
  const hasVotes = presenceOf(m, config).incarnations.length > 0;
  // a lineage without writes may have some elsewhere by now, so nobody else is told to give it up
  const isFinal = isDisplaced || (hasVotes && (!keepsRoster(config) || m.ledger.groupRecords.size > 0));
  const dissolution = dissolvesWithout(m, config) && { dissolved: config.id };
  m.isWritten &&= !isDisplaced;
  const sequel = { holders: m.isWritten ? holdersOf(config) : [], bootstraps: false, ...dissolution };
  giveUp(m, config, { why, isFinal, sequel, ...(isDisplaced ? { isDisplaced } : {}) });
}
