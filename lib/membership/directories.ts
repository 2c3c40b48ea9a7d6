/**
 * One domain, one directory (D25). On one machine, two unrelated programs may use the same domain name. Their data
 * directories tell them apart. So a node without stated voters joins only a domain that uses its directory, or none.
 *
 * A node without a directory gets in anywhere. A script may name one, which is compared and not used. Stated voters have a
 * directory each, also if they imitate several machines on one.
 */
import type { DomainId, Millis } from '../ids.js';
import { heartbeatsHeardFor, restartToldEvery } from '../limits.js';
import { holdUntil } from './backoff.js';
import { directoriesIn, hasFolder, type Config, type DataDirectory, type Profile } from './configuration.js';
import { log, type Control } from './control.js';
import type { RecoveredState } from './restart/recovered-state.js';
import { isSurelyGone } from './suspicion.js';

/**
 * The directories of the domain, each once. A domain without durable groups is bound to them only while their nodes live.
 * One with durable groups needs their logs, so it stays bound.
 */
export function directoriesOf(m: Control, config: Config): DataDirectory[] {
  const hasLogs = m.ledger.groupRecords.size > 0;
  const users = config.nodes.filter(hasFolder);
  if (!hasLogs && users.every(({ id }) => isSurelyGone(m, id))) return [];
  const all = directoriesIn(config);
  return [...new Map(all.map((directory) => [directory.id, directory])).values()];
}

/** Why a node must not join a domain that uses these directories; null if it may. */
export function directoryFault(
  { voters, dataDirectory: own }: Pick<Profile, 'voters' | 'dataDirectory'>,
  used: readonly DataDirectory[],
): string | null {
  const [other] = used;
  if (voters > 0 || own === null || other === undefined || used.some((each) => isSame(each, own))) return null;
  const where = other.path === own.path ? 'another directory with that path' : `'${other.path}'`;
  return (
    `this node has the directory '${own.path}', and the running domain has ${where}. If they belong to different ` +
    'projects, give each a domain name of its own. Otherwise give all processes one directory'
  );
}

/** A script may have started before its directory was made. It then knows only the path. */
function isSame(used: DataDirectory, own: DataDirectory): boolean {
  return own.id === '' ? used.path === own.path : used.id === own.id;
}

/**
 * Why this node must not join a domain that has invited it; null if it may. The node asks itself before it makes an
 * offer, because it would otherwise recover its directory's own lineage beside the running one.
 */
export function invitationFault(m: Control, domain: DomainId, used: readonly DataDirectory[]): string | null {
  const fault = directoryFault(m.profile, used);
  if (fault !== null || used.length > 0 || m.profile.dataDirectory === null || m.options.former) return fault;
  const neighbours = m.recovered?.lineagesHeldElsewhere ?? [];
  return neighbours.length === 0 || neighbours.includes(domain) ? null : unheardNeighbour;
}

/**
 * Keeps a newcomer from recovering its directory's lineage while the machine shows a running domain that has not
 * answered yet, and that does not use this directory. Otherwise the newcomer could displace a domain that only stalls.
 */
export function awaitRunningDomain(m: Control, recovered: RecoveredState, now: Millis): void {
  const { voters, dataDirectory: own } = m.profile;
  if (voters > 0 || own === null || m.options.former || m.phase.kind !== 'discovering') return;
  const isAnswering = m.discoveredDomains
    .values()
    .some(({ contact, heardAt }) => contact !== null && now - heardAt <= m.options.timeout);
  if (isAnswering || m.options.showsOnlyOtherDirectories?.(own.id) !== true) return;
  // one look may miss a member, so several in a row have to find none
  holdUntil(m, Math.max(m.backoff.quietUntil, now + heartbeatsHeardFor * m.options.heartbeat));
  if (now < Math.max(recovered.tellAt, recovered.since + m.options.timeoutMax)) return;
  recovered.tellAt = now + restartToldEvery;
  log(
    m,
    'warn',
    'this machine runs the domain without this directory, and does not answer: end those processes, or wait',
  );
}

/** Why a node stops whose directory belongs to a running domain that it cannot join. */
export const unheardNeighbour =
  'its directory is in use by a process that it cannot hear: give both the same transport, key, user and network ' +
  'namespace, or a directory each';
