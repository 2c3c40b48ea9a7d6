/**
 * A program that checks a store and goes on with its history. It prints each version that is confirmed, and why it fails.
 * Arguments: the path, the number of versions, and the milliseconds after the last but one at which it dies.
 */
import { deepStrictEqual } from 'node:assert';
import { existsSync, writeSync } from 'node:fs';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import { isDamage } from '../../../../../actors/storage/store/volumes/directory.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { enginePid, historyAt, rowsAt, Site } from './stores.js';

const [path = '', versions, deathMillis, victims] = process.argv.slice(2);
/** Three batches for each version, so that every third version fills a log of LevelDB. */
const shape = [900, 10_000] as const;
const site = new Site(systemFiles, path);

function die(): void {
  if (victims === 'both') process.kill(enginePid()!, 'SIGKILL');
  process.kill(process.pid, 'SIGKILL');
}

try {
  const store = await site.open(existsSync(path) ? 'write' : 'create');
  const volume = store.volumes.get('v') ?? (await store.create(0, 'v'));
  await store.verify();
  writeSync(1, `opened ${volume.version}\n`);
  for (let left = Number(versions); left > 0 || deathMillis; left--) {
    if (left === 1 && deathMillis) {
      setTimeout(die, Number(deathMillis));
      if (volume.version % 2 === 0) void site.clock.pass(3_600_000);
    }
    await volume.write(historyAt(volume.version + 1, ...shape), volume.version + 1);
    writeSync(1, `confirmed ${volume.version}\n`);
    if (left === Number(versions)) deepStrictEqual(volume.summary, summaryOf(rowsAt(volume.version, ...shape)));
  }
  // the store stays open, and must not keep the process alive
} catch (error) {
  writeSync(1, `${isDamage(error) ? 'damaged' : 'failed'} ${String(error)}\n`);
}
