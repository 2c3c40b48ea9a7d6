/**
 * Stored objects for a kept directory: `node dist/test/actors/storage/disk/kept/main.js stored-7`. The test kit writes it, for its
 * clock. The archive has the same entries in stores of the real engine.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Ref } from 'nact';
import type { Database } from '../../../../../actors/storage/disk/engine.js';
import { collection, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { processOn } from '../folders.js';
import { packings, spawnForms, writeHistory } from './forms.js';
import { copyDisks } from './voters.js';

/** The options of its nodes. */
export const groups = { directory: 'stored', limits: { cacheBytesMax: 8192 } };
/** A key of each kind, in their order. */
export const rowKeys = [-1.5, new Date(5), 'żółć', ['a', 1]];

const shelf = defineObject({
  state: () => 0,
  collections: { rows: collection() },
  methods: {
    fill: (ctx): void => rowKeys.forEach((key, i) => ctx.collections.rows.set(key, packings[i])),
    trim: (ctx): void => ctx.collections.rows.delete(-1.5),
    drop: (ctx): void => ctx.remove(),
    list: (ctx) => ctx.collections.rows.list(),
  },
});

/** The program of one node. */
export function spawnStored(system: Ref<never>, isMended: boolean) {
  const shelves = spawnObjects(system, shelf, 'shelves', { durable: true, shards: 2 });
  return { ...spawnForms(system, isMended), shelves };
}

/** Copies a small database into an empty one, and closes both. */
export async function copyDatabase(from: Database, to: Database): Promise<void> {
  const [all] = await from.scan([{ from: '', to: '\ud7ff', reverse: false, most: 10_000 }]);
  if (!all?.isLast) throw new Error('the database is too large for one scan');
  await to.write(all);
  await Promise.all([from.close(), to.close()]);
}

/** Writes the directory `stored`, of three killed nodes. It has rows in volumes, in snapshots and in messages. */
export async function writeStored(folder: string): Promise<void> {
  const domain = await testDomain({ groups, spawn: (system) => spawnStored(system, false) });
  const { actors } = domain.node('a');
  for (const key of ['full', 'trimmed', 'dropped']) await domain.until(actors.shelves.of(key).fill());
  await writeHistory(domain, actors);
  await domain.until(Promise.all([actors.shelves.of('trimmed').trim(), actors.shelves.of('dropped').drop()]));
  copyDisks(domain, folder);
  for (const disk of ['a', 'b', 'c'].map((node) => domain.disk(node) as SimulatedDisk)) {
    for (const store of new Set(disk.files().map(dirname))) {
      if (!store.endsWith('.rows')) continue;
      const path = join(folder, store);
      rmSync(path, { recursive: true });
      mkdirSync(path);
      await copyDatabase(await processOn(disk).engine.open(store, 'read'), await levelEngine.open(path, 'create'));
    }
  }
}
