/** Files of earlier releases get today's rights when a node goes on writing them. */
import { chmodSync, statSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';
import { createVotes, readVotes, secureVotes } from '../../../../actors/storage/disk/votes.js';
import { stageOf } from '../../../harness/stage.js';

test("inherited votes become their owner's alone, unless users share the directory", (t) => {
  for (const { around, before, after } of [
    { around: 0o755, before: 0o644, after: 0o600 },
    { around: 0o775, before: 0o664, after: 0o600 },
    { around: 0o2775, before: 0o644, after: 0o600 },
    { around: 0o2775, before: 0o664, after: 0o660 },
  ]) {
    const { folder } = stageOf(t);
    const { path } = createVotes(systemFiles, join(folder, 'votes'), 'shop');
    chmodSync(folder, around);
    chmodSync(path, before);
    const votes = readVotes(systemFiles, path);
    t.is(statSync(path).mode & 0o777, before);
    secureVotes(systemFiles, votes);
    t.is(statSync(path).mode & 0o777, after);
  }
});
