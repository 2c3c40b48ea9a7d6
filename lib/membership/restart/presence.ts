/**
 * The answers in a recovery round: what this node says, whether a caller's options fit the lineage, and who is missing.
 */
import { incarnationOf, type Incarnation, type NodeId } from '../../ids.js';
import type { Control } from '../control.js';
import { hasEnded } from '../fates.js';
import { adviceOutside, adviceToForce } from '../force-advice.js';
import { rulesOf } from '../options.js';
import { isOutside } from '../phase.js';
import { absentFrom, areMostVoters, canRecover, confirmsDeaths, votersOf } from '../quorum.js';
import { seatsOf } from '../roster.js';
import { wayTo, hasFolder, hasPublicKeys, nodeOf, type Config, type Seat } from '../configuration.js';
import { timesToCompare } from '../timing.js';
import type { Caller, RecoveredState, Presence } from './recovered-state.js';

/** What this node says of itself. */
export function callerOf(m: Control): Caller {
  return { ...m.profile, rules: rulesOf(m) };
}

/** This node's own answer to a recovery round in this configuration. */
export function presenceOf(m: Control, config: Config): Presence {
  const seats = seatsOf(config);
  const isIn = (incarnation: Incarnation) => seats.some(({ id }) => incarnationOf(id) === incarnation);
  const incarnations = [...(m.recovered?.incarnations ?? []), m.options.incarnation].filter(isIn);
  return { who: callerOf(m), isOutside: isOutside(m) && m.leavingSince === null, incarnations, ...m.instance.acceptor };
}

/** All answers, this node's own first. */
export function allPresent(m: Control, recovered: RecoveredState, config: Config): readonly Presence[] {
  return [presenceOf(m, config), ...recovered.present.values()];
}

/** The absent seats whose processes may run elsewhere. A node that answers from a seat's address is its successor. */
export function unaccountedFor(m: Control, config: Config, answers: readonly Presence[]): readonly Seat[] {
  return absentFrom(config, answers).filter(
    ({ id, address }) => !hasEnded(m, id) && !answers.some(({ who }) => who.address === address),
  );
}

/** True if the caller's options allow it to be a node of this lineage. */
export function fits(config: Config, caller: Caller): boolean {
  return changedOptions(config, caller).length === 0;
}

const optionOfRule = [
  ['quorum', 'quorum'],
  ['heartbeat', 'detector.heartbeat'],
  ['timeout', 'detector.timeout'],
] as const;

/** The options in which the caller differs from a lineage, each with both values. */
export function changedOptions(config: Config, caller: Caller): string[] {
  const { rules, publicKey } = caller;
  const { heartbeat, timeout } = timesToCompare(config, rules);
  const known = { ...config.rules, heartbeat, timeout };
  // only one kind of quorum keeps the detector's times
  const compared = rules.quorum === config.rules.quorum ? optionOfRule : optionOfRule.slice(0, 1);
  return [
    ...compared.map(([rule, option]) => [option, known[rule], rules[rule]] as const),
    ['rekey', hasPublicKeys(config), publicKey !== ''] as const,
  ].flatMap(([option, was, is]) => (was === is ? [] : [`${option} was ${was} and is ${is}`]));
}

/** The remedy for nodes that are missing. */
export const startThem =
  'Start these nodes without waiting for this one (in a StatefulSet: podManagementPolicy: Parallel), or run npx nact-groups force';

/**
 * The remedy for the nodes that a restart waits for. Without stated voters, their successors count only if they bring a
 * folder, or if this node's own folder or its machine shows that the domain has not gone on elsewhere (J13).
 */
export function remedyFor(config: Config, { isOnDisk }: RecoveredState): string {
  if (votersOf(config) > 0 || isOnDisk || config.nodes.some(hasFolder)) return startThem;
  const otherwise = confirmsDeaths(config)
    ? 'If they hang, end their processes. If they have ended'
    : 'If they have ended, a restart does not help';
  return `If these nodes still run, bring them back in reach. ${otherwise}: call forceOn, or run npx nact-groups force`;
}

/** What a node waits for, and on which nodes that depends. */
export interface RecoveryWait {
  readonly what: string;
  readonly who: readonly NodeId[];
}

/** What a majority of the voters waits for that lacks the votes to go on (Q5). All its nodes say the same. */
export function majorityWait(m: Control): RecoveryWait | null {
  const { recovered } = m;
  const config = m.config ?? recovered?.config;
  if (!recovered?.isWaiting || !config || recovered.present.size === 0) return null;
  const answers = allPresent(m, recovered, config);
  if (!areMostVoters(config, answers) || canRecover(config, answers)) return null;
  const members = answers.filter(({ who }) => nodeOf(config, wayTo(who).id) !== undefined);
  const names = (members.length > 0 ? members : answers).map(({ who }) => who.name).sort();
  const member = members.length > 0 ? names[0] : undefined;
  const unknown = unaccountedFor(m, config, answers);
  const cost = `too few here have kept their votes${adviceToForce(names, 'every message that only the others hold', member)}`;
  if (unknown.length === 0) {
    const what = `all ${votersOf(config)} voters with their directories, if they had any, since ${cost}; here`;
    return { what, who: answers.map(({ who }) => wayTo(who).id).sort() };
  }
  const what = `voters that may go on elsewhere, or their successors on the same directory or address, since ${cost}; missing`;
  return { what, who: unknown.map(({ id }) => id) };
}

/** What a node waits for that cannot bring its domain back yet; null if that is not its situation. */
export function restartWait(m: Control): RecoveryWait | null {
  const { recovered } = m;
  if (!recovered?.config || !isOutside(m) || !(recovered.isOnDisk || recovered.isWaiting)) return null;
  const answers = allPresent(m, recovered, recovered.config);
  const who = absentFrom(recovered.config, answers).map(({ id }) => id);
  if (who.length === 0) return null;
  const needed = confirmsDeaths(recovered.config) ? 'all' : 'a majority';
  const [awaited, holders] = recovered.isOnDisk
    ? [`the folders of ${needed} of the domain's last nodes`, 'the missing folders']
    : ['the nodes of its domain, which may go on elsewhere', 'they'];
  const heard = answers.map((answer) => answer.who.name);
  const advice = adviceOutside(m, heard, `every message that only ${holders} hold`);
  return majorityWait(m) ?? { what: `${awaited}${advice}; missing`, who };
}
