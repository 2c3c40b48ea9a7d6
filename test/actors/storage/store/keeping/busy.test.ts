/** A member keeps its log while its store is only busy, and while no other member has the state. */
import test, { type ExecutionContext } from 'ava';
import type { Database } from '../../../../../actors/storage/disk/engine.js';
import { DiskWatch } from '../../../../../actors/groups/host/wal/disk-watch.js';
import { phrases } from '../../../../harness/phrases.js';
import { secondTier } from '../../../../harness/tiers.js';
import { all, keys, rested, started } from './kit.js';

const never = () => new Promise<never>(() => undefined);
const batch = { keys: [], values: [] };

/** A watched database with these methods. */
async function watched(t: ExecutionContext, methods: Partial<Database>) {
  const { domain, host } = await started(t);
  const watch = new DiskWatch(host().runtime, 50, { poll: () => undefined, blocked: () => undefined });
  const engine = watch.engine({ whyMissing: never, open: async () => methods as Database });
  const hangsAfter = (millis: number) => domain.advance(millis).then(() => watch.oldest !== undefined);
  return { database: await engine.open('rows', 'write'), hangsAfter };
}

test.serial('a store that works through a queue does not hang', async (t) => {
  const ends: (() => void)[] = [];
  const write = () => new Promise<void>((resolve) => void ends.push(resolve));
  const { database, hangsAfter } = await watched(t, { write, bytes: never });
  for (let i = 0; i < 4; i++) void database.write(batch);
  for (const end of ends) {
    t.false(await hangsAfter(6000));
    end();
  }
});

test.serial('a write may wait for a compaction while the files change', async (t) => {
  const files = { bytes: 0, growth: 1 };
  const { database, hangsAfter } = await watched(t, { write: never, bytes: async () => (files.bytes += files.growth) });
  void database.write(batch);
  t.false(await hangsAfter(30_000));
  files.growth = 0;
  t.true(await hangsAfter(12_000));
  files.growth = 1;
  t.false(await hangsAfter(2000));
});

test.serial('later reads do not hide one that hangs', async (t) => {
  const { database, hangsAfter } = await watched(t, { scan: never, get: async () => [] });
  void database.scan([]);
  t.false(await hangsAfter(6000));
  await database.get([]);
  t.true(await hangsAfter(6000));
});

secondTier.serial('a replica whose store pauses for seconds stays', async (t) => {
  const kit = await rested(t, { nodes: 3 });
  const release = kit.disk().hold(({ kind, path }) => kind === 'sync' && path.includes('.rows'));
  kit.host().runtime.after(6000, release);
  await kit.edit(keys, 5000);
  await kit.domain.advance(8000);
  t.deepEqual(kit.said(phrases('gives up its log', 'is slow')), []);
  t.deepEqual(await kit.edits(), all(2));
});

secondTier.serial('the last holder does not step out for a joiner on the word of a member that has left', async (t) => {
  const kit = await rested(t, { nodes: 2 });
  const group = 'notes+0of2';
  const releaseJoiner = kit.disk('c').hold(({ path }) => path.endsWith('.log.draft') && isJoining());
  const isJoining = () => kit.host().domain.value?.groups.get(group)?.members.length === 3;
  await kit.domain.join('c');
  await kit.domain.until(isJoining);
  const release = kit.disk().hold(({ kind, path }) => kind === 'sync' && /\.log|\.wal/.test(path));
  const journal = kit.host().disk!.wals.get(group)!;
  journal.afterNextSync(() => undefined);
  await kit.domain.until(() => journal.stall.answeredAt > -Infinity);
  kit.domain.crash('b');
  await kit.domain.advance(5000);
  t.deepEqual(kit.said(/ a error /), []);
  release();
  releaseJoiner();
  t.deepEqual(await kit.edit(), all(2));
});
