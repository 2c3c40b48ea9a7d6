/** This release opens logs of format 7, with their stores and the rows of shards' format 6. */
import { readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'ava';
import { explain, read } from '../../../../../actors/index.js';
import { callAs } from '../../../../../actors/objects/index.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { testDomain, type TestDomain } from '../../../../../actors/testkit/index.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { processOn } from '../folders.js';
import { phrases } from '../../../../harness/phrases.js';
import { ann, dueMillis, packings, places } from './forms.js';
import { copyDatabase, groups, rowKeys, spawnStored } from './stored.js';
import { startFrom, unpack } from './unpacking.js';

/** Moves the real stores onto the simulated disks, and gives their number. */
async function moveStores(domain: TestDomain<unknown>, folder: string): Promise<number> {
  const stores = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.rows'));
  for (const store of stores) {
    const files = processOn(domain.disk(dirname(store).slice(-1)) as SimulatedDisk);
    for (const path of ['stored', dirname(store), store]) if (!files.exists(path)) files.makeDirectory(path);
    await copyDatabase(await levelEngine.open(join(folder, store), 'write'), await files.engine.open(store, 'create'));
    rmSync(join(folder, store), { recursive: true });
  }
  return stores.length;
}

test('collections, receipts, sends, journals and timers go on', async (t) => {
  const folder = unpack(t, 'stored-7');
  const domain = await testDomain({ nodes: [], groups, spawn: (system) => spawnStored(system, true) });
  t.teardown(() => domain.stop());
  t.is(await moveStores(domain, folder), 3 * 3);
  await domain.advance(600_000);
  startFrom(domain, folder, 'stored');
  await domain.expectConverged();
  t.deepEqual(
    domain.log.filter((line) => phrases('cannot be used').test(line)),
    [],
  );
  const { actors } = domain.node('b');
  const rows = rowKeys.map((key, i) => [key, packings[i]]);
  const lists = ['full', 'trimmed', 'dropped'].map((key) => actors.shelves.of(key).list());
  t.deepEqual(await domain.until(Promise.all(lists)), [rows, rows.slice(1), []]);
  const ask = askingAt(domain, 'b');
  for (const files of places.map((place) => actors[place])) {
    for (const [i, value] of packings.entries())
      await domain.until(callAs(files.of('till'), { user: ann, idempotencyKey: `order ${i}` }).add(value));
    const { group } = explain(files.of('failed'));
    for (const { id } of (await ask(group, 'failed.list', { offset: 0 })).rows)
      await ask(group, 'failed.retry', { id });
    await domain.until(files.of('clock').cancel('cancelled later'));
  }
  await domain.advance(dueMillis);
  const expected = {
    till: [...packings, 'for nobody'],
    waiting: ['RangeError: too early', 'behind'],
    failed: ['RangeError: too early'],
    'copy of failed': ['once'],
    clock: ['named', 'unnamed'],
    gone: [],
  };
  for (const place of places)
    for (const [key, list] of Object.entries(expected))
      t.deepEqual(await domain.until(read(actors[place].of(key), (state) => state)), list, `${place} ${key}`);
});
