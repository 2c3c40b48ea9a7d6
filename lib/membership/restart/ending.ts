/**
 * The end of a lineage: when it has ended, and how a node abandons it.
 *
 * A lineage has ended if its recovery round cannot succeed and no part of it can be running (J14, Q5). A process that
 * has lost its memory never votes for its earlier incarnation, since it has forgotten what that one promised. The nodes
 * that are here bootstrap a new lineage instead, whose groups resume from the best copies.
 *
 * A node that abandons a lineage never votes in it again. That is always safe for durable groups, because a stricter
 * rule holds for their logs from then on (P9). Groups in memory are safe because the next lineage waits for the holders
 * (H4).
 */
import { incarnationOf, type Millis } from '../../ids.js';
import type { Control } from '../control.js';
import { domainTag, bootstrapperOf } from '../domain-ids.js';
import type { Forced, Outputs } from '../outputs.js';
import { end, endOrLeave, type Sequel } from '../phase.js';
import { absentFrom, blocksAllQuorums, confirmsDeaths, fillAllSeats, votersOf, votingSeatsOf } from '../quorum.js';
import { asHolder, holdersOf, keepsRoster } from '../roster.js';
import { hasFolder, nodeOf, succeeds, type Config, type Holder, type Seat } from '../configuration.js';
import { isUnattended, isReplaced } from '../liveness-connections.js';
import { createRecoveredState, type Presence } from './recovered-state.js';
import { closeLedger, noteEnded } from './ledger.js';
import { presenceOf } from './presence.js';

/** True if a voter's domain has never had a majority of the voters, and so has never had a group. */
export function isForming(m: Control, config: Config): boolean {
  if (!m.profile.capabilities.voters || votersOf(config) > 0) return false;
  return keepsRoster(config) && config.groups.size === 0 && m.ledger.groupRecords.size === 0;
}

/** True if the lineage has ended, given that these answers cannot bring it back. Probes the absent nodes. */
export function hasEnded(m: Control, config: Config, answers: readonly Presence[], now: Millis, out: Outputs): boolean {
  const voters = votersOf(config);
  const isCountedOut = fillAllSeats(
    answers.map(({ who }) => who),
    voters,
  );
  const absent = absentFrom(config, answers);
  // an incarnation that does not answer may be the same process, which has gone on in a later lineage
  const replaced = absent.filter(
    (seat) => answers.some(({ who }) => succeeds(who, seat)) || (voters === 0 && isReplaced(m, config, seat, now)),
  );
  const deserted = absent.filter((seat) => !replaced.includes(seat) && isUnattended(m, seat, now, out, isCountedOut));
  if (isHeardElsewhere(m, config, answers, now) || absent.some((seat) => isDiskAwaited(m, config, seat, replaced)))
    return false;
  const haveAllEnded = replaced.length + deserted.length === absent.length;
  if (voters === 0) return haveAllEnded && hasNoSuccessors(m, config);
  // where restarted nodes come back at their addresses, an address at which nobody listens is a machine without a node
  const areAddressesFixed = answers.some(({ who }) => replaced.some(({ address }) => address === who.address));
  const unused = areAddressesFixed ? deserted.length : 0;
  const seen = absent.filter((seat) => wasSeenCrashing(m, config, seat, replaced.includes(seat)));
  const idle = hasCastingVote(m, config, [...replaced, ...deserted, ...seen]) ? seen.length : 0;
  return blocksAllQuorums(config, answers, haveAllEnded ? unused : null, idle);
}

/**
 * True if all seats before this node's have ended. Only that one node may count the seats that it saw crash. Otherwise
 * a process could make a majority on one side of a partition, restart, and make another on the other side.
 */
function hasCastingVote(m: Control, config: Config, ended: readonly Seat[]): boolean {
  const first = votingSeatsOf(config).find((seat) => !ended.some(({ id }) => id === seat.id));
  return first === undefined || presenceOf(m, config).incarnations.includes(incarnationOf(first.id));
}

/**
 * Without stated voters: true if nodes that have ended cannot have handed the domain on to others that this node does
 * not hear. Only one machine can show that. A directory waits for the logs of its groups in any case (P9).
 */
