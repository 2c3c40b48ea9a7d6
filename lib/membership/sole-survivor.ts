/**
 * The sole survivor: on one machine, a node goes on after deaths that do not count for its quorum.
 *
 * A death does not count at a node that has stalled, since the dead may have gone on without it (`deaths.ts`). Such a
 * node must decide nothing more in its lineage. But it may have the last copy of its states (`last-copy.ts`). So it forces a
 * new lineage, as an operator could (`forcing.ts`), once no other process can go on with the old one:
 *
 * - All nodes that it misses are confirmed dead, and none has a disk from which it could come back with more.
 * - The dead may have admitted others. If those ran, this node would have heard them within a timeout. If they had
 *   stalled, the machine would show their unread packets.
 * - Where the machine shows nothing, no packet may have come from such a node. Otherwise this node only restarts as a
 *   new incarnation, as after any exclusion.
 *
 * If the dead went on without this node, it has found their notice (`notices.ts`). The groups then begin anew without its
 * copies, which may lack confirmed writes.
 */
import type { Millis } from '../ids.js';
import { log, type Control } from './control.js';
import { isExplained, lookSoon } from './deaths.js';
import { domainTag } from './domain-ids.js';
import { force } from './forcing.js';
import { believedProposer, lagsBehind } from './suspicion.js';
import { noticeIn } from './notices.js';
import type { Peer } from './peers.js';
import { end } from './phase.js';
import { confirmsDeaths, haveWeight, isQuorum } from './quorum.js';
import { hasFolder, nodeByIncarnation, type ConfigChange, type Config, type NodeInfo } from './configuration.js';

/** Bootstraps the domain anew if this node lacks a quorum, and nobody else can go on. */
export function surviveAlone(m: Control, now: Millis): void {
  const { config, detector, deaths, options } = m;
  if (m.suspicion.quorate || m.phase.kind !== 'member' || config === null || !confirmsDeaths(config)) return;
  if (m.suspects.size === 0 || lagsBehind(m) || m.leavingSince !== null || m.phase.forcing !== null) return;
  const missing = config.nodes.filter(({ id }) => m.suspects.has(id));
  const diedAt = Math.max(...missing.map((node) => deathOf(m, node) ?? Infinity));
  if (diedAt === Infinity || believedProposer(m, config).id !== m.id) return;
  if (!mayInherit(m, missing) && !maySurviveAlone(m, config, missing)) return;
  lookSoon(m, now);
  const waitedUntil = Math.max(diedAt, detector.awakeSince) + options.timeout;
  if (deaths.lastLook === null || deaths.lastLook.at < waitedUntil || mayOthersLive(m, config, now)) return;
  const why = `${missing.map(({ id }) => id).join(', ')} died around a time when this process stood still`;
  m.notices.isAlone = true;
  if (mayInherit(m, missing) || mayNewcomerHide(m, config)) {
    m.outputs.push({ kind: 'excluded', why, config });
    return end(m, { kind: 'restart', why });
  }
  const outcome = noticeIn(m, config)
    ? 'they had gone on without it, so it drops the states in memory that it shared with them'
    : 'they had not gone on without it, so it goes on with what it has';
  log(m, 'warn', `${why}: ${outcome}`, { number: config.number });
  const names = config.nodes.filter((node) => !missing.includes(node)).map(({ name }) => name);
  const before = m.outputs.length;
  force(m, names, now);
  // their texts speak of an operator
  const forced = m.outputs.splice(before).filter(({ kind }) => kind !== 'log');
  for (const output of forced) m.outputs.push('why' in output ? { ...output, why } : output);
}

/** When the node's death was confirmed; undefined if it was not, or if the node's silence before was unexplained. */
function deathOf(m: Control, { incarnation }: NodeInfo): Millis | undefined {
  const death = m.peers.get(incarnation)?.death;
  return death?.isExplained ? death.at : undefined;
}

/** True if the other nodes may bootstrap the domain anew without these dead ones, should they have to. */
function maySurviveAlone(m: Control, config: Config, dead: readonly NodeInfo[]): boolean {
  const living = config.nodes.filter((node) => !dead.includes(node));
  // the bootstrapper's states replace those of the others
  const isWhole = living.length === 1 || m.lastCopy.lacking.size === 0;
  return isWhole && !dead.some(hasFolder) && haveWeight(living);
}

/** True if this node's next incarnation may take over the folders of these dead from its directory (P6). */
function mayInherit({ recovered }: Control, dead: readonly NodeInfo[]): boolean {
  return recovered?.isOnDisk === true && dead.some(hasFolder);
}

/** True if a process outside this node's configuration may be in a domain of this name, and run or stall. */
function mayOthersLive({ deaths, options, peers }: Control, config: Config, now: Millis): boolean {
  if (deaths.lastLook?.found === 'somebody') return true;
  return [...peers].some(([incarnation, peer]) => {
    const isOutside = peer.tag !== 0 && nodeByIncarnation(config, incarnation) === undefined;
    return (isOutside || isAhead(peer, config)) && now - peer.heardAt <= options.timeout;
  });
}

function isAhead({ tag, number }: Peer, config: Config): boolean {
  return tag === domainTag(config.id) && number > config.number;
}

/** True if a later configuration has a newcomer, and the machine cannot show whether that node stalls. */
function mayNewcomerHide({ deaths, peers }: Control, config: Config): boolean {
  if (deaths.lastLook?.found === 'nobody') return false;
  return [...peers].some(([incarnation, peer]) => isAhead(peer, config) && !nodeByIncarnation(config, incarnation));
}

/**
 * True if this configuration change excludes this node, and may have waited in its socket while its process stalled.
 * The node ignores it: a node that lives will tell it again. If none does, this node goes on as the sole survivor.
 */
export function isOldExclusion(
  { detector, id, options, config }: Control,
  configChange: ConfigChange,
  now: Millis,
): boolean {
  if (!confirmsDeaths(config) || detector.resumedAt === null) return false;
  const isFresh = now > detector.resumedAt + options.heartbeat / 2;
  return !isFresh && configChange.changes.some((change) => change.kind === 'exclude' && change.node === id);
}

/**
 * True if nothing but a process that stalls, or has just done so, can keep this node from going on. Such a wait
 * ends by itself when that process goes on or dies.
 */
export function isOnlyDelayed(m: Control, now: Millis): boolean {
  const { config, options } = m;
  if (options.quorum !== 'verified-deaths') return false;
  if (config === null || m.phase.kind !== 'member') return true;
  // this process has just resumed, and its detector does not know yet
  if (now - m.detector.awakeAt > options.timeout / 2) return true;
  const missing = config.nodes.filter(({ id }) => m.suspects.has(id));
  const dead = missing.filter((node) => deathOf(m, node) !== undefined);
  const isAwaited = ({ incarnation }: NodeInfo): boolean => {
    const peer = m.peers.get(incarnation);
    // a process may outlast its node
    return peer !== undefined && isExplained(m, peer, now) && now <= (peer.goneAt ?? now) + options.timeout;
  };
  const living = config.nodes.filter((node) => !dead.includes(node));
  if (!missing.every((node) => dead.includes(node) || isAwaited(node))) return false;
  if (dead.every(({ id }) => m.deaths.confirmed.has(id))) return dead.length === 0 || haveWeight(living);
  return (
    isQuorum(config, (id) => living.some((node) => node.id === id)) ||
    maySurviveAlone(m, config, dead) ||
    mayInherit(m, dead)
  );
}
