/** The stores of a folder: damage, full and hanging disks, takeovers, removal, and machines without the engine. */
import { dirname } from 'node:path';
import test from 'ava';
import { engineError } from '../../../../../actors/storage/disk/engine.js';
import { withFile } from '../../../../../actors/storage/disk/file-system.js';
import { DiskFailed, ready } from '../../../../../actors/index.js';
import { deleteGroup } from '../../../../../actors/groups/admin/deleting.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';
import { processOn } from '../../disk/folders.js';
import { all, keys, type Kit, rested, restMillis, started } from './kit.js';
import { noteKeys } from './notes.js';

const storeFile = (kit: Kit, node?: string): string => kit.filesLike(/batches$/, node)[0]!;
const hexOf = (kit: Kit, file: string): string => Buffer.from(kit.disk().read(file)).toString('hex');

/** Flips a byte in the stored text of the first note. */
function flipRow(kit: Kit, node?: string): void {
  const file = storeFile(kit, node);
  kit.disk(node).damage(file, Buffer.from(kit.disk(node).read(file)).lastIndexOf('<note-0 '));
}

/** Damages every row. */
function ruin(kit: Kit, node: string): void {
  const file = storeFile(kit, node);
  const { length } = kit.disk(node).read(file);
  for (let offset = 512; offset < length; offset += 7) kit.disk(node).damage(file, offset);
}

/** Leaves one node alone, restarts it, and reads its notes. */
async function editsAt(kit: Kit, node: string): Promise<number[]> {
  await kit.domain.expectConverged();
  for (const other of kit.domain.nodes.filter(({ name }) => name !== node)) await kit.domain.leave(other);
  kit.domain.crash(node);
  kit.domain.start(node);
  return kit.edits();
}

async function failureOf(kit: Kit): Promise<Error | undefined> {
  const host = kit.host();
  await kit.domain.until(host.life.left.promise);
  return host.life.diskFailure;
}

const harms: Record<string, (kit: Kit) => void> = {
  flipped: flipRow,
  cut: (kit) => kit.disk().cut(storeFile(kit), 1000),
  missing: (kit) => kit.disk().wipe(kit.stores()[0]),
};

for (const [name, harm] of Object.entries(harms)) {
  test.serial(`a replica that starts with a ${name} store mends itself`, async (t) => {
    const kit = await rested(t, { nodes: 3 });
    kit.domain.losePower();
    harm(kit);
    for (const node of ['a', 'b', 'c']) kit.domain.start(node);
    t.deepEqual(await kit.edit(), all(2));
    t.deepEqual(await editsAt(kit, 'a'), all(2));
    t.is(kit.filesLike(/aside$/).length, 1);
  });

  test.serial(`the last copy with a ${name} store stops its node, and keeps its files`, async (t) => {
    const kit = await rested(t);
    kit.domain.crash('a');
    harm(kit);
    const files = kit.filesLike(/\.log$|\.rows/);
    const before = files.map((file) => hexOf(kit, file));
    kit.domain.start('a');
    t.true((await failureOf(kit)) instanceof DiskFailed);
    t.deepEqual(
      files.map((file) => hexOf(kit, file)),
      before,
    );
  });
}

for (const [older, pattern] of [
  ['store', /batches$/],
  ['log', /\.log$/],
] as const) {
  test.serial(`an older ${older} does not fit`, async (t) => {
    const kit = await rested(t);
    const [file = ''] = kit.filesLike(pattern);
    const bytes = kit.disk().read(file);
    await kit.edit();
    await kit.domain.advance(restMillis);
    kit.domain.crash('a');
    kit.disk().wipe(file);
    withFile(processOn(kit.disk()), file, 'create', (open) => open.writeNow(bytes, 0));
    kit.domain.start('a');
    t.regex(String(await failureOf(kit)), /has version \d+, and a log/);
  });
}

for (const [node, work] of sweep([
  ['a', 'listing'],
  ['a', 'call'],
  ['b', 'call'],
  ['c', 'call'],
] as const)) {
  secondTier.serial(`callers do not notice damage that ${node} finds in a ${work}`, async (t) => {
    const kit = await rested(t, { nodes: 3 });
    await kit.edit(noteKeys(100).slice(keys.length));
    await kit.domain.advance(1000);
    const [damaged] = kit.stores(node);
    ruin(kit, node);
    if (work === 'listing') t.false((await kit.domain.until(kit.notes().keys()[Symbol.asyncIterator]().next())).done);
    t.deepEqual(await kit.edit(), all(2));
    await kit.domain.advance(5000);
    t.false(kit.stores(node).includes(damaged!));
    t.deepEqual(await editsAt(kit, node), all(2));
  });
}

test.serial('damage that the last copy finds while it runs stops its node', async (t) => {
  const kit = await rested(t);
  await kit.edit(noteKeys(100).slice(keys.length));
  await kit.domain.advance(1000);
  flipRow(kit);
  const files = kit.filesLike(/\.log$|batches$/);
  const call = t.throwsAsync(kit.notes().of('note-0').edits());
  t.true((await failureOf(kit)) instanceof DiskFailed);
  await kit.domain.until(call);
  t.deepEqual(kit.filesLike(/\.log$|batches$/), files);
});

secondTier.serial('a replica whose actor waits for a damaged row mends itself', async (t) => {
  const kit = await rested(t, { nodes: 3 });
  const plan = () => kit.domain.until(Promise.all(keys.map((key) => kit.notes().of(key).plan())));
  await plan();
  await kit.edit(noteKeys(100).slice(keys.length));
  await kit.domain.advance(1000);
  ruin(kit, 'b');
  await plan();
  await kit.domain.advance(5000);
  t.is(kit.said(/b error .* gives up its log/).length, 1);
  t.deepEqual(await editsAt(kit, 'b'), all(1));
});

