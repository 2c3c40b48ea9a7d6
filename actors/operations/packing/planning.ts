/** Decides which shards of a type become one group. It has one shard in memory at a time. */
import { nothingToPack, type ShardedType } from '../backup/layout.js';
import type { Entry } from '../backup/manifest.js';
import type { Meter } from '../backup/writing.js';
import { isStored } from '../../storage/store/keeping/stored-state.js';
import type { BackupLogs } from './backup-logs.js';
import { kindFor } from './kinds.js';
import { chunksOf } from './records.js';
import { foreign, Unpackable } from './refusal.js';
import { replay } from './replaying.js';
import type { Targets } from './targets.js';

/** A packed group has about so many bytes at most, so that it is quick to move and has room to grow. */
const groupBytesMax = 16 * 1024 * 1024;
/** Rows in volumes take no memory, and move in the background. A node splits a group that has twice as many. */
const volumeBytesMax = 2 * 1024 * 1024 * 1024;

/** What decides whether shards fit together. */
interface Measured {
  readonly bytes: number;
  readonly volumeBytes?: number;
  readonly version: number;
}

/** One shard of a new group. */
export interface Planned extends Measured {
  readonly log: Entry;
  readonly isStored: boolean;
}

/** For each new group, its shards. Rejects with {@link Unpackable} unless there are fewer groups then. */
export async function planOf(
  type: ShardedType,
  logs: BackupLogs,
  targets: Targets,
  meter: Meter,
): Promise<Planned[][]> {
  if (type.logs.length === 1) throw new Unpackable(nothingToPack);
  const kind = kindFor(type.name, logs.tablets);
  const shards: Planned[] = [];
  for (const log of type.logs) {
    const shard = await replay(log.group, kind, logs.read(log.group, meter));
    const { others, parting, parentEpoch } = shard.state;
    if (others?.length || parting || parentEpoch) throw new Unpackable('it was packed already, and has split since');
    if (shard.systemState.held || shard.state.copied)
      throw new Unpackable('it is from a copy under another domain name');
    await targets.owedBy(shard);
    let bytes = 0;
    for await (const { chunk } of chunksOf(shard.member)) bytes += chunk.length;
    const volumeBytes = log.volumes?.[0]?.bytes ?? 0;
    shards.push({ log, bytes, volumeBytes, isStored: isStored(shard.state), version: shard.member.replica.version });
  }
  if (!kind.isProven) throw foreign();
  if (shards.length < type.shards)
    throw new Unpackable(`the backup lacks ${type.shards - shards.length} of its shards`);
  const ranges = halved(shards);
  if (ranges.length < shards.length) return ranges;
  throw new Unpackable(isOfOneVersion(shards) ? 'its shards are too large' : 'its shards differ in their versions');
}

function isOfOneVersion(shards: readonly Measured[]): boolean {
  return shards.every(({ version }) => version === shards[0]?.version);
}

/** Divides a range where splits would, until each piece fits. */
export function halved<Shard extends Measured>(shards: Shard[]): Shard[][] {
  const sumOf = (key: 'bytes' | 'volumeBytes'): number => shards.reduce((sum, shard) => sum + (shard[key] ?? 0), 0);
  const fits = isOfOneVersion(shards) && sumOf('bytes') <= groupBytesMax && sumOf('volumeBytes') <= volumeBytesMax;
  if (fits || shards.length === 1) return [shards];
  const half = shards.length >> 1;
  return [...halved(shards.slice(0, half)), ...halved(shards.slice(half))];
}
