/** This release reads directories of format 5, whose logs need their shared logs. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { memoryHub, read } from '../../../../../actors/index.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { system } from '../../../../harness/systems.js';
import { hashesIn } from '../folders.js';
import { confirmed, spawnCounters } from './shared.js';

function unpack(t: ExecutionContext): string {
  const { folder } = stageOf(t);
  execFileSync('tar', ['-xzf', join(root, 'test/actors/storage/disk/kept/shared-5.tar.gz')], { cwd: folder });
  return join(folder, 'shared');
}

test('a node finds all that was confirmed', async (t) => {
  const node = system(t, memoryHub(), 'z', { domain: 'test', directory: unpack(t) });
  for (const ref of spawnCounters(node)) t.is(await read(ref, (sum) => sum), confirmed);
});

test('the command disk sees the same, changes nothing, and misses a shared log', async (t) => {
  const directory = unpack(t);
  const before = hashesIn(directory);
  const { logs, faults } = await survey(directory);
  t.deepEqual([logs.length, faults], [24, []]);
  for (const { cursor } of logs) t.is(cursor.position, confirmed);
  t.deepEqual(hashesIn(directory), before);
  rmSync(join(directory, 'a/shared.wal'));
  t.regex((await survey(directory)).faults.join(), /'shared\.wal', which is missing/);
});
