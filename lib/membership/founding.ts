/**
 * The founding of a domain with stated voters: the configuration change from which it may have groups (Q13).
 *
 * Voters with empty directories cannot tell a first start from the loss of their disks. The one voter that is missing
 * may have all data. So a lineage that brings no history along is founded only when all voters are in it. From then on
 * the configuration says so, and a majority is enough, also after a restart.
 *
 * A lineage with the logs of durable groups, from a backup or from an earlier lineage, needs only a majority: its groups
 * resume from logs, and never begin empty (P9, P13). An operator's `force` founds a lineage at once.
 */
import type { Millis } from '../ids.js';
import { joiningToldAfter, restartToldEvery } from '../limits.js';
import type { Config, NodeInfo } from './configuration.js';
import { isMember, log, type Control } from './control.js';
import { domainTag, isComponent } from './domain-ids.js';
import { adviceToForce } from './force-advice.js';
import { isVoter, votersOf } from './quorum.js';
import type { RecoveryWait } from './restart/presence.js';

/** The number of voters that have to found this lineage; 0 if it is founded, or if none of its nodes states a number. */
export function foundersOf(config: Config): number {
  if (config.isFounded || isComponent(config.id)) return 0;
  return votersOf(config) || Math.max(...config.nodes.map(({ voters }) => voters));
}

/** True if this node, as the proposer, knows of enough voters to found its lineage. */
export function mayFound(m: Control, config: Config): boolean {
  const needed = foundersOf(config);
  if (needed === 0) return false;
  const hasLogs = m.isWritten && m.ledger.groupRecords.size > 0;
  return hasLogs ? votersOf(config) > 0 : votersPresent(m, config).length >= needed;
}

/** True if this node asks to found its lineage: an operator has forced it on, or it ran before any node stated a number. */
export function asksToFound({ complete, config }: Control): boolean {
  return complete && config !== null && foundersOf(config) > 0;
}

/**
 * The voters that have shown that they know of the youngest voter's admission. A configuration may still name a dead
 * process beside its successor, and that one must not count as a second machine.
 */
function votersPresent(m: Control, config: Config): readonly NodeInfo[] {
  const voters = config.nodes.filter(isVoter);
  const lastJoined = voters.at(-1)?.joined ?? 0;
  return voters.filter(({ id, incarnation }) => {
    const peer = m.peers.get(incarnation);
    return id === m.id || (peer?.tag === domainTag(config.id) && peer.number >= lastJoined);
  });
}

/** What a member waits for while its lineage lacks voters for the founding, with the remedy; null otherwise. */
export function foundingWait(m: Control): RecoveryWait | null {
  if (!isMember(m) || m.complete) return null;
  const { nodes } = m.config;
  const needed = foundersOf(m.config);
  const here = nodes.filter(isVoter).map(({ id }) => id);
  if (here.length >= needed) return null;
  const names = nodes.map(({ name }) => name);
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
