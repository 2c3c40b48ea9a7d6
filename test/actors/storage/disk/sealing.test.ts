/** An earlier release refuses a directory that this one has changed, and a crash during that change loses nothing. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { withFile } from '../../../../actors/storage/disk/file-system.js';
import type { openFolder } from '../../../../actors/storage/disk/folder.js';
import { decodeHead, encodeHead } from '../../../../actors/storage/disk/format.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import * as core from '../../../../actors/index.js';
import { sealName } from '../../../../actors/legacy/sealing.js';
import type { Mount, SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import * as toolkit from '../../../../actors/toolkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { patient, rememberingLogger, system } from '../../../harness/systems.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { load, needing, type Release } from '../../../system/processes/release.js';
import { Crowd } from './crowd.js';
import { hashesIn, newDisk, open, processOn, texts } from './folders.js';
import { type Library, spawnDesk, spawnTools } from './kept/app/program.js';
import { unpack } from './kept/unpacking.js';

const library = { ...core, ...toolkit } as Library;
const releases: readonly Release[] = sweep(['0.6.0', '0.5.0', '0.4.0', '0.3.0', '0.2.0'], ['0.6.0', '0.2.0']);
const refusal = { name: 'DiskFailed', message: /newer format 9.*upgrade nact-groups/ };
const detector = { ...patient.detector, timeout: 250 };
let systems = 0;

/** Starts a node of an earlier release. */
async function startOld(t: ExecutionContext, release: Release, directory: string) {
  const old = await load<Library>(release, 'index.js');
  const { logger } = rememberingLogger();
  const options = { domain: 'kept', name: 'old', directory, logger, detector, transport: old.memory(old.memoryHub()) };
  const node = start({ name: `sealing-${++systems}` }, old.groups(options));
  t.teardown(async () => void (await old.leaveDomain(node)));
  await old.ready(node);
  return { old, node };
}

/** Runs a node of this release, which writes to one group. */
async function runNew(t: ExecutionContext, directory: string): Promise<void> {
  const node = system(t, core.memoryHub(), 'new', { domain: 'kept', directory, detector });
  const desk = spawnDesk(library, node, 'desk');
  await core.ready(node);
  await core.multicast(desk, { text: 'new' }).durable;
  await core.leaveDomain(node);
}

for (const release of releases) {
  const withRelease = needing(test.serial, release);

  withRelease(
    `release ${release} refuses a directory that this one has opened, whatever its folders hold`,
    async (t) => {
      const directory = join(stageOf(t).folder, 'data');
      const { old, node } = await startOld(t, release, directory);
      for (const group of ['desk', 'ledger']) await old.multicast(spawnDesk(old, node, group), { text: 'old' }).durable;
      await old.leaveDomain(node);
      await runNew(t, directory);
      // all files, then only the log that this release has not touched, then none
      for (const folder of ['', 'new', 'old']) {
        if (folder !== '') rmSync(join(directory, folder), { recursive: true });
        const before = hashesIn(directory);
        await t.throwsAsync(startOld(t, release, directory), refusal);
        t.deepEqual(hashesIn(directory), before);
      }
    },
  );

  withRelease(`release ${release} refuses a directory that this one has begun or restored`, async (t) => {
    const [begun, folder] = [join(stageOf(t).folder, 'data'), unpack(t, 'app-unswitched-stopped')];
    await runNew(t, begun);
    await core.restore(join(folder, 'backup'), join(folder, 'restored'));
    for (const directory of [begun, join(folder, 'restored')]) {
      const before = hashesIn(directory);
      await t.throwsAsync(startOld(t, release, directory), refusal);
      t.deepEqual(hashesIn(directory), before);
    }
  });
}

const withLast = needing(test.serial, '0.6.0');

withLast('release 0.6.0 refuses a backup of this one', async (t) => {
  const { folder } = stageOf(t);
  const node = system(t, core.memoryHub(), 'new', { domain: 'kept', directory: join(folder, 'data') });
  await core.multicast(spawnDesk(library, node, 'desk'), { text: 'new' }).durable;
  await core.backup(node, join(folder, 'backup'));
  const old = await load<Library>('0.6.0', 'index.js');
  await t.throwsAsync(old.restore(join(folder, 'backup'), join(folder, 'restored')), refusal);
});

test('all files that a node writes in an old directory have the newest format', async (t) => {
  const directory = join(unpack(t, 'app-inherited'), 'data');
  const node = system(t, core.memoryHub(), 'z', { domain: 'kept', directory, detector });
  await core.ready(node);
  for (const group of ['desk', 'ledger', 'fresh']) await core.flush(spawnDesk(library, node, group));
  await core.leaveDomain(node);
  const paths = readdirSync(join(directory, 'z')).map((name) => join(directory, 'z', name));
  const formats = paths.flatMap((path) => decodeHead(path, readFileSync(path))?.format ?? []);
  t.deepEqual(formats, [9, 9, 9, 9]);
});

/** The contents of all files but locks and the unfinished seal. */
function contentsOf(disk: SimulatedDisk): string[] {
  const files = disk.files().filter((file) => !/\.lock$/.test(file) && basename(file) !== `${sealName}.draft`);
  return files.map((file) => `${file} ${Buffer.from(disk.read(file)).toString('latin1')}`);
}

/** A disk on which a busy node of release 0.6.0 runs. */
async function busyOld(seed: number) {
  const old = await load<{ openFolder: typeof openFolder }>('0.6.0', 'disk/folder.js');
  const [disk, crowd] = [newDisk(seed), new Crowd()];
  const files = processOn(disk);
  await crowd.start(files, 'a', 'data', old.openFolder);
  crowd.folder.keepVotes(Buffer.from('old votes'));
  await crowd.share();
  return { old, disk, crowd, files };
}

