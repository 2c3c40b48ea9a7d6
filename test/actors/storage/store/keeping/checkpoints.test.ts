/** Checkpoints bound the memory and the logs, and respect those who share a volume. */
import test from 'ava';
import { multicast, spawnReplicated } from '../../../../../actors/index.js';
import { checkpointNow } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { secondTier } from '../../../../harness/tiers.js';
import { placementOf } from '../../../sharding/kit.js';
import { needing } from '../../../../system/processes/release.js';
import { all, cacheBytesMax, editedUnswitched, keys, type Kit, rested, restMillis, resumed, started } from './kit.js';
import { noteKeys } from './notes.js';

const withRelease = needing(test.serial, '0.5.0');

const group = 'notes+0of2';
const journalOf = (kit: Kit) => kit.host().disk!.wals.get(group)!;
const volumesOf = (kit: Kit) => kit.tablets().map(({ base }) => base?.volume);
const isInLogs = (kit: Kit, text: string): boolean =>
  kit.filesLike(/\.(log|wal)$/).some((file) => Buffer.from(kit.disk().read(file)).includes(text));

test.serial('at rest the rows are in the store alone, and no timer runs', async (t) => {
  const kit = await rested(t);
  t.false(isInLogs(kit, '<note-'));
  t.is(kit.host().shards.tablets.dirtyBytes, 0);
  t.not(journalOf(kit).current?.cursor.volumes.length, 0);
  t.deepEqual(Object.values(journalOf(kit).checkpoints!.timers).filter(Boolean), []);
  kit.domain.losePower();
  kit.domain.start('a');
  t.deepEqual(await kit.edits(), all(1));
});

test.serial('a large log is replaced soon after the writes stop', async (t) => {
  const kit = await started(t, { groups: { limits: {} } });
  await kit.edit(keys, 100_000);
  t.true(isInLogs(kit, '<note-'));
  await kit.domain.advance(5000);
  t.false(isInLogs(kit, '<note-'));
});

test.serial('a removed value leaves the log of a small, busy type, which opens no store', async (t) => {
  const kit = await started(t, { groups: { limits: {} } });
  await kit.edit(['secret']);
  await kit.domain.until(kit.notes().of('secret').erase());
  t.true(isInLogs(kit, '<secret'));
  for (let step = 0; step < 62; step++) await kit.edit(['other'], 10).then(() => kit.domain.advance(500));
  t.false(isInLogs(kit, '<secret'));
  t.deepEqual(kit.stores(), []);
});

secondTier.serial('a removal reaches the volume although its message has left the log', async (t) => {
  const kit = await rested(t, {}, { snapshotEvery: 1 });
  await kit.domain.until(kit.notes().of('note-0').erase());
  await kit.domain.advance(restMillis);
  t.is(kit.host().shards.tablets.dirtyBytes, 0);
});

secondTier.serial('writers wait for a store that falls behind', async (t) => {
  const kit = await rested(t);
  const many = noteKeys(100).slice(keys.length);
  const release = kit.disk().hold(({ kind, path }) => kind === 'sync' && path.includes('.rows'));
  const writing = (async () => {
    for (const key of many) await kit.notes().of(key).edit(2000);
  })();
  await kit.domain.advance(900);
  t.true(kit.host().shards.tablets.dirtyBytes < 0.75 * cacheBytesMax);
  release();
  await kit.domain.until(writing);
  t.deepEqual(await kit.edits(many), all(1, many));
});

withRelease('calls go on while the switch moves more than the cache into the store', async (t) => {
  const many = noteKeys(100);
  const kit = await resumed(t, await editedUnswitched(many));
  const release = kit.disk().hold(({ kind, path }) => kind === 'sync' && path.includes('.rows'));
  while (kit.tablets().length < 2) await kit.domain.advance(50);
  await kit.domain.advance(200);
  let answers = 0;
  const writing = (async () => {
    for (const key of noteKeys(200).slice(many.length))
      await kit
        .notes()
        .of(key)
        .edit(2000)
        .then(() => answers++);
  })();
  await kit.domain.advance(900);
  t.true(answers >= 10, 'the old objects slow no call');
  t.true(answers * 2000 < 0.75 * cacheBytesMax, 'new changes have their bound');
  release();
  await kit.domain.until(writing);
  t.deepEqual(await kit.edits(many), all(1, many));
});