test.serial('a log with a damaged start keeps its store', async (t) => {
  const kit = await rested(t);
  kit.domain.crash('a');
  kit.disk().damage(kit.filesLike(/\.log$/)[0]!, 4100);
  kit.domain.start('a');
  await kit.domain.until(() => kit.host().disk !== undefined);
  kit.host().disk!.stores.sweepSoon('notes');
  t.truthy(await failureOf(kit));
  t.is(kit.stores().length, 1);
});

secondTier.serial('a replica with a full disk comes back when there is room', async (t) => {
  for (const room of [10_000, 60_000, 200_000]) {
    const kit = await rested(t, { nodes: 3 });
    kit.disk('b').capacity = kit.disk('b').usedBytes + room;
    for (let round = 2; round <= 12; round++) t.deepEqual(await kit.edit(keys, 4000), all(round));
    t.not(kit.said(/disk is full/).length, 0);
    kit.disk('b').capacity = Infinity;
    await kit.domain.advance(30_000);
    t.deepEqual(await editsAt(kit, 'b'), all(12));
  }
});

secondTier.serial('a replica whose store hangs steps out until it answers', async (t) => {
  const kit = await rested(t, { nodes: 3 });
  const release = kit.disk('a').hold(({ kind, path }) => kind === 'sync' && path.includes('.rows'));
  for (let round = 2; round <= 4; round++) await kit.edit(keys, 5000);
  await kit.domain.until(() => kit.said(/has not answered/).length > 0);
  release();
  await kit.domain.advance(5000);
  t.deepEqual(await editsAt(kit, 'a'), all(4));
});

secondTier.serial('three new processes in one directory get one copy each', async (t) => {
  const kit = await rested(t, { nodes: 3, machine: () => 'one' });
  const ids = (): string[] =>
    kit
      .stores()
      .map((path) => path.split('.')[1]!)
      .sort();
  const before = ids();
  kit.domain.losePower();
  for (const node of ['d', 'e', 'f']) await kit.domain.join(node).then(() => kit.domain.advance(300));
  t.deepEqual(await kit.edit(), all(2));
  await kit.domain.advance(restMillis);
  t.deepEqual(kit.stores().map(dirname), ['/data/d', '/data/e', '/data/f']);
  t.deepEqual(ids(), before);
});

secondTier.serial('one new process ends up with one copy', async (t) => {
  const kit = await rested(t, { nodes: 3, machine: () => 'one' });
  kit.domain.losePower();
  kit.domain.start('d');
  t.deepEqual(await kit.edits(), all(1));
  await kit.domain.advance(restMillis);
  t.deepEqual([...kit.stores(), ...kit.filesLike(/\.log/)].map(dirname), ['/data/d', '/data/d']);
});

secondTier.serial('a process whose own copy is stale takes the latest too', async (t) => {
  const kit = await rested(t, { nodes: 3, machine: () => 'one' });
  kit.domain.crash('c');
  await kit.edit();
  kit.domain.losePower();
  kit.domain.start('c');
  t.deepEqual(await kit.edits(), all(2));
});

secondTier.serial('the volumes of a group that has moved away are removed', async (t) => {
  const kit = await rested(t, {}, { replicas: 1 });
  const names = kit.tablets().map(({ base }) => base!);
  await kit.domain.until(kit.notes().split(0));
  await kit.domain.join('b');
  await kit.domain.advance(restMillis);
  t.is(names.filter((name) => kit.host().disk!.stores.volumeOf(name)).length, 1);
  t.deepEqual(await kit.edits(), all(1));
});

secondTier.serial('a deleted group leaves no store, not even in the folder of a dead node', async (t) => {
  const kit = await rested(t, { nodes: 3, machine: () => 'one' });
  kit.domain.crash('c');
  await kit.domain.advance(5000);
  await kit.domain.until(deleteGroup(kit.host(), 'notes+0of2'));
  await kit.domain.advance(5000);
  t.deepEqual(kit.stores(), []);
});

secondTier.serial('a node without the engine warns once, and is a full member', async (t) => {
  const kit = await rested(t, { nodes: 2 });
  kit.disk('c').hasEngine = false;
  await kit.domain.join('c');
  await kit.domain.expectConverged();
  for (let round = 0; round < 3; round++) await kit.edit(keys, 8000);
  t.is(kit.said(/stay in memory/).length, 1);
  t.deepEqual(kit.stores('c'), []);
  t.deepEqual(await editsAt(kit, 'c'), all(4));
});

secondTier.serial('a store that cannot open for a while does not count as damaged', async (t) => {
  const kit = await rested(t, { nodes: 3 });
  kit.domain.crash('c');
  kit.domain.start('c');
  const { engine } = kit.mount('c');
  const open = engine.open.bind(engine);
  engine.open = () => Promise.reject(engineError('ENOSPC', 'full'));
  await kit.domain.until(() => kit.said(/c (error|warn) .*disk is full/).length > 0);
  engine.open = open;
  await kit.domain.advance(20_000);
  t.deepEqual(kit.filesLike(/aside$/, 'c'), []);
  t.deepEqual(await editsAt(kit, 'c'), all(1));
});

test.serial('a directory with a store is refused untouched without the engine', async (t) => {
  const kit = await started(t);
  await kit.edit();
  await kit.domain.advance(500);
  kit.domain.crash('a');
  kit.disk().hasEngine = false;
  const contents = () =>
    kit
      .disk()
      .files()
      .map((file) => [file, hexOf(kit, file)]);
  const before = contents();
  const { system } = kit.domain.start('a');
  await t.throwsAsync(kit.domain.until(ready(system)), { instanceOf: DiskFailed, message: /needs the storage engine/ });
  t.deepEqual(contents(), before);
});
