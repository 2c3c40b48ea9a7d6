/** When a round of compaction begins, over files that stay too large. */
import test from 'ava';
import type { Database, DatabaseReader } from '../../../../../actors/storage/disk/engine.js';
import { Compaction } from '../../../../../actors/storage/store/volumes/compaction.js';
import { RowBatch } from '../../../../../actors/storage/store/volumes/witnesses.js';

test('garbage that a snapshot has kept gets one more round when that closes', async (t) => {
  let rounds = 0;
  const database: Partial<Database> = {
    bytes: () => Promise.resolve(100e6),
    write: () => Promise.resolve(),
    compact: () => Promise.resolve(void (rounds += 1)),
  };
  const compaction = new Compaction(database as Database, () => 0);
  const roundsSoon = async (): Promise<number> => {
    for (let n = 0; n < 3; n++) await compaction.step(1e6);
    return rounds;
  };
  compaction.snapshots.add({} as DatabaseReader);
  compaction.note(Object.assign(new RowBatch(), { garbageBytes: 99e6 }));
  t.is(await roundsSoon(), 1);
  compaction.snapshots.clear();
  t.is(await roundsSoon(), 2);
});
