/**
 * The end of a lineage: when it has ended, and how a node abandons it.
 *
 * A lineage has ended if its recovery round cannot succeed and no part of it can be running (J14, Q5). A process that has
 * lost its memory never votes for its earlier incarnation, since it has forgotten what that one promised. The nodes that
 * are here bootstrap a new lineage instead, whose groups resume from the best copies.
 *
 * A node that abandons a lineage never votes in it again. That is always safe for durable groups, because a stricter rule
 * holds for their logs from then on (P9). Groups in memory are safe because the next lineage waits for the holders (H4).
 */
import { incarnationOf, type DomainId, type Millis } from '../../ids.js';
import type { Membership } from '../control.js';
import { domainTag, founderOf } from '../domain-ids.js';
import type { Forced, Outputs } from '../outputs.js';
import { end, endOrLeave, type Sequel } from '../phase.js';
import { absentFrom, blocksAllQuorums, confirmsDeaths, fillAllSeats, votersOf, votingSeatsOf } from '../quorum.js';
import { asHolder, holdersOf, keepsRoster } from '../roster.js';
import { hasFolder, nodeOf, succeeds, type DomainState, type Holder, type Seat } from '../state.js';
import { isDeserted, isReplaced } from '../tether.js';
import { createEstate, type Presence } from './estate.js';
import { closeLedger, noteEnded } from './ledger.js';
import { presenceOf } from './presence.js';

/** True if a voter's domain has never had a majority of the voters, and so has never had a group. */
export function isForming(m: Membership, state: DomainState): boolean {
  if (!m.profile.capabilities.voters || votersOf(state) > 0) return false;
  return keepsRoster(state) && state.groups.size === 0 && m.ledger.rolls.size === 0;
}

/** True if the founding has ended, given that these answers cannot bring it back. Probes the absent nodes. */
export function hasEnded(
  m: Membership,
  state: DomainState,
  answers: readonly Presence[],
  now: Millis,
  out: Outputs,
): boolean {
  const voters = votersOf(state);
  const isCountedOut = fillAllSeats(
    answers.map(({ who }) => who),
    voters,
  );
  const absent = absentFrom(state, answers);
  // a life that does not answer may be the same process, which has gone on in a later founding
  const replaced = absent.filter(
    (seat) => answers.some(({ who }) => succeeds(who, seat)) || (voters === 0 && isReplaced(m, state, seat, now)),
  );
  const deserted = absent.filter((seat) => !replaced.includes(seat) && isDeserted(m, seat, now, out, isCountedOut));
  if (isHeardElsewhere(m, state, answers, now) || absent.some((seat) => isDiskAwaited(m, state, seat, replaced)))
    return false;
  const haveAllEnded = replaced.length + deserted.length === absent.length;
  if (voters === 0) return haveAllEnded && hasNoSuccessors(m, state);
  // where restarted nodes come back at their addresses, an address at which nobody listens is a machine without a node
  const areAddressesFixed = answers.some(({ who }) => replaced.some(({ address }) => address === who.address));
  const unused = areAddressesFixed ? deserted.length : 0;
  const seen = absent.filter((seat) => wasSeenCrashing(m, state, seat, replaced.includes(seat)));
  const idle = hasCastingVote(m, state, [...replaced, ...deserted, ...seen]) ? seen.length : 0;
  return blocksAllQuorums(state, answers, haveAllEnded ? unused : null, idle);
}

/**
 * True if all seats before this node's have ended. Only that one node may count the seats that it saw crash. Otherwise
 * a process could make a majority on one side of a partition, restart, and make another on the other side.
 */
function hasCastingVote(m: Membership, state: DomainState, ended: readonly Seat[]): boolean {
  const first = votingSeatsOf(state).find((seat) => !ended.some(({ id }) => id === seat.id));
  return first === undefined || presenceOf(m, state).lives.includes(incarnationOf(first.id));
}

/**
 * Without a stated number: true if nodes that have ended cannot have handed the domain on to others that this node does
 * not hear. Only one machine can show that. A directory waits for the logs of its groups in any case (P9).
 */
function hasNoSuccessors({ phase, estate }: Membership, state: DomainState): boolean {
  const isAlone = phase.kind === 'seeking' && phase.sight.found !== 'somebody';
  return isAlone && (confirmsDeaths(state) || estate?.isOnDisk === true);
}

/**
 * True if a node of the founding runs that has not answered. It may know more than those that have. A voter that shows no
 * later state has only stopped hearing, and counts as a silent one.
 */
