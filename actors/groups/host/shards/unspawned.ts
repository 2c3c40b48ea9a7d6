/** Finds the types whose shards are on disk, although no process spawns them. A renamed type looks like that. */
import { placedShard, storedShard } from '../../../../lib/membership/shards.js';
import type { Config } from '../../../../lib/membership/configuration.js';
import { ownerOfGroup, shardAt } from '../../../../lib/shard-names.js';
import type { Host } from '../host.js';

/** A program gets so many milliseconds for its spawns. */
const graceMillis = 5000;

/** What a node has found at its last look. It is an extension of the node. */
class Findings {
  missing: string[] = [];
  /** What two looks in a row have missed. The log has told of it. */
  reported: string[] = [];
  /** True while a timer waits for the next look. */
  isDue = false;
}

/** The names of the stored types without a placement, by the entries of a ledger. */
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

/** A program that is refused does spawn its type, so it gets no advice to delete that. */
function unspawnedNow({
  incarnation,
  domain,
  members: {
    incidents: { refusals },
  },
}: Host): string[] {
  const entries = [...(incarnation.core?.membership.ledger.groupRecords.keys() ?? [])];
  const unrefused = new Set(entries.filter((entry) => !refusals.has(ownerOfGroup(entry))));
  return unplacedIn(unrefused, domain.value?.groups).map(unspawnedText);
}

/** Call it after each change of the domain. It logs a type that two looks in a row have missed. */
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