test.serial('no volume gets a position that is not durable', async (t) => {
  const kit = await rested(t, { nodes: 3 });
  const release = kit.disk('c').holdSyncs();
  const versions = () => kit.tablets().map(({ base }) => base?.version);
  const before = versions();
  const writing = kit.notes().of('large').edit(30_000);
  await kit.domain.advance(150);
  t.deepEqual(versions(), before);
  release();
  await kit.domain.until(writing);
  await kit.domain.advance(150);
  t.notDeepEqual(versions(), before);
});

test.serial('a log that is set aside keeps its volumes as they were, until it is deleted', async (t) => {
  const kit = await rested(t);
  const { stores } = kit.host().disk!;
  const { writer, cursor } = journalOf(kit).current!;
  const aside = await kit.domain.until(writer.copyAside());
  await kit.edit(keys.slice(1));
  await kit.domain.advance(restMillis);
  await kit.domain.until(stores.check(group, cursor.volumes));
  kit.mount().remove(aside);
  await kit.edit(['other']);
  t.true(await kit.domain.until(checkpointNow(kit.host().members.get(group)!)));
  await kit.domain.until(stores.swept);
  t.deepEqual(
    cursor.volumes.map((name) => stores.volumeOf(name)),
    [undefined, undefined],
  );
  kit.domain.losePower();
  kit.domain.start('a');
  t.deepEqual(await kit.edits(), all(2).with(0, 1));
});

test.serial('writers outlast a hold that never ends', async (t) => {
  const kit = await rested(t);
  const { stores } = kit.host().disk!;
  const { volumes } = journalOf(kit).current!.cursor;
  for (const name of volumes) stores.hold(name);
  await kit.edit(keys, 5000);
  await kit.domain.advance(5000);
  t.true(kit.host().shards.tablets.dirtyBytes < cacheBytesMax / 4);
  await kit.domain.advance(restMillis);
  await kit.domain.until(stores.check(group, volumes));
  t.deepEqual(await kit.edits(), all(2));
});

test.serial('a child goes on with the volumes of its parent', async (t) => {
  const kit = await rested(t);
  const before = volumesOf(kit);
  await kit.domain.until(kit.notes().split(0));
  await kit.edit(keys, 10_000);
  await kit.domain.advance(2000);
  t.true(kit.host().shards.tablets.dirtyBytes < cacheBytesMax / 4);
  t.deepEqual(volumesOf(kit), before);
  kit.domain.losePower();
  kit.domain.start('a');
  t.deepEqual(await kit.edits(), all(2));
});

withRelease('old groups of many times the cache migrate', async (t) => {
  const many = noteKeys(600);
  const kit = await resumed(t, await editedUnswitched(many, { shards: 4 }, 3), { shards: 4 });
  await kit.domain.expectConverged();
  await kit.domain.advance(5000);
  t.is(volumesOf(kit).filter(Boolean).length, 4);
  t.true(kit.host().shards.tablets.heldBytes <= cacheBytesMax);
  t.deepEqual(await kit.edits(many), all(1, many));
});

secondTier.serial('stored rows split a group only if there are hosts to spread to', async (t) => {
  const kit = await started(t, { groups: { limits: {} } }, { replicas: 1, shards: 8 });
  for (const key of noteKeys(36)) await kit.edit([key], 2_000_000);
  await kit.domain.advance(5000);
  t.is(placementOf(kit.notes())?.groups.length, 1);
  await kit.domain.join('b');
  await kit.edit();
  await kit.edit(keys, 2_000_000);
  await kit.domain.until(() => placementOf(kit.notes())?.groups.length === 2);
});

secondTier.serial('the logs of many groups share one budget', async (t) => {
  const props = { initialState: 0, durable: true };
  const domain = await testDomain({
    nodes: 1,
    groups: { directory: '/data' },
    spawn: (system) => keys.map((name) => spawnReplicated(system, (n: number, _: Uint8Array) => n + 1, name, props)),
  });
  t.teardown(() => domain.stop());
  for (let round = 0; round < 8; round++)
    await domain.until(Promise.all(domain.node('a').actors.map((ref) => multicast(ref, new Uint8Array(1e6)).durable)));
  await domain.advance(100);
  t.true(domain.disk('a').usedBytes < 40e6);
});
