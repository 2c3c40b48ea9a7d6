/**
 * Reads a shard's states from the snapshots in its old write-ahead logs. A joiner uses one as a base, and fetches only
 * the rows that differ.
 */
import { readRecord } from '../../../../lib/durable/records.js';
import { isPage } from '../../../storage/codec/page-mark.js';
import { SnapshotDecoder } from '../../../storage/codec/snapshot.js';
import type { DiskFailed } from '../../../storage/disk/disk-failed.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import type { Stores } from '../../../storage/store/keeping/stores.js';
import { isDamage } from '../../../storage/store/volumes/directory.js';
import type { Host } from '../../host/host.js';
import { firstBlock } from '../transfer/head.js';

/** States, the newest first. Their volumes (on-disk tables) are open, and pinned until `release`. */
export interface OldSnapshots {
  readonly states: unknown[];
  readonly release: () => void;
}

/**
 * Takes over the logs of dead nodes, as old-logs.ts does, and skips those that cannot be used. Rejects with
 * `DiskFailed`.
 */
export async function oldSnapshots(host: Host, group: string): Promise<OldSnapshots> {
  const { disk } = host;
  const holds: (() => void)[] = [];
  const found: OldSnapshots = { states: [], release: () => holds.forEach((release) => release()) };
  if (!disk) return found;
  const earlier = disk.wals.get(group);
  if (earlier?.isOver) await earlier.close();
  const [files = []] = disk.folder.inheritLogs([group], [], () => false);
  // old-logs.ts reports the damage in full, but only after the rows have been fetched
  const warn = (error: unknown): undefined => {
    if (!isDamage(error)) return;
    const text = `${(error as DiskFailed).file} is damaged, so this node fetches the rows of '${group}' from the others`;
    host.notes.note('warn', 'damaged rows', text, { group });
  };
  for (const file of files.toSorted((a, b) => b.incarnation - a.incarnation)) {
    const state = await stateIn(host, disk.stores, group, file, holds).catch(warn);
    if (state !== undefined) found.states.push(state);
  }
  return found;
}

async function stateIn(host: Host, stores: Stores, group: string, file: LogFile, holds: unknown[]): Promise<unknown> {
  let decoder: SnapshotDecoder | undefined;
  for await (const batch of file.read()) {
    for (const record of batch.map(readRecord)) {
      if (record.kind === 'volumes') {
        holds.push(...record.volumes.map((name) => stores.hold(name)));
        await stores.check(group, record.volumes);
        decoder = new SnapshotDecoder(host.refs);
      }
      if (record.kind !== 'chunk' || !record.body) continue;
      if (!decoder) return undefined;
      const isFirst = decoder.bytes === 0;
      if (isFirst && isPage(record.body)) continue;
      const [state] = decoder.push(isFirst ? firstBlock(record.body)[1] : record.body);
      if (state !== undefined) return state;
    }
  }
  return undefined;
}
