/** The real engine under real faults. */
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { systemFiles } from '../../../../../actors/storage/disk/system-files.js';
import { fillEmpty } from '../../../../../actors/operations/backup/writing.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import { isDamage } from '../../../../../actors/storage/store/volumes/directory.js';
import { summaryOf } from '../../../../../actors/storage/store/volumes/summary.js';
import { run } from '../../../../harness/commands.js';
import { stageOf } from '../../../../harness/stage.js';
import { secondTier } from '../../../../harness/tiers.js';
import { eventually } from '../../../../harness/waiting.js';
import { open } from '../../disk/folders.js';
import { testWithNamespaces } from '../../disk/namespaces.js';
import { lastVersion, testCrashes, writer } from './crashes.js';
import { layeredFiles, testDamage } from './damage.js';
import { allRows, enginePid, historyAt, numbered, rowsAt, Site } from './stores.js';

const siteOf = (t: ExecutionContext): Site => new Site(systemFiles, join(stageOf(t).folder, 'a.rows'));

function fileOf(site: Site, end: string): string {
  return join(
    site.path,
    site.files.list(site.path).find((name) => name.endsWith(end))!,
  );
}

testCrashes(3);
testDamage(8);

test.serial('a batch that is lost at the start, in the middle or at the end of the log is noticed', async (t) => {
  for (const share of [0, 0.5, 0.99]) {
    const site = siteOf(t);
    const store = await site.open('create');
    const volume = await store.create(0);
    for (const row of numbered(5, 'x', 50_000)) await volume.fill([row]);
    await store.close();
    const log = readFileSync(fileOf(site, '.log'));
    log[Math.floor(share * log.length)]! ^= 1;
    writeFileSync(fileOf(site, '.log'), log);
    await t.throwsAsync(site.open('write'), { message: /confirmed write is lost/ });
  }
});

test.serial('damage that hides a row together with its witness is noticed, open or closed', async (t) => {
  const site = siteOf(t);
  const first = await site.open('create');
  await (await first.create(0, 'v')).fill([['a', 1]]);
  await first.close();
  const store = await site.open('write');
  const volume = store.volumes.get('v')!;
  const table = fileOf(site, '.ldb');
  const copy = siteOf(t);
  writeFileSync(table, Buffer.alloc(statSync(table).size), { flag: 'r+' });
  mkdirSync(copy.path);
  for (const [name, bytes] of site.contents()) writeFileSync(join(copy.path, name), bytes);
  await t.throwsAsync(copy.open('write'), { message: /does not match its checksums/ });
  await eventually(() => volume.get(['a']).then(() => false, isDamage), 'a failed read');
});

secondTier.serial('a table that crashes LevelDB fails only its own store', async (t) => {
  const site = siteOf(t);
  await layeredFiles(site);
  const other = await siteOf(t).open('create');
  const innocent = await other.create(0);
  await innocent.fill([['a', 1]]);
  const volume = (await site.open('write')).volumes.get('v')!;
  await allRows(volume);
  const before = enginePid();
  // a read of its mapping raises SIGBUS
  truncateSync(fileOf(site, '.ldb'), 0);
  t.true(isDamage(await t.throwsAsync(allRows(volume))));
  t.not(enginePid(), before);
  t.deepEqual(await innocent.get(['a']), [1]);
  await other.close();
});

secondTier.serial("a kill of the engine's process costs only snapshots, and SIGTERM nothing", async (t) => {
  const site = siteOf(t);
  const store = await site.open('create');
  const volume = await store.create(0);
  const frozen = volume.freeze();
  await frozen.get([]);
  process.kill(enginePid()!, 'SIGTERM');
  t.deepEqual(await frozen.get(['a']), [undefined]);
  for (let version = 1; version <= 3; version++) {
    const writing = volume.write(historyAt(version, 900, 5000), version);
    await eventually(() => volume.versionMax === version, 'the first batch');
    process.kill(enginePid()!, 'SIGKILL');
    await writing;
    t.deepEqual(summaryOf(await allRows(volume)), summaryOf(rowsAt(version, 900, 5000)));
  }
  await t.throwsAsync(frozen.get(['a']), { message: /try again/ });
  t.deepEqual(site.failures, []);
  await store.close();
});

test.serial("the end of the engine's process is reported", async (t) => {
  const site = siteOf(t);
  const warnings: string[] = [];
  await (await site.open('create')).close();
  const database = await levelEngine.open(site.path, 'write', (text) => warnings.push(text));
  process.kill(enginePid()!, 'SIGKILL');
  await database.get(['a']);
  await database.close();
  t.deepEqual(warnings, ["the storage engine's process has ended with SIGKILL, and starts again"]);
});

