/**
 * The second half of a checkpoint: writes the changed rows in the current log's snapshot to their *volumes*, the
 * on-disk tables under a shard's *tablets* (rule CP1).
 *
 * Invariant: no volume is written while another log, member or state transfer needs it unchanged (rule CP3).
 */
import { must } from '../../../../lib/assert.js';
import { asideEnd, familyOf } from '../../../storage/disk/names.js';
import { servedTablets } from '../../../storage/store/keeping/stored-state.js';
import { type Stores, volumeKey } from '../../../storage/store/keeping/stores.js';
import type { TabletData } from '../../../storage/store/tablet-types.js';
import { flushLanes } from '../../../storage/store/tablets/flush-room.js';
import type { Volume, VolumeName } from '../../../storage/store/volume.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Capture } from '../../host/wal/checkpoint-state.js';
import type { WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { copyRows } from './cloning.js';
import { volumesOf } from './volume-users.js';

/** One attempt to flush the changes that a snapshot has captured. */
export interface VolumeFlush {
  readonly member: LocalMember;
  readonly wal: WriteAheadLog;
  readonly stores: Stores;
  /** True to clone the volumes that others need unchanged, instead of waiting for them. */
  readonly clones: boolean;
  /** Is called after each tablet. */
  readonly progress: () => void;
}

/** Flushes the tablets of a capture, and removes each from it. Tablets that wait for a shared volume remain. */
export async function flushCapture(flush: VolumeFlush, { tablets }: Capture): Promise<void> {
  const { member, wal, stores } = flush;
  const own = must(wal.current, 'the log of a flush').writer.path;
  const logs = (await stores.references(familyOf(member.group))).filter(({ path }) => path !== own);
  const others = [...member.host.members.values()].filter((each) => each !== member);
  const drafted = stores.drafted(wal.draft?.writer);
  const keysOf = (names: readonly VolumeName[]) => new Set(names.map(volumeKey));
  // later users of a volume start from this log or these tablets, so they have these changes already
  const shared = keysOf([...logs.flatMap(({ volumes = [] }) => volumes), ...drafted, ...others.flatMap(volumesOf)]);
  const setAside = keysOf(logs.flatMap(({ path, volumes = [] }) => (asideEnd.test(path) ? volumes : [])));
  const waiting = tablets.entries();
  const run = async (): Promise<void> => {
    for (const [data, captured] of waiting) {
      const { turn, leave } = member.host.shards.tablets.flushRoom.enter(captured.changes, familyOf(member.group));
      if (turn) await turn;
      try {
        if (wal.isOver) return;
        const key = data.base ? volumeKey(data.base) : '';
        const isShared = shared.has(key) || keysOf(stores.held).has(key);
        const isServed = servedTablets(member.replica.state).includes(data);
        if (isServed && isShared && !flush.clones && !setAside.has(key)) continue;
        // a clone may take minutes
        if (isShared) leave();
        if (isServed) await flushTablet(flush, data, captured, isShared);
      } finally {
        leave();
      }
      tablets.delete(data);
      flush.progress();
    }
  };
  const runs = Array.from({ length: flushLanes }, run);
  await Promise.allSettled(runs);
  await Promise.all(runs);
}

async function flushTablet(
  flush: VolumeFlush,
  data: TabletData,
  captured: TabletData,
  isShared: boolean,
): Promise<void> {
  const { member, wal, stores } = flush;
  const { base } = data;
  const tablet = member.host.shards.tablets.open(data);
  if (base && !isShared) return tablet.flush(captured, stores.demand(base));
  const made = await stores.create(member.group, (base ?? captured).version);
  if (!made) return;
  try {
    if (base) await clone(wal, stores.demand(base), made.volume);
    if (!wal.isOver) await tablet.flush(captured, made.volume);
  } finally {
    made.release();
  }
}

async function clone(wal: WriteAheadLog, source: Volume, target: Volume): Promise<void> {
  if (wal.checkpoints) wal.checkpoints.isCloning = true;
  for await (const _ of copyRows(source, target)) if (wal.isOver) return;
}
