/**
 * Inquiries: how a node finds out that a missing process has ended (`fates.ts`). Only a node of that process's machine,
 * folder or address can tell, and it may have started later. So the nodes pass on the identities and the results.
 */
import type { Millis, NodeId } from '../ids.js';
import { fatesPerMessageMax } from '../limits.js';
import { wayTo, type Config, type Profile, type Seat } from './configuration.js';
import { unicast, isMember, lastResort, type Control } from './control.js';
import { isBare } from './deaths.js';
import { isUnattended } from './liveness-connections.js';
import type { ControlMessageOf } from './messages.js';
import { fateOf, hasEnded, isSuccessor, noteEnd } from './fates.js';
import { isOutside } from './phase.js';
import { confirmsDeaths } from './quorum.js';
import { callerOf } from './restart/presence.js';
import { knownConfig } from './restart/votes.js';
import { holdersOf, namedIn } from './roster.js';
import { believedProposer } from './suspicion.js';

/** Finds out what it can about the holders and, without a quorum, about the seats. Tells those who lack that. */
export function inquire(m: Control, now: Millis): void {
  const config = knownConfig(m);
  if (config === null || m.options.lineage !== undefined || !(isMember(m) || isOutside(m))) return;
  const { fates, options } = m;
  const isRunning = isMember(m) && m.suspicion.quorate;
  if (now >= fates.askAt) {
    // a killed process closes its sockets a moment before it is dead
    fates.askAt = now + (now - m.learner.movedAt < options.timeout ? options.heartbeat : options.timeout / 2);
    for (const seat of isRunning ? holdersOf(config) : namedIn(config)) inquireAfter(m, config, seat, now);
  }
  if (now < fates.tellAt) return;
  fates.tellAt = now + options.timeout / 2;
  if (!isRunning) {
    for (const { who } of m.recovered?.present.values() ?? []) tell(m, config, who, namedIn(config));
  } else if (believedProposer(m, config).id === m.id && now - m.learner.movedAt < lastResort(m)) {
    tellOfHolders(m, config);
  }
}

/** Tells the other nodes what this one knows of the holders. A leaver does so last, as those that stay may be new. */
export function tellOfHolders(m: Control, config: Config): void {
  for (const node of config.nodes) if (node.id !== m.id) tell(m, config, node, holdersOf(config));
}

function inquireAfter(m: Control, config: Config, seat: Seat, now: Millis): void {
  const { id } = seat;
  const { process } = fateOf(m, config, id);
  if (id === m.id || hasEnded(m, id)) return;
  if (isSuccessor(m, seat)) return m.profile.isReturning ? undefined : noteEnd(m, config, id, now);
  if (isJudgedByPort(m, config, process) && isUnattended(m, seat, now)) noteEnd(m, config, id, now);
  else if (process !== '' && !isBare(m, process)) m.outputs.push({ kind: 'confirm', who: id, process });
}

/**
 * True if a closed port is the word of the node's own system. Verified deaths assume that. Otherwise the transport must
 * be confined to this machine, and the table of processes must be unable to tell: the node was a part of this process,
 * or has a bare pid, or ran beside this node's predecessor before a reboot.
 */
function isJudgedByPort(m: Control, config: Config, process: string): boolean {
  if (confirmsDeaths(config)) return true;
  if (m.options.isLocal !== true || process === '') return false;
  if (process === m.options.process || isBare(m, process)) return true;
  const isOfThatBoot = (other: string): boolean => other.split(' ')[0] === process.split(' ')[0];
  const predecessors = config.nodes.filter((node) => isSuccessor(m, node));
  return !isOfThatBoot(m.options.process) && predecessors.some((node) => isOfThatBoot(node.process));
}

/** The system says that a node's process is dead. */
export function onDeath(m: Control, id: NodeId, now: Millis): void {
  const config = knownConfig(m);
  if (config !== null && !isBare(m, fateOf(m, config, id).process)) noteEnd(m, config, id, now);
}

function tell(m: Control, config: Config, to: Profile, about: readonly Seat[]): void {
  if (about.length === 0 || confirmsDeaths(config)) return;
  const fates = about
    .map(({ id }) => ({ id, ...fateOf(m, config, id) }))
    .filter((fate) => fate.hasEnded || fate.process !== '')
    .slice(-fatesPerMessageMax);
  // a leaver cannot repeat this, so it sends by both ways, as it does its goodbye
  const isLast = m.phase.kind === 'departing';
  if (fates.length > 0) unicast(m, wayTo(to), { kind: 'fates', domain: config.id, who: callerOf(m), fates }, isLast);
}

/** Takes in what another node knows of missing ones. */
export function onFates(m: Control, { domain, fates }: ControlMessageOf<'fates'>, now: Millis): void {
  const config = knownConfig(m);
  if (config?.id !== domain) return;
  const named = new Set(namedIn(config).map(({ id }) => id));
  for (const told of fates.filter(({ id }) => named.has(id))) {
    fateOf(m, config, told.id).process ||= told.process;
    if (told.hasEnded) noteEnd(m, config, told.id, now);
  }
}
