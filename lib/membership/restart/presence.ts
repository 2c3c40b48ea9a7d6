/**
 * The answers in a recovery round: what this node says, whether a caller's options fit the lineage, and who is missing.
 */
import { incarnationOf, nodeId, type Incarnation, type NodeId } from '../../ids.js';
import type { Membership } from '../control.js';
import { rulesOf } from '../options.js';
import { isOutside } from '../phase.js';
import { absentFrom, confirmsDeaths } from '../quorum.js';
import { seatsOf } from '../roster.js';
import { hasPublicKeys, type DomainState, type Seat } from '../state.js';
import { timesToCompare } from '../timing.js';
import type { Caller, Estate, Presence } from './estate.js';

/** What this node says of itself. */
export function callerOf(m: Membership): Caller {
  return { ...m.profile, rules: rulesOf(m) };
}

/** The id and the address of a caller. */
export function wayTo({ name, incarnation, address }: Caller): Seat {
  return { id: nodeId(name, incarnation), address };
}

/** This node's own answer to a roll call in this state. */
export function presenceOf(m: Membership, state: DomainState): Presence {
  const seats = seatsOf(state);
  const isIn = (life: Incarnation) => seats.some(({ id }) => incarnationOf(id) === life);
  const lives = [...(m.estate?.lives ?? []), m.options.incarnation].filter(isIn);
  return { who: callerOf(m), isOutside: isOutside(m) && m.leavingSince === null, lives, ...m.instance.acceptor };
}

/** All answers, this node's own first. */
export function allPresent(m: Membership, estate: Estate, state: DomainState): readonly Presence[] {
  return [presenceOf(m, state), ...estate.present.values()];
}

/** True if the caller's options allow it to be a node of this founding. */
export function fits(state: DomainState, caller: Caller): boolean {
  return changedOptions(state, caller).length === 0;
}

const optionOfRule = [
  ['quorum', 'quorum'],
  ['minimumWeight', 'minimumWeight'],
  ['heartbeat', 'detector.heartbeat'],
  ['timeout', 'detector.timeout'],
] as const;

/** The options in which the caller differs from a founding, each with both values. */
export function changedOptions(state: DomainState, caller: Caller): string[] {
  const { rules, publicKey } = caller;
  const known = { ...state.rules, ...timesToCompare(state, caller, rules) };
  // only one kind of quorum keeps the detector's times
  const compared = rules.quorum === state.rules.quorum ? optionOfRule : optionOfRule.slice(0, 2);
  return [
    ...compared.map(([rule, option]) => [option, known[rule], rules[rule]] as const),
    ['rekey', hasPublicKeys(state), publicKey !== ''] as const,
  ].flatMap(([option, was, is]) => (was === is ? [] : [`${option} was ${was} and is ${is}`]));
}

/** The remedy for nodes that are missing. */
export const startThem =
  'Start these nodes without waiting for this one (in a StatefulSet: podManagementPolicy: Parallel), or run npx nact-groups force';

/** What a node waits for, and on which nodes that depends. */
export interface Wait {
  readonly what: string;
  readonly who: readonly NodeId[];
}

/** What a node waits for that cannot bring its domain back yet; null if that is not its situation. */
export function restartWait(m: Membership): Wait | null {
  const { estate } = m;
  if (!estate?.state || !isOutside(m) || !(estate.isOnDisk || estate.isWaiting)) return null;
  const answers = allPresent(m, estate, estate.state);
  const who = absentFrom(estate.state, answers).map(({ id }) => id);
  if (who.length === 0) return null;
  const names = answers.map((answer) => `'${answer.who.name}'`).join(', ');
  const needed = confirmsDeaths(estate.state) ? 'all' : 'a majority';
  const what = estate.isOnDisk
    ? `the folders of ${needed} of the domain's last nodes; forceOn([${names}]) would give up every message that ` +
      'only the missing folders hold; missing'
    : `the nodes of its domain, which may go on elsewhere; forceOn([${names}]) would give up every message that only ` +
      'they hold; missing';
  return { what, who };
}