test.serial('a round of several steps goes on after a restart, and reaches each table', async (t) => {
  const site = siteOf(t);
  const store = await site.open('create');
  const volume = await store.create(0);
  await volume.fill(numbered(400, 'secret', 100_000));
  const frozen = volume.freeze();
  await volume.fill(numbered(400, 'public'));
  await site.clock.pass(600_000);
  const current = (): string => readFileSync(fileOf(site, 'CURRENT'), 'utf8');
  for (let step = 0; step < 3; step++) await site.clock.pass(100);
  frozen.close();
  const before = current();
  await site.clock.pass(600_000);
  t.is(current(), before);
  await store.close();
  const second = await site.open('write');
  for (let step = 0; step < 3; step++) await site.clock.pass(5000);
  await second.close();
  t.false(site.has('secret'));
});

test.serial('a database that is closed during a compaction stays closed', async (t) => {
  const { folder } = stageOf(t);
  for (let reads = 0; reads < 24; reads++) {
    const database = await levelEngine.open(folder, reads === 0 ? 'create' : 'write');
    const compacting = database.compact('').catch(() => undefined);
    for (let i = 0; i < reads; i++) await database.bytes();
    await t.notThrowsAsync(Promise.all([database.close(), compacting]));
  }
});

test.serial('the engine loads after a time in which no process can start', async (t) => {
  const source = `
    import fs from 'node:fs';
    import { levelEngine } from '${new URL('../../../../../actors/storage/store/engine/level-engine.js', import.meta.url).href}';
    const taken = [];
    try { for (;;) taken.push(fs.openSync('/dev/null')); } catch {}
    setTimeout(() => taken.forEach((fd) => fs.closeSync(fd)), 700);
    fs.writeSync(1, (await levelEngine.whyMissing()) ?? 'loaded');`;
  const limited = ['-c', 'ulimit -n 200 && exec "$@"', 'sh', process.execPath, '--input-type=module', '-e', source];
  const { stdout, stderr } = await run('sh', limited);
  t.is(stdout, 'loaded', stderr);
});

test.serial('a store works in a program that Node.js watches', async (t) => {
  const { stdout } = await run('env', ['WATCH_REPORT_DEPENDENCIES=1', process.execPath, writer, siteOf(t).path, '1']);
  t.is(stdout, 'opened 0\nconfirmed 1\n');
});

secondTier.serial(
  "files are their owner's alone, unless the directory and the umask are set up for a group",
  async (t) => {
    const cases = [
      { mode: 0o777, mask: 0o000, rights: ['600', '700'] },
      { mode: 0o2775, mask: 0o022, rights: ['600', '700'] },
      { mode: 0o2775, mask: 0o002, rights: ['660', '770'] },
    ];
    const original = process.umask(0);
    t.teardown(() => void process.umask(original));
    for (const { mode, mask, rights } of cases) {
      const top = stageOf(t).folder;
      chmodSync(top, mode);
      process.umask(mask);
      const folder = await open(systemFiles, 'a', join(top, 'data'));
      await run(process.execPath, [writer, join(folder.path, 'a.rows'), '1']);
      await fillEmpty(join(top, 'backup'), async (path) => systemFiles.open(join(path, 'log'), 'create').close());
      const names = readdirSync(top, { recursive: true }).map(String);
      t.true(names.includes('data/a/a.rows/CURRENT'));
      const found = new Set(names.map((name) => (statSync(join(top, name)).mode & 0o777).toString(8)));
      t.deepEqual([...found].sort(), rights);
      await folder.close();
    }
  },
);

testWithNamespaces('a full disk is no damage, and all that was confirmed is there once there is room', async (t) => {
  // it fills up in a log, and in a table
  for (const size of ['4m', '14m']) {
    const { folder } = stageOf(t);
    mkdirSync(join(folder, 'small'));
    const script = `mount -t tmpfs -o size=${size} tmpfs small && "$@" 20 && "$@" 20 && mount -o remount,size=64m small && echo room && "$@" 1`;
    const args = ['--mount', 'sh', '-c', script, 'sh', process.execPath, writer, join(folder, 'small/a.rows')];
    const { stdout, stderr } = await run('unshare', args, { cwd: folder });
    const [full = '', after = ''] = stdout.split('\nroom\n');
    t.is(full.match(/^failed .*the disk is full/gm)?.length, 2, stdout + stderr);
    t.regex(after, /^opened \d+\nconfirmed \d+\n$/);
    t.true(lastVersion(after, 'opened') >= lastVersion(full, 'confirmed'));
  }
});
