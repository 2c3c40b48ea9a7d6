/**
 * The founding of a domain with stated voters: the configuration change from which it may begin groups (Q13).
 *
 * Voters with empty directories cannot tell a first start from the loss of their disks. The one voter that is missing
 * may have all data. So a lineage that brings no history along is founded only when all voters are in it. From then on
 * the configuration says so, and a majority is enough, also after a restart.
 *
 * A lineage that is restored from a backup needs only a majority: its groups resume from logs, and never begin empty (P13).
 * An operator's `force` founds a lineage at once.
 *
 * A lineage in which no node states a number needs no founding, and gets none. So a stray process that starts first takes
 * no voter's place. Once a node with a number is in, the groups that run go on, and new ones wait.
 */
import type { Millis } from '../ids.js';
import { joiningToldAfter, restartToldEvery } from '../limits.js';
import type { Config, NodeInfo } from './configuration.js';
import { isMember, log, type Control } from './control.js';
import { domainTag, isComponent } from './domain-ids.js';
import { adviceToForce } from './force-advice.js';
import { isVoter, votersOf } from './quorum.js';
import type { RecoveryWait } from './restart/presence.js';
import { hasOnlyBackup } from './restart/provisional.js';

/** The number of voters that have to found this lineage; 0 if it is founded, or if none of its nodes states a number. */
export function foundersOf(config: Config): number {
  if (config.isFounded || isComponent(config.id)) return 0;
  return votersOf(config) || Math.max(...config.nodes.map(({ voters }) => voters));
}

/** True if this node, as the proposer, knows of enough voters to found its lineage. */
export function mayFound(m: Control, config: Config): boolean {
  const needed = foundersOf(config);
  if (needed === 0) return false;
  return hasOnlyBackup(m, config) ? votersOf(config) > 0 : votersPresent(m, config).length >= needed;
}

/** True if this node asks to found its lineage, because an operator has forced it on. */
export function asksToFound({ isForcedToFound, config }: Control): boolean {
  return isForcedToFound && config !== null && foundersOf(config) > 0;
}

/** True if this node may ask to join a group. Before the founding, that is only a group that runs already. */
export function mayJoinGroup({ complete, isForcedToFound, config }: Control, group: string): boolean {
  return complete && config !== null && (config.groups.has(group) || isForcedToFound || foundersOf(config) === 0);
}

/** True if this node may have no group yet, or wants one that has to wait for the founding. */
export function isHeldBack(m: Control): boolean {
  return !m.complete || m.pendingChanges.joins.keys().some((group) => !mayJoinGroup(m, group));
}

/** How many more voters the founding needs. */
export function foundersLacking(config: Config): number {
  return Math.max(0, foundersOf(config) - foundersIn(config).length);
}

/** The voters that count for the founding. A node that states no number is not one of the stated voters. */
function foundersIn({ nodes }: Config): readonly NodeInfo[] {
  return nodes.filter((node) => isVoter(node) && node.voters > 0);
}

/**
 * The voters that have shown that they know of the youngest voter's admission. A configuration may still name a dead
 * process beside its successor, and that one must not count as a second machine.
 */
function votersPresent(m: Control, config: Config): readonly NodeInfo[] {
  const voters = foundersIn(config);
  const lastJoined = voters.at(-1)?.joined ?? 0;
  return voters.filter(({ id, incarnation }) => {
    const peer = m.peers.get(incarnation);
    return id === m.id || (peer?.tag === domainTag(config.id) && peer.number >= lastJoined);
  });
}

/** What a member waits for while its lineage lacks voters for the founding, with the remedy; null otherwise. */
export function foundingWait(m: Control): RecoveryWait | null {
  if (!isMember(m) || foundersLacking(m.config) === 0 || !isHeldBack(m)) return null;
  const needed = foundersOf(m.config);
  const here = foundersIn(m.config).map(({ id }) => id);
  const names = m.config.nodes.map(({ name }) => name);
  const advice = adviceToForce(names, 'all data that only the missing voters have');
  const what =
    `all ${needed} voters, to found the domain: start the other ${needed - here.length}, or repair the network. ` +
    `If the domain has run before, start its voters on their directories${advice}; here`;
  return { what, who: here.length > 0 ? here : [m.id] };
}

/** Logs now and then that the founding waits for voters. An ordinary first start is over before the first line. */
export function tellOfFounding(m: Control, now: Millis): void {
  const wait = foundingWait(m);
  if (wait === null) return;
  m.tellOfFoundingAt ??= now + joiningToldAfter;
  if (now < m.tellOfFoundingAt) return;
  m.tellOfFoundingAt = now + restartToldEvery;
  log(m, 'warn', `this node waits for ${wait.what}: ${wait.who.join(', ')}`);
}
