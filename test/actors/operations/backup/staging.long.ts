/** Copies under another domain name: from a split, from release 0.4.0, and by the command line (rule P20). */
import { existsSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import type * as core from '../../../../actors/index.js';
import { backup, groups, leaveDomain, read, restore } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { feedCli, runCli } from '../../../harness/commands.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { load, needing } from '../../../system/processes/release.js';
import {
  keys,
  lastBackup,
  newFolder,
  office,
  type Office,
  openVaults,
  spawnOffice,
  startPaying,
  startRestored,
  type thisLibrary,
} from './office.js';
import { backupUnderLoad } from './packing.js';
import { release, spawnMailers, stagedFrom } from './staging.js';
import { readManifest } from '../../../../actors/operations/backup/manifest.js';
import { BackupLogs } from '../../../../actors/operations/packing/backup-logs.js';
import { kindFor } from '../../../../actors/operations/packing/kinds.js';
import { replay } from '../../../../actors/operations/packing/replaying.js';

/** Timers of the office's last payments wait. After the release nothing is lost or doubled. */
async function expectHeldOffice(t: ExecutionContext, directory: string, confirmed: readonly number[]): Promise<void> {
  const copy: Office = await startRestored(t, [directory, directory], office);
  await openVaults(copy);
  await copy.advance(1000);
  for (const key of keys)
    t.true(await copy.until(read(copy.node('a').actors.tills.of(key), ({ paid, rung }) => rung.length < paid)), key);
  await release(copy);
  await copy.advance(1000);
  const { tills, vaults } = copy.node('a').actors;
  for (const [i, key] of keys.entries()) {
    const { paid, booked, rung } = await copy.until(read(tills.of(key), (state) => state));
    const got = await copy.until(read(tills.of(`next of ${key}`), (state) => state.got));
    const taken = await copy.until(read(vaults().of(`vault of ${key}`), (state) => state));
    const all = Array.from({ length: Math.max(paid, confirmed[i]!) }, (_, n) => n + 1);
    for (const list of [booked, rung, got, taken])
      t.deepEqual(
        list.toSorted((a, b) => a - b),
        all,
      );
  }
  copy.stop();
}

test.serial('a backup from the middle of a split is held in both halves', async (t) => {
  for (let lead = -44; lead < 40; lead += 4) {
    const live = await testDomain({ groups: { directory: 'data' }, spawn: office });
    await openVaults(live);
    const paid = startPaying(live, 20);
    const { system, actors } = live.node('a');
    hostOf(system).runtime.after(70, () => void actors.tills.split(0).catch(String));
    await live.advance(70 + lead);
    const confirmed = [...paid];
    const folder = await lastBackup(t, live);
    const logs = new BackupLogs(folder, readManifest(folder), undefined);
    const { state } = await replay('tills+0of4', kindFor('tills', logs.tablets), logs.read('tills+0of4'));
    if (state.parting && !logs.has('tills+2of4')) return expectHeldOffice(t, await stagedFrom(t, folder), confirmed);
  }
  t.fail('no backup has come before the second half');
});

needing(test.serial, '0.4.0')('a backup of release 0.4.0 is held, packed or not', async (t) => {
  const library = await load<typeof thisLibrary>(
    '0.4.0',
    'index.js',
    'objects/index.js',
    'toolkit/index.js',
    'testkit/index.js',
  );
  const old = await library.testDomain({
    groups: { directory: 'data' },
    spawn: (system) => spawnOffice(system, library),
  });
  const { folder, confirmed } = await backupUnderLoad(t, old, library);
  for (const pack of [false, true]) await expectHeldOffice(t, await stagedFrom(t, folder, pack), confirmed);
});

needing(test.serial, '0.4.0')('release 0.4.0 refuses a copy of its own backup', async (t) => {
  const library = await load<typeof core>('0.4.0', 'index.js');
  const boot = (domain: string, directory: string) => {
    const system = start(library.groups({ domain, directory, logger: rememberingLogger().logger, ...patient }));
    t.teardown(() => library.leaveDomain(system));
    const sum = library.spawnReplicated(system, (n: number) => n + 1, 'sum', { durable: true, initialState: 0 });
    return library
      .ready(sum)
      .then(() => library.multicast(sum, 1).durable)
      .then(() => system);
  };
  const [staging, folder, directory] = [freshDomain(), newFolder(t), newFolder(t)];
  await library.backup(await boot(freshDomain(), newFolder(t)), folder);
  await restore(folder, directory, { domain: staging });
  await t.throwsAsync(async () => boot(staging, directory), { message: /newer format 9/ });
});

test.serial('the command line makes a copy beside its running original, shows the hold and releases it', async (t) => {
  const boot = (domain: string, directory: string, isDown: boolean) => {
    // one of these nodes is refused, and must not end the process
    const options = { logger: rememberingLogger().logger, onFailure: () => undefined, ...patient };
    const system = start(groups({ domain, directory, ...options }));
    t.teardown(() => leaveDomain(system));
    const done: string[] = [];
    return { system, done, ...spawnMailers(system, { done, isDown }) };
  };
  const [name, staging, folder, directory] = [freshDomain(), freshDomain(), newFolder(t), newFolder(t)];
  const live = boot(name, newFolder(t), true);
  await live.customers.of('ann').buy('old');
  await backup(live.system, folder);
  await t.throwsAsync(restore(folder, directory, { domain: name }), { message: /give a copy another name/ });
  await t.throwsAsync(restore(folder, directory, { domain: '' }), { message: /domain must be a name/ });
  t.false(existsSync(directory));
  t.regex((await runCli('restore', folder, directory, '--domain', staging)).stdout, /copy for domain .* are held/);
  await t.throwsAsync(async () => boot(name, directory, false).customers.count(), { message: new RegExp(staging) });
  const copy = boot(staging, directory, false);
  await copy.customers.of('ann').buy('new');
  await eventually(() => copy.done.includes('new send'), 'the new send');
  t.deepEqual(await Promise.all([live, copy].map(({ customers }) => read(customers.of('ann'), Number))), [1, 2]);
  t.regex((await feedCli('yes\n', 'hold', 'release', '--domain', staging)).stderr, /nothing is released/);
  t.notRegex(copy.done.join(), /old/);
  t.like(await runCli('hold', 'release', 'sellers', '--yes', '--domain', staging), {
    code: 0,
    stdout: 'Released: sellers.\n',
  });
  await eventually(() => copy.done.includes('old send'), 'the old send');
  const { stdout } = await runCli('hold', 'show', '--domain', staging);
  t.regex(stdout, /customers +held/);
  t.notRegex(stdout, /sellers/);
});
