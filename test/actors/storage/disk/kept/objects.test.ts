/** This release opens the objects of shards format 3, with their inboxes, timers and memos. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'ava';
import { first, firstValueFrom } from 'rxjs';
import { memoryHub, read } from '../../../../../actors/index.js';
import { watch } from '../../../../../actors/objects/index.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { system } from '../../../../harness/systems.js';
import { spawnNotes } from './objects.js';
import { values } from './versions.js';

test('the states are whole, and each waiting send and timer takes effect once', async (t) => {
  const { folder } = stageOf(t);
  execFileSync('tar', ['-xzf', join(root, 'test/actors/storage/disk/kept/objects-3.tar.gz')], { cwd: folder });
  const notes = spawnNotes(system(t, memoryHub(), 'z', { domain: 'test', directory: join(folder, 'objects') }), true);
  const all = await firstValueFrom(watch(notes.of('ann')).pipe(first(({ length }) => length > values.length)));
  t.deepEqual(all, ['late', ...values]);
  for (const key of ['bob', 'copy']) t.deepEqual(await read(notes.of(key), (list) => list), values);
  t.is(await notes.count(), 3);
});
