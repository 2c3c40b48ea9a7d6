/** What stores promise, with the real engine and with that of the test kit. */
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { Database } from '../../../../../actors/storage/disk/engine.js';
import { withFile } from '../../../../../actors/storage/disk/file-system.js';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import type { Packed, Row, Volume, VolumeReader } from '../../../../../actors/storage/store/volume.js';
import {
  isDamage,
  isMarkedDamaged,
  removeStore,
  storeBytes,
} from '../../../../../actors/storage/store/volumes/directory.js';
import { emptySummary, summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { stageOf } from '../../../../harness/stage.js';
import { eventually } from '../../../../harness/waiting.js';
import { newDisk, processOn } from '../../disk/folders.js';
import { allRows, byKey, changesOf, historyAt, numbered, rowsAt, Site } from './stores.js';

const minute = 60_000;

function both(title: string, run: (t: ExecutionContext, site: Site) => Promise<void>): void {
  test.serial(`${title} (simulated)`, (t) => run(t, new Site(processOn(newDisk()), 'a.rows')));
  test.serial(`${title} (LevelDB)`, (t) => run(t, new Site(systemFiles, join(stageOf(t).folder, 'a.rows'))));
}

async function created(site: Site, rows: readonly Row[] = []) {
  const store = await site.open('create');
  const volume = await store.create(0, 'v');
  await volume.fill(rows);
  return { store, volume };
}

async function reopened(site: Site) {
  const store = await site.open('write');
  return { store, volume: store.volumes.get('v')! };
}

/** Changes a closed store below its checks, as damage does. */
async function beneath<T>(site: Site, use: (database: Database) => Promise<T>): Promise<T> {
  const database = await (site.files.engine ?? levelEngine).open(site.path, 'write');
  return use(database).finally(() => database.close());
}

async function changed(reader: VolumeReader, version: number): Promise<[string, number][]> {
  const all: [string, number][] = [];
  for await (const page of reader.changedSince(version)!) all.push(...page);
  return all;
}

both('any key and value comes back, in the order of strings', async (t, site) => {
  const keys = [
    '',
    '\0',
    ':',
    ';',
    'a',
    'a\0',
    'é',
    '\ud7ff',
    '\ud7ff\n',
    '\ud800',
    '😀',
    '\udfff',
    '\ue000',
    '\uffff',
  ];
  const values: Packed[] = [
    0,
    -0,
    NaN,
    1e-7,
    -Infinity,
    '',
    '1',
    '\0\xff',
    '\ufeff€😀',
    '\ud800',
    new Uint8Array(),
    Uint8Array.of(0, 255),
  ];
  const rows = keys.map((key, i): Row => [key, values[i % values.length]!]).sort(byKey);
  const first = await created(site, rows);
  for (let i = 0; i < 11; i++) await (await first.store.create(0)).fill([['a', 'other']]);
  await first.store.close();
  const { store, volume } = await reopened(site);
  t.deepEqual(await volume.get(['none', ...rows.map(([key]) => key)]), [undefined, ...rows.map(([, value]) => value)]);
  t.deepEqual(volume.summary, summaryOf(rows));
  for (const from of keys) {
    for (const to of [undefined, 'a', '😀']) {
      const within = rows.filter(([key]) => key >= from && (to === undefined || key < to));
      t.deepEqual(await allRows(volume, { from, to }, 3), within);
      t.deepEqual(await allRows(volume, { from, to, reverse: true }, 3), within.toReversed());
      t.deepEqual(await volume.keys({ from, to }, Infinity), { items: within.map(([key]) => key), isLast: true });
    }
  }
  await store.close();
});

both('a page has about a megabyte, or one row', async (t, site) => {
  const rows: Row[] = [['a', 'x'.repeat(2_100_000)], ...numbered(6, 'x', 400_000)];
  const { store, volume } = await created(site, rows);
  t.is((await volume.rows({ from: '' }, 100)).items.length, 1);
  t.is((await volume.rows({ from: 'b' }, 100)).items.length, 3);
  t.deepEqual(summaryOf(await allRows(volume)), summaryOf(rows));
  await store.close();
});

both('the summary follows all writes, also repeated ones', async (t, site) => {
  const { store, volume } = await created(site);
  for (const version of [1, 2, 3, 4, 4, 5]) {
    const changes = historyAt(version, 7000, 10);
    const expected = summaryOf(rowsAt(version, 7000, 10));
    t.deepEqual(await volume.summaryAfter(changes), expected);
    await volume.write(changes, version);
    t.deepEqual([volume.version, volume.summary], [version, expected]);
  }
  await store.verify();
  await volume.write(
    changesOf(
      6,
      numbered(7000, '').map(([key]) => [key, null]),
    ),
    6,
  );
  t.deepEqual(volume.summary, emptySummary);
  await store.close();
});

both('a frozen volume matches its summary, also in the middle of a write', async (t, site) => {
  const { store, volume } = await created(site);
  const frozen = [volume.freeze()];
  const writing = volume.write(changesOf(1, numbered(5000, 'x')), 1);
  const turn = () => (site.files.engine ? Promise.resolve() : new Promise(setImmediate));
  while (volume.versionMax === 0) await turn();
  frozen.push(volume.freeze());
  await writing;
  await volume.remove();
  t.deepEqual(
    frozen.map(({ version, summary }) => [version, summary.rows]),
    [
      [0, 0],
      [0, 2000],
    ],
  );
  for (const each of frozen) {
    t.deepEqual(summaryOf(await allRows(each)), each.summary);
    const last = each.get(['none']);
    each.close();
    t.deepEqual(await last, [undefined]);
    await t.throwsAsync(each.get(['a']), { name: 'DiskFailed' });
  }
  t.deepEqual(site.failures, []);
  await store.close();
});

both('changed keys are known for a quarter of an hour, within a bound', async (t, site) => {
  const first = await created(site, [['filled', 0]]);
  await first.volume.write(changesOf(1, [['a', 1]]), 1);
  await site.clock.pass(14 * minute);
  await first.volume.write(changesOf(2, [['b', null]]), 2);
  await first.store.close();
  const { store, volume } = await reopened(site);
  t.deepEqual(await changed(volume, 0), [
    ['a', 1],
    ['b', 2],
  ]);
  await site.clock.pass(2 * minute);
  t.is(volume.changedSince(0), undefined);
  t.deepEqual(await changed(volume, 1), [['b', 2]]);
  for (let version = 3; version < 10; version++)
    await volume.write(changesOf(version, [['k'.repeat(60_000), 1]]), version);
  t.is(volume.changedSince(2), undefined);
  t.is((await changed(volume, 7)).length, 2);
  t.is((await store.create(5)).changedSince(4), undefined);
  await store.close();
});

const reads: Record<string, (volume: Volume) => Promise<unknown>> = {
  get: (volume) => volume.get(['b']),
  rows: (volume) => allRows(volume),
  backwards: (volume) => volume.rows({ from: '', reverse: true }, 1),
  keys: (volume) => volume.keys({ from: '' }, 10),
  write: (volume) => volume.write(changesOf(9, [['b', 9]]), 9),
};

for (const fault of ['hidden', 'stale', 'resurrected'] as const) {
  both(`a ${fault} row fails each read, and marks the store`, async (t, site) => {
    for (const [name, read] of Object.entries(reads)) {
      await (
        await created(site, [
          ['a', 1],
          ['b', 1],
        ])
      ).store.close();
      const [old] = await beneath(site, (database) => database.get(['r1:b']));
      const second = await reopened(site);
      await second.volume.write(changesOf(2, [['b', fault === 'resurrected' ? null : 2]]), 2);
      await second.store.close();
      await beneath(site, (database) => database.write({ keys: ['r1:b'], values: [fault === 'hidden' ? null : old!] }));
      const { store, volume } = await reopened(site);
      t.true(isDamage(await t.throwsAsync(read(volume), undefined, name)));
      await t.throwsAsync(volume.get(['a']), { message: /is damaged/ });
      t.deepEqual(
        site.failures.splice(0).map((each) => each.isDamage),
        [true],
      );
      await store.close();
      t.true(isDamage(await t.throwsAsync(site.open('write'))));
      await removeStore(site.files, site.path);
    }
  });
}

both('a checksum covers the key', async (t, site) => {
  await (await created(site, [['a', 1]])).store.close();
  await beneath(site, async (database) =>
    database.write({ keys: ['r1:b', 'w1:b'], values: (await database.get(['r1:a', 'w1:a'])) as string[] }),
  );
  await t.throwsAsync((await reopened(site)).volume.get(['b']), { message: /checksum/ });
});

both('a value that changes under an open store fails its read', async (t, site) => {
  await (await created(site, [['a', 'precious']])).store.close();
  const { volume } = await reopened(site);
  const [name, bytes] = [...site.contents()].find(([, each]) => each.includes('precious'))!;
  withFile(site.files, join(site.path, name), 'write', (file) =>
    file.writeNow(Buffer.from('q'), bytes.indexOf('precious')),
  );
  await t.throwsAsync(volume.get(['a']), { message: /checksum/ });
});

both('the sweep bears writes, and finds a row that is lost with its witness', async (t, site) => {
  const { store, volume } = await created(site, numbered(5000, 'x'));
  for (let version = 1; version < 5; version++) {
    await site.clock.pass(minute);
    await volume.write(historyAt(version, 5000, 0), version);
  }
  await volume.write(changesOf(5, [['lost', 1]]), 5);
  await store.close();
  await beneath(site, (database) => database.write({ keys: ['r1:lost', 'w1:lost'], values: [null, null] }));
  await reopened(site);
  for (let i = 0; i < 3; i++) await site.clock.pass(minute);
  t.regex(site.failures[0]?.message ?? '', /summary/);
  t.true(isMarkedDamaged(site.files, site.path));
});

both('replaced data leaves the files in time, also across restarts', async (t, site) => {
  const first = await created(site, [
    ['a', 'overwritten'],
    ['zz-private', 'deleted'],
    ['c', 'remains'],
  ]);
  await first.volume.write(
    changesOf(1, [
      ['a', 1],
      ['zz-private', null],
    ]),
    1,
  );
  await site.clock.pass(9 * minute);
  await first.store.close();
  const { store } = await reopened(site);
  await site.clock.pass(minute);
  t.deepEqual(
    ['overwritten', 'deleted', 'remains'].map((text) => site.has(text)),
    [false, false, true],
  );
  await site.clock.pass(5 * minute);
  await site.clock.pass(10 * minute);
  t.false(site.has('-private'));
  await store.close();
});

both('what a frozen volume has kept leaves the files after it', async (t, site) => {
  const { store, volume } = await created(site, numbered(300, 'secret', 30_000));
  const frozen = volume.freeze();
  await volume.fill(numbered(300, 'public'));
  await site.clock.pass(10 * minute);
  t.regex((await frozen.get(['key000007']))[0] as string, /^secret7/);
  frozen.close();
  await site.clock.pass(10 * minute);
  t.false(site.has('secret'));
  await store.close();
});

both('a removed volume refuses reads and frees its room, also after a restart', async (t, site) => {
  const first = await created(site, numbered(1200, 'x', 10_000));
  await first.volume.remove();
  await t.throwsAsync(first.volume.get(['a']), { message: /removed/ });
  await first.store.close();
  const store = await site.open('write');
  t.is(store.volumes.size, 0);
  const next = await store.create(0, 'v');
  await next.fill([['key001199', 1]]);
  await eventually(() => site.clock.pass(5000).then(() => storeBytes(site.files, site.path) < 100_000), 'free room');
  t.deepEqual(await allRows(next), [['key001199', 1]]);
  await store.close();
});

both('much garbage goes without waiting for its age', async (t, site) => {
  const { store, volume } = await created(site, numbered(100, 'x', 100_000));
  await volume.fill(numbered(100, 'small'));
  await site.clock.pass(5000);
  t.true(storeBytes(site.files, site.path) < 100_000);
  await store.close();
});

both('a store is read without a change, moved and removed', async (t, site) => {
  await (await created(site, [['a', 1]])).store.close();
  const second = await reopened(site);
  await second.volume.fill([['b', 2]]);
  await second.store.close();
  const before = site.contents();
  const reading = await site.open('read');
  t.deepEqual(await reading.volumes.get('v')!.get(['a', 'b']), [1, 2]);
  await reading.verify();
  await t.throwsAsync(reading.create(0), { message: /only for reading/ });
  await reading.close();
  t.deepEqual(site.contents(), before);

  const other = new Site(site.files, `${site.path}2`);
  site.files.rename(site.path, other.path);
  t.true(isDamage(await t.throwsAsync(site.open('write'))));
  const { store, volume } = await reopened(other);
  t.deepEqual(await volume.get(['a', 'b']), [1, 2]);
  await store.close();
  await removeStore(site.files, other.path);
  t.false(site.files.exists(other.path) || site.files.exists(site.path));
});

both('a snapshot between two waiting writes sees only the first', async (t, site) => {
  await (await site.open('create')).close();
  await beneath(site, async (database) => {
    const write = (value: string): Promise<void> => database.write({ keys: ['a'], values: [value] });
    const before = [write('1'), write('2')];
    const snapshot = database.snapshot();
    await Promise.all([...before, write('3'), write('4')]);
    t.deepEqual(await snapshot.get(['a']), ['2']);
    t.deepEqual(await database.get(['a']), ['4']);
    await snapshot.close();
  });
});

both('the removal of a store with many files lets other work run', async (t, site) => {
  const { files, path } = site;
  await (await site.open('create')).close();
  for (let i = 0; i < 100; i++) files.open(join(path, `${i}.ldb`), 'create').close();
  const removed = removeStore(files, path);
  t.true(files.list(path).length > 50);
  await removed;
  t.false(files.exists(path));
});