function isHeardElsewhere(m: Membership, state: DomainState, answers: readonly Presence[], now: Millis): boolean {
  const tag = domainTag(state.id);
  return [...m.peers].some(
    ([incarnation, { tag: shown, number, heardAt, goneAt }]) =>
      shown === tag &&
      (votersOf(state) === 0 || number > state.number) &&
      goneAt === null &&
      now - heardAt <= m.options.timeout &&
      !answers.some(({ who }) => who.incarnation === incarnation),
  );
}

/** True if an absent node may come back with its votes, or if only an operator may give up its logs. */
function isDiskAwaited(m: Membership, state: DomainState, seat: Seat, replaced: readonly Seat[]): boolean {
  const node = nodeOf(state, seat.id);
  const mayHaveLogs = m.ledger.rolls.size > 0;
  if (node === undefined) return mayHaveLogs && state.nodes.some(hasFolder);
  return hasFolder(node) && (mayHaveLogs || !replaced.includes(seat));
}

/**
 * True if this member was in touch with a node until that one crashed. The node has then decided nothing without this
 * member, and confirmed no write of this member's groups that this member lacks.
 */
function wasSeenCrashing(m: Membership, state: DomainState, { id }: Seat, isReplaced: boolean): boolean {
  const peer = m.peers.get(incarnationOf(id));
  if (m.phase.kind !== 'member' || peer === undefined || nodeOf(state, id) === undefined) return false;
  const { timeout } = m.options;
  const crashedAt = peer.goneAt ?? (isReplaced ? (peer.brokeAt ?? peer.claimedAt) : null) ?? Infinity;
  const wasInTouch = peer.number <= state.number && m.suspicion.reports.get(id)?.has(m.id) !== true;
  return wasInTouch && crashedAt - peer.heardAt <= timeout && m.detector.awakeSince + timeout <= peer.heardAt;
}

/** How a node gives its founding up. */
interface Ending {
  readonly why: string;
  /** True if the node's word that the founding has ended may make others give it up too. */
  readonly isFinal: boolean;
  readonly sequel: Sequel;
  /** Set if an operator has given up the nodes and disks that are missing. */
  readonly forced?: Forced;
  /** True if the node's states belong to a history that has lost against another. */
  readonly isDisplaced?: true;
}

/** Makes this node's votes void, and ends its life. */
export function giveUp(m: Membership, state: DomainState, { isFinal, sequel, ...ending }: Ending, out: Outputs): void {
  const estate = (m.estate ??= createEstate(0));
  closeLedger(m.ledger, state, ending.forced !== undefined);
  if (isFinal) noteEnded(m.ledger, [state.id]);
  estate.isGivenUp = true;
  estate.kept = null;
  if (m.phase.kind === 'member') out.push({ kind: 'excluded', why: ending.why, state });
  (ending.forced ? end : endOrLeave)(m, { kind: 'restart', ...ending }, out, sequel);
}

/** The nodes of a founding that may have states in memory: its holders, and the nodes of its last state. */
export function holdersAtEnd(state: DomainState): readonly Holder[] {
  const end = { founder: founderOf(state.id), last: state.number };
  return [...holdersOf(state), ...state.nodes.flatMap((node) => asHolder(node, state.groups, end))];
}

/** Gives up a founding that cannot go on, in favour of one that continues its history. `founds`: this node founds it. */
export function endFounding(m: Membership, state: DomainState, why: string, founds: boolean, out: Outputs): void {
  giveUp(m, state, { why, isFinal: true, sequel: { holders: holdersAtEnd(state), founds } }, out);
}

/** Gives up a founding in favour of a stronger one. A founding that never had groups has only passed a history on. */
export function giveWay(m: Membership, state: DomainState, why: string, out: Outputs): void {
  const isDisplaced = m.isWritten && (m.complete || m.state === null);
  // a founding without writes may have some elsewhere by now, so nobody else is told to give it up
  const isFinal = isDisplaced || !keepsRoster(state) || m.ledger.rolls.size > 0;
  m.isWritten &&= !isDisplaced;
  const sequel = { holders: m.isWritten ? holdersOf(state) : [], founds: false };
  giveUp(m, state, { why, isFinal, sequel, ...(isDisplaced ? { isDisplaced } : {}) }, out);
}

/**
 * Beside an earlier release: true if a member must not give way to another domain, since its own has durable groups and
 * a roll call may need its votes (P10). It gives way to an older domain with durable groups, and when it is told that
 * its own has ended.
 */
export function holdsOut(m: Membership, own: DomainId, other: DomainId, now: Millis): boolean {
  if (!m.estate?.isOnDisk || m.ledger.rolls.size === 0 || now - m.estate.endedAt < m.options.timeout) return false;
  return !m.sightings.get(other)?.isKeeping || founderOf(own) < founderOf(other);
}
