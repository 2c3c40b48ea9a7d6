/** The stored states in the snapshots of a group's old logs. A joiner fetches only the rows that one of them lacks. */
import { readRecord } from '../../../../lib/durable/records.js';
import { isPage } from '../../../storage/codec/page-mark.js';
import { SnapshotDecoder } from '../../../storage/codec/snapshot.js';
import type { LogFile } from '../../../storage/disk/log-file.js';
import type { Host } from '../../host/host.js';
import type { Stores } from '../../../storage/store/keeping/stores.js';
import { isDamage } from '../../../storage/store/volumes/directory.js';
import type { DiskFailed } from '../../../storage/disk/disk-failed.js';
import { firstBlock } from '../transfer/head.js';

/** States, the newest first. Their volumes are open, and held until `release`. */
export interface OldSnapshots {
  readonly states: unknown[];
  readonly release: () => void;
}

/** Takes over logs as a survey does, and leaves out those that cannot be used. Rejects with `DiskFailed`. */
export async function oldSnapshots(host: Host, group: string): Promise<OldSnapshots> {
  const { disk } = host;
  const holds: (() => void)[] = [];
  const found: OldSnapshots = { states: [], release: () => holds.forEach((release) => release()) };
  if (!disk) return found;
  const earlier = disk.wals.get(group);
  if (earlier?.isOver) await earlier.close();
  const [files = []] = disk.folder.inheritLogs([group], [], () => false);
  // the survey reports it in full, but only after the fetch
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
