/** The real engine with the stores of many types. */
import { mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import { stageOf } from '../../../../harness/stage.js';
import { eventually } from '../../../../harness/waiting.js';

const megabyte = 'x'.repeat(1_000_000);

/** LevelDB keeps in memory what its logs have. */
function bufferedBytes(path: string): number {
  const logs = readdirSync(path).filter((name) => name.endsWith('.log'));
  return logs.reduce((sum, name) => sum + (statSync(join(path, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}

test('many stores buffer no more than a few, and open again with all their writes', async (t) => {
  const { folder } = stageOf(t);
  const paths = Array.from({ length: 12 }, (_, i) => join(folder, String(i)));
  const keys = ['ra', 'rb', 'rc', 'rd'];
  for (const path of paths) mkdirSync(path);
  const written = await Promise.all(paths.map((path) => levelEngine.open(path, 'create')));
  t.teardown(() => Promise.all(written.map((database) => database.close())));
  for (const key of keys)
    await Promise.all(written.map((database, i) => database.write({ keys: [key], values: [key + i + megabyte] })));
  await eventually(() => paths.reduce((sum, path) => sum + bufferedBytes(path), 0) < 26e6, 'smaller buffers');
  await Promise.all(written.map((database) => database.close()));

  const opened = await Promise.all(paths.map((path) => levelEngine.open(path, 'write')));
  t.teardown(() => Promise.all(opened.map((database) => database.close())));
  await Promise.all(opened.map((database) => database.verify()));
  t.deepEqual(
    await Promise.all(opened.map((database) => database.get(keys, 3))),
    paths.map((_, i) => keys.map((key) => (key + i).slice(0, 3))),
  );
});