withLast('a node stops with the cause beside a running node of release 0.6.0, and changes nothing', async (t) => {
  const { disk, crowd, files } = await busyOld(1);
  const before = contentsOf(disk);
  const message = /data\/a.*earlier release of nact-groups runs in this folder; stop all processes/;
  for (const name of ['a', 'b']) await t.throwsAsync(open(processOn(disk), name), { name: 'DiskFailed', message });
  t.deepEqual(contentsOf(disk), before);
  await crowd.write(3);
  files.kill();
  await Promise.all([crowd.start(processOn(disk), 'b'), open(processOn(disk), 'c')]);
});

needing(secondTier.serial, '0.6.0')('the locks of the system show a running node of release 0.6.0 too', async (t) => {
  const directory = join(stageOf(t).folder, 'data');
  const { old, node } = await startOld(t, '0.6.0', directory);
  await t.throwsAsync(runNew(t, directory), { name: 'DiskFailed', message: /earlier release of nact-groups runs/ });
  t.deepEqual(readdirSync(directory), ['old']);
  await old.leaveDomain(node);
  await runNew(t, directory);
});

for (const fault of ['a kill', 'a power loss'] as const) {
  for (const name of ['a', 'b']) {
    withLast(`${fault} at any step of node ${name} on attached logs of release 0.6.0 loses nothing`, async (t) => {
      const outcomes = new Set<string>();
      for (let step = 0, hasEnded = false; !hasEnded; step++) {
        const { old, disk, crowd } = await busyOld(step);
        disk.losePower();
        const [before, files] = [contentsOf(disk), processOn(disk)];
        const strike = (): void => (fault === 'a kill' ? files.kill() : disk.losePower());
        let left = step;
        files.beforeChange = () => void (left-- === 0 && strike());
        const live = async (): Promise<void> => {
          await crowd.start(files, name);
          crowd.folder.inheritVotes();
          crowd.folder.keepVotes(Buffer.from('new votes'));
          await crowd.folder.close();
        };
        await live().catch(() => undefined);
        hasEnded = left >= 0;
        strike();
        const after = contentsOf(disk);
        const isChanged = after.join() !== before.join();
        outcomes.add(isChanged ? 'refused' : 'untouched');
        if (isChanged) {
          await t.throwsAsync(crowd.start(processOn(disk), 'c', 'data', old.openFolder), refusal, `step ${step}`);
          t.is(contentsOf(disk).join(), after.join());
        }
        await crowd.start(processOn(disk), 'c', 'data', isChanged ? undefined : old.openFolder);
        t.regex(texts(crowd.folder.inheritVotes().taken).join(), /(old|new) votes/, `step ${step}`);
      }
      t.deepEqual([...outcomes], ['untouched', 'refused']);
    });
  }
}

/** The bytes of a file, with the test kit's name of the domain in its heads. That name is as long as the other. */
function ofTestDomain(path: string): Buffer {
  const bytes = readFileSync(path);
  for (const half of [bytes, bytes.subarray(bytes.length / 2)]) {
    const head = decodeHead(path, half);
    if (head) half.set(encodeHead({ ...head, domain: 'test' }));
  }
  return bytes;
}

/** Starts the node `z` on the files of release 0.2.0 and 0.6.0, and strikes before one of its changes. False if none came. */
async function crashesAt(t: ExecutionContext, folder: string, step: number, isPowerLoss: boolean): Promise<boolean> {
  const domain = await testDomain({
    nodes: [],
    seed: step,
    groups: { directory: 'data' },
    spawn: (node) => ({ ...spawnTools(library, node), ledger: spawnDesk(library, node, 'ledger') }),
  });
  domain.simulation.incarnations = 2 ** 51;
  const disk = domain.disk('z') as SimulatedDisk;
  const copier = processOn(disk);
  for (const path of ['data', 'data/a']) copier.makeDirectory(path);
  for (const name of readdirSync(join(folder, 'data/a'))) {
    withFile(copier, `data/a/${name}`, 'create', (file) => {
      file.writeNow(ofTestDomain(join(folder, 'data/a', name)), 0);
      file.syncNow();
    });
  }
  for (const path of ['data/a', 'data', '.']) copier.syncDirectoryNow(path);
  const files = hostOf(domain.start('z').system).runtime.files as Mount;
  let left = step;
  files.beforeChange = () => void (left-- === 0 && (isPowerLoss ? domain.losePower('z') : domain.crash('z')));
  await domain.advance(20_000);
  const hasCrashed = left < 0;
  files.beforeChange = undefined;
  if (hasCrashed) domain.start('z');
  const { map, queue, limit, ledger } = domain.node('z').actors;
  const found = [map.latest('rounds'), queue.counts(), limit.get('ann'), core.read(ledger, (all) => all)];
  const expected = [{ value: 2 }, { waiting: 2, delayed: 2 }, { used: 4 }, ['early', 'late']];
  t.like(await domain.until(Promise.all(found)), expected, `step ${step}`);
  domain.stop();
  return hasCrashed;
}

for (const stride of sweep([11, 1])) {
  for (const isPowerLoss of [false, true]) {
    const title = `${isPowerLoss ? 'a power loss' : 'a kill'} at one in ${stride} steps of the first start loses nothing`;
    test.serial(title, async (t) => {
      const folder = unpack(t, 'app-inherited');
      let step = 0;
      while (await crashesAt(t, folder, step, isPowerLoss)) step += stride;
      t.true(step > 50, `${step} steps`);
    });
  }
}
