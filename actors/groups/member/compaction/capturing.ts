/**
 * Captures a shard's stored rows for a snapshot. A *tablet* is one replica's rows: recent changes in memory, over a
 * *volume* in an embedded database. The capture shares the rows' values with the tablet, so it is quick.
 */
import { copyWith, isStored, servedTablets } from '../../../storage/store/keeping/stored-state.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import type { LocalMember } from '../../host/local-member.js';
import { CheckpointState } from '../../host/wal/checkpoint-state.js';
import { append, type WriteAheadLog, type OpenLog } from '../../host/wal/write-ahead-log.js';

/** True if the member's state has tablets. Only a shard's can: any other state is the user's. */
export function hasTablets({ isDurable, host, group, replica }: LocalMember): boolean {
  return isDurable && host.shards.routes.has(group) && isStored(replica.state);
}

/**
 * Records the state's volumes in the draft (the next log), notes which changes to flush to them, and returns the copy
 * to encode. Throws `DiskFailed`.
 */
export function captureState({ host, replica }: LocalMember, wal: WriteAheadLog, draft: OpenLog): unknown {
  const { state, position } = replica;
  const checkpoints = (wal.checkpoints ??= new CheckpointState());
  const captured = new Map<TabletData, TabletData>();
  const copy = copyWith(state, (data) => {
    const capture = host.shards.tablets.open(data).capture();
    captured.set(data, capture);
    return capture;
  });
  const volumes = [...captured.values()].flatMap(({ base, version }) =>
    base ? { ...base, base: base.version, version } : [],
  );
  host.disk?.stores.noteDraft(draft.writer, volumes);
  append(draft, { kind: 'volumes', volumes });
  for (const data of checkpoints.counted) if (!captured.has(data)) host.shards.tablets.release(data);
  checkpoints.counted = [...captured.keys()];
  checkpoints.isEncoding = true;
  if (checkpoints.isFlushing) return copy;
  // the volumes of shards that are being split off are written by their new group
  const served = new Set(servedTablets(state));
  const tablets = new Map([...captured].filter(([data, { changes }]) => served.has(data) && changes.size > 0));
  const isFlushed = tablets.size > 0 && (checkpoints.wantsFlush || checkpoints.capture !== undefined);
  checkpoints.capture = isFlushed ? { log: draft, position, tablets } : undefined;
  // a group with few rows gets no volume, and keeps them in its snapshots
  checkpoints.isLogStale = tablets.size > 0 && (volumes.length > 0 || !checkpoints.wantsSnapshot);
  checkpoints.wantsSnapshot = false;
  checkpoints.wantsFlush = false;
  return copy;
}
