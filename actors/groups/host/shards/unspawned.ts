/**
 * Warns of the types of objects whose shards are on disk, although no process spawns them. A renamed type looks like
 * that.
 */
import { placedShard, storedShard } from '../../../../lib/membership/shards.js';
import type { Config } from '../../../../lib/membership/configuration.js';
import { ownerOfGroup, shardAt } from '../../../../lib/shard-names.js';
import type { Host } from '../host.js';

/** A program gets so many milliseconds for its spawns. */
const graceMillis = 5000;

/** The result of a node's last check. It is an extension of the node. */
class Findings {
  missing: string[] = [];
  /** The warnings that two checks in a row have produced, and that are logged. */
  reported: string[] = [];
  /** True while a timer waits for the next check. */
  isDue = false;
}

/** The types that are in the ledger, the record of durable groups, and that no node of the domain has spawned. */
export function unplacedIn(entries: ReadonlySet<string>, groups: Config['groups'] | undefined): string[] {
  const firsts = [...entries].filter((group) => shardAt(group) === 0 && !placedShard(groups, group));
  return firsts.flatMap((group) => storedShard(entries, group)?.name ?? []);
}

/** A sentence with the remedies for a type that no process spawns. */
export function unspawnedText(name: string): string {
  const renamed = name.startsWith('tools.') ? '' : `, or give renamed objects storedAs: '${name}'`;
  const remedy = `spawn it again as durable${renamed}; only if no program needs it, run nact-groups group delete ${name}`;
  return `'${name}' is stored, but no process spawns it: ${remedy}`;
}

/**
 * The warnings that apply now. A type whose spawn was refused here gets none, since the program still wants its data.
 */
function unspawnedNow({ incarnation, domain, members }: Host): string[] {
  const { refusals } = members.incidents;
  const entries = [...(incarnation.core?.membership.ledger.groupRecords.keys() ?? [])];
  const unrefused = new Set(entries.filter((entry) => !refusals.has(ownerOfGroup(entry))));
  return unplacedIn(unrefused, domain.value?.groups).map(unspawnedText);
}

/** Call it after each change of the domain. It logs a type that two checks in a row have found unspawned. */
export function watchUnspawned(host: Host): void {
  const found = host.extensions.get(Findings);
  if (found.isDue || !host.disk || !host.incarnation.core?.membership.ledger.groupRecords.size) return;
  found.isDue = true;
  const look = (): void => {
    const { core } = host.incarnation;
    const maySpawn =
      host.life.phase === 'running' && !host.life.isFinishing && core?.quorate && core.membership.complete;
    const missing = maySpawn ? unspawnedNow(host) : [];
    const reported = missing.filter((text) => found.missing.includes(text));
    for (const text of reported) if (!found.reported.includes(text)) host.log.warn(text);
    Object.assign(found, { missing, reported, isDue: false });
    if (missing.length > reported.length) watchUnspawned(host);
  };
  host.runtime.after(graceMillis / 2, look, 'background');
}

/** What this node has logged, as far as it is still true. */
export function unspawnedAt(host: Host): string[] {
  return host.extensions.get(Findings).reported.filter((text) => unspawnedNow(host).includes(text));
}
