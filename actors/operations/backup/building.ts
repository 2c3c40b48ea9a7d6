/** Builds the stores of a restore from a backup's files of rows. */
import { join } from 'node:path';
import { storeName } from '../../storage/disk/names.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import type { Volume } from '../../storage/store/volume.js';
import { openStore, whyNoEngine } from '../../storage/store/volumes/store.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import { type ListedFile, type Manifest, recordsIn, rowFileOf } from './manifest.js';
import { rowsIn } from './row-file.js';
import type { Meter } from './writing.js';

/** Rejects with {@link DiskFailed} if the backup needs the engine, and that does not load. */
export async function checkEngine(from: string, { logs }: Manifest): Promise<void> {
  const why = logs.some(({ volumes }) => volumes?.length) && (await whyNoEngine(files));
  if (why) throw new DiskFailed(from, `its objects need the storage engine, but ${why}`);
}

/** Afterwards all stores are closed, also if it rejects. */
export async function buildStores(
  from: string,
  { domain, logs }: Manifest,
  folder: string,
  meter: Meter,
): Promise<void> {
  const all = logs.flatMap(
    (log) => log.volumes?.map((each) => ({ ...each, file: rowFileOf(from, { ...log, domain }, each) })) ?? [],
  );
  for (const [name, volumes] of Map.groupBy(all, ({ file, store }) => storeName(file.group, store))) {
    const store = await openStore({ files, path: join(folder, name), id: volumes[0]!.store, mode: 'create' });
    try {
      for (const { version, volume, file } of volumes) await fill(await store.create(version, volume), file, meter);
    } finally {
      await store.close();
    }
  }
}

async function fill(volume: Volume, file: ListedFile, meter: Meter): Promise<void> {
  for await (const records of recordsIn(file, meter))
    await volume.fill(records.flatMap((record) => rowsIn(file, record)));
}
