/** Finds what a backup does not hold, so that nobody learns that only at a restore. */
import type { Config } from '../../../lib/membership/configuration.js';
import { markedBy } from '../../../lib/membership/restart/ledger.js';
import { placedShard, storedShard } from '../../../lib/membership/shards.js';
import type { Backup } from '../../groups/types/backups.js';

/** What a cut has found. */
interface Findings {
  /** The groups that have members. */
  readonly running: Config['groups'];
  /** The durable groups, with or without members, and the ledger's marks of sharded actors. */
  readonly stored: readonly string[];
  readonly marks: readonly string[];
  readonly copied: readonly string[];
}

/** The library's own groups, which hold no data of the user's: those of gateways, of tools' callers, and of deletions. */
function isOfLibrary(group: string): boolean {
  return /^gateways\+(cursors|peers)|^tools\..*\+clients$/.test(group) || markedBy(group) !== undefined;
}

/** One entry for each name, in their order. Shards go by the name of their actors, unless only some are left out. */
export function leftOutOf({ running, stored, marks, copied }: Findings): Backup['leftOut'] {
  const ledger = new Set([...stored, ...marks]);
  const ownerOf = (group: string): string => (placedShard(running, group) ?? storedShard(ledger, group))?.name ?? group;
  const isCopied = new Set(copied);
  const copiedOwners = new Set(copied.map(ownerOf));
  const durableOwners = new Set(stored.map(ownerOf));
  const reasons = new Map<string, 'memory' | 'without'>();
  for (const group of stored) {
    if (!isCopied.has(group)) reasons.set(copiedOwners.has(ownerOf(group)) ? group : ownerOf(group), 'without');
  }
  for (const group of running.keys()) {
    if (!isOfLibrary(group) && !durableOwners.has(ownerOf(group))) reasons.set(ownerOf(group), 'memory');
  }
  return Array.from(reasons, ([name, why]) => ({ name, why })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

const reasonTexts = { memory: 'because it is only in memory', without: 'as --without has asked' };

/** The same for people, with a line for each reason. */
export function leftOutLines(leftOut: Backup['leftOut']): string[] {
  return Array.from(
    Map.groupBy(leftOut, ({ why }) => why),
    ([why, all]) => `Left out, ${reasonTexts[why]}: ${all.map(({ name }) => `'${name}'`).join(', ')}.`,
  );
}
