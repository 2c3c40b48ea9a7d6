/**
 * Connects the *stores* (the databases in the node's folder) to the node's members, and ends the members of a store
 * that fails. A *tablet* has the rows of one shard, and keeps them in a *volume* of a store.
 */
import { join } from 'node:path';
import { isCurrent, isDiscarding, isGone } from '../../../lib/member-phase.js';
import { nodeFolders } from '../../storage/disk/directory.js';
import { ifPossible } from '../../storage/disk/failures.js';
import type { Folder } from '../../storage/disk/folder.js';
import { familyOf, parcelName, parseStoreName } from '../../storage/disk/names.js';
import { tabletsIn } from '../../storage/store/keeping/stored-state.js';
import { Stores } from '../../storage/store/keeping/stores.js';
import type { Tablet } from '../../storage/store/tablet-types.js';
import { engineOf, openStore, whyNoEngine } from '../../storage/store/volumes/store.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import type { DiskWatch } from '../host/wal/disk-watch.js';
import { hasTablets } from '../member/compaction/capturing.js';
import { weighChanges } from '../member/compaction/checkpoints.js';
import { giveUpLog } from '../member/durable/failing.js';
import { liveTablets, volumesOf } from '../member/compaction/volume-users.js';
import { abandonBatch } from '../member/pipeline/batch.js';
import { beginRefetch } from '../member/lifecycle/lifecycle.js';

/** An actor that still waits so many milliseconds after its store has closed is stuck on a read that has failed. */
const strandedMillis = 100;

/** Rejects with `DiskFailed` if the directory has a store, and the engine cannot load (rule CP9). Changes nothing. */
export async function refuseWithoutEngine({ runtime }: Host, directory: string): Promise<void> {
  const { files } = runtime;
  // opening the folder reports what is wrong with the directory
  const folders = ifPossible(() => nodeFolders(files, files.resolve(directory))) ?? [];
  const [store] = folders.flatMap(({ path, names }) =>
    names.filter((name) => name === parcelName || parseStoreName(name)).map((name) => join(path, name)),
  );
  const why = store && (await whyNoEngine(files));
  if (why) throw new DiskFailed(store, `it needs the storage engine, but ${why}`);
}

/** The stores of a folder that the node has just opened. */
export function storesFor(host: Host, folder: Folder, watch: DiskWatch): Stores {
  const { runtime, log } = host;
  const { tablets } = host.shards;
  const { files } = folder;
  const engine = watch.engine(engineOf(files));
  const warn = (text: string): void => host.notes.note('warn', 'stores', text);
  const stores = new Stores(folder, {
    async loadEngine() {
      const why = await whyNoEngine(files);
      if (why) log.warn(`durable objects stay in memory and in their logs, since ${why}`);
      return !why;
    },
    open: (options) => openStore({ ...options, files, engine, clock: runtime, warn }),
    inUse: () => [...host.members.values()].flatMap(volumesOf),
    failed(id, error, closed) {
      for (const member of [...host.members.values()].filter((each) => needsStore(each, id))) {
        giveUpState(member, error);
        void closed.then(() => freeActor(member));
      }
    },
    warn,
  });
  folder.onRemoval = (group) => stores.sweepSoon(familyOf(group));
  tablets.volumeOf = (name) => stores.volumeOf(name);
  tablets.onFailure = (tablet, error) => readFailed(host, stores, tablet, error);
  // deferred, since the callback runs in the middle of a write
  tablets.onPressure = () => void Promise.resolve().then(() => weighChanges(host));
  return stores;
}

function needsStore(member: LocalMember, id: string): boolean {
  const logged = member.host.disk?.wals.get(member.group)?.current?.cursor.volumes ?? [];
  return [...volumesOf(member), ...logged].some(({ store }) => store === id);
}

/**
 * Fails the store of a tablet that cannot be read, unless the state is being discarded: its volumes may then be deleted
 * already.
 */
function readFailed({ members }: Host, stores: Stores, { data }: Tablet, error: Error): void {
  const owner = [...members.values()].find((each) => hasTablets(each) && tabletsIn(each.replica.state).includes(data));
  if (!owner || !data.base) return;
  if (liveTablets(owner).length > 0) stores.fail(data.base, error);
  else freeActor(owner);
}

/**
 * Discards the state of a member whose store has failed. It bypasses the mailbox, since the actor may be stuck on a
 * read.
 */
function giveUpState(member: LocalMember, error: Error): void {
  const wal = member.host.disk?.wals.get(member.group);
  if (isGone(member) || isDiscarding(member)) return;
  if (!isCurrent(member)) return beginRefetch(member);
  wal?.abandon();
  giveUpLog(member, error);
}

/**
 * Abandons a batch that is stuck on a failed read, whose promise never settles, so that the actor can end its
 * membership.
 */
function freeActor(member: LocalMember): void {
  const { host } = member;
  const { awaited } = member.batch;
  if (awaited && isDiscarding(member))
    host.runtime.after(strandedMillis, () => abandonBatch(member, awaited), 'background');
}
