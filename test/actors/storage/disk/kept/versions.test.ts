/** This release replays the logs of format 4, and finds the results and fingerprints that they hold. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { memoryHub, read } from '../../../../../actors/index.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { system } from '../../../../harness/systems.js';
import { spawnLists, values } from './versions.js';

function open(t: ExecutionContext, factor: number): ReturnType<typeof spawnLists> {
  const { folder } = stageOf(t);
  execFileSync('tar', ['-xzf', join(root, 'test/actors/storage/disk/kept/versions-4.tar.gz')], { cwd: folder });
  return spawnLists(system(t, memoryHub(), 'z', { domain: 'test', directory: join(folder, 'versions') }), factor);
}

test('the function that has written the logs gets its states', async (t) => {
  for (const ref of open(t, 1)) t.deepEqual(await read(ref, (list) => list), values);
});

test('another function is refused', async (t) => {
  await t.throwsAsync(read(open(t, 2)[0]!, String), { message: /differs from the log in the reply/ });
});