function hasNoSuccessors({ phase, recovered }: Control, config: Config): boolean {
  const isAlone = phase.kind === 'discovering' && phase.localProbe.found !== 'somebody';
  return isAlone && (confirmsDeaths(config) || recovered?.isOnDisk === true);
}

/**
 * True if a node of the lineage runs that has not answered. It may know more than those that have. A voter that shows
 * no later configuration has only stopped hearing, and counts as a silent one.
 */
function isHeardElsewhere(m: Control, config: Config, answers: readonly Presence[], now: Millis): boolean {
  const tag = domainTag(config.id);
  return [...m.peers].some(
    ([incarnation, { tag: shown, number, heardAt, goneAt }]) =>
      shown === tag &&
      (votersOf(config) === 0 || number > config.number) &&
      goneAt === null &&
      now - heardAt <= m.options.timeout &&
      !answers.some(({ who }) => who.incarnation === incarnation),
  );
}

/** True if an absent node may come back with its votes, or if only an operator may give up its logs. */
function isDiskAwaited(m: Control, config: Config, seat: Seat, replaced: readonly Seat[]): boolean {
  const node = nodeOf(config, seat.id);
  const mayHaveLogs = m.ledger.groupRecords.size > 0;
  if (node === undefined) return mayHaveLogs && config.nodes.some(hasFolder);
  return hasFolder(node) && (mayHaveLogs || !replaced.includes(seat));
}

/**
 * True if this member was in touch with a node until that one crashed. The node has then decided nothing without this
 * member, and confirmed no write of this member's groups that this member lacks.
 */
function wasSeenCrashing(m: Control, config: Config, { id }: Seat, isReplaced: boolean): boolean {
  const peer = m.peers.get(incarnationOf(id));
  if (m.phase.kind !== 'member' || peer === undefined || nodeOf(config, id) === undefined) return false;
  const { timeout } = m.options;
  const crashedAt = peer.goneAt ?? (isReplaced ? (peer.brokeAt ?? peer.claimedAt) : null) ?? Infinity;
  const wasInTouch = peer.number <= config.number && m.suspicion.reports.get(id)?.has(m.id) !== true;
  return wasInTouch && crashedAt - peer.heardAt <= timeout && m.detector.awakeSince + timeout <= peer.heardAt;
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
export function giveUp(m: Control, config: Config, { isFinal, sequel, ...ending }: Abandonment, out: Outputs): void {
  const recovered = (m.recovered ??= createRecoveredState(0));
  closeLedger(m.ledger, config, ending.forced !== undefined);
  if (isFinal) noteEnded(m.ledger, [config.id]);
  recovered.isGivenUp = true;
  recovered.kept = null;
  if (m.phase.kind === 'member') out.push({ kind: 'excluded', why: ending.why, config });
  (ending.forced ? end : endOrLeave)(m, { kind: 'restart', ...ending }, out, sequel);
}

/** The nodes of a lineage that may have states in memory: its holders, and the nodes of its last configuration. */
export function holdersAtEnd(config: Config): readonly Holder[] {
  const end = { bootstrapper: bootstrapperOf(config.id), last: config.number };
  return [...holdersOf(config), ...config.nodes.flatMap((node) => asHolder(node, config.groups, end))];
}

/** Abandons a lineage that cannot go on, for one that continues its history. `bootstraps`: this node begins it. */
export function endLineage(m: Control, config: Config, why: string, bootstraps: boolean, out: Outputs): void {
  giveUp(m, config, { why, isFinal: true, sequel: { holders: holdersAtEnd(config), bootstraps } }, out);
}

/** Abandons a lineage for one of higher precedence. A lineage that never had groups has only passed a history on. */
export function giveWay(m: Control, config: Config, why: string, out: Outputs): void {
  const isDisplaced = m.isWritten && (m.complete || m.config === null);
  // a lineage without writes may have some elsewhere by now, so nobody else is told to give it up
  const isFinal = isDisplaced || !keepsRoster(config) || m.ledger.groupRecords.size > 0;
  m.isWritten &&= !isDisplaced;
  const sequel = { holders: m.isWritten ? holdersOf(config) : [], bootstraps: false };
  giveUp(m, config, { why, isFinal, sequel, ...(isDisplaced ? { isDisplaced } : {}) }, out);
}
