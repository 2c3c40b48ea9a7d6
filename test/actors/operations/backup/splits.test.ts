/** A backup from any step of a split has each call and send once, and its restore finishes the split. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { backupActions } from '../../../../actors/groups/admin/backup/pinning.js';
import { readManifest } from '../../../../actors/operations/backup/manifest.js';
import type { AdminActions } from '../../../../actors/groups/admin/requests.js';
import { BackupLogs } from '../../../../actors/operations/packing/backup-logs.js';
import { kindFor } from '../../../../actors/operations/packing/kinds.js';
import { replay } from '../../../../actors/operations/packing/replaying.js';
import type { ShardState } from '../../../../actors/sharding/shard/state.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { placementOf } from '../../sharding/kit.js';
import { needing } from '../../../system/processes/release.js';
import { upgraded } from '../../groups/deploying/last-release.js';
import {
  expectPayments,
  lastBackup,
  office,
  officeIn,
  type Office,
  openVaults,
  restoreAnew,
  startPaying,
  startRestored,
} from './office.js';

const groups = { directory: 'data' };

/** How far the split of a type has come in a backup. */
async function stepIn(folder: string, name: string): Promise<string> {
  const logs = new BackupLogs(folder, readManifest(folder), undefined);
  const { state } = await replay(`${name}+0of4`, kindFor(name, logs.tablets), logs.read(`${name}+0of4`));
  if (logs.has(`${name}+2of4`)) return state.parting ? 'in both' : 'done';
  return state.parting ? 'frozen' : 'whole';
}

function stateOf(domain: Office, group: string): ShardState | undefined {
  return hostOf(domain.node('a').system).members.get(group)?.replica.state as ShardState | undefined;
}

async function expectRestored(t: ExecutionContext, folder: string, name: string, confirmed: readonly number[]) {
  const step = await stepIn(folder, name);
  const { directory, sharded } = await restoreAnew(t, folder);
  const domain = await startRestored(t, [directory, directory], office);
  await expectPayments(t, domain, confirmed);
  const { tills, vaults } = domain.node('a').actors;
  t.is(placementOf(name === 'tills' ? tills : vaults())?.groups.length, step === 'whole' ? 1 : 2);
  t.is(stateOf(domain, `${name}+0of4`)?.parting, undefined);
  domain.stop();
  return { step, sharded };
}

secondTier.serial('a backup under load may begin at any moment of a split', async (t) => {
  const steps = new Set<string>();
  // the split begins so many milliseconds before the backup, whose checkpoints come before its cut
  for (let lead = -56, isOver = false; !isOver; lead += steps.has('in both') ? 20 : 4) {
    const domain = await testDomain({ groups, spawn: office });
    await openVaults(domain);
    const paid = startPaying(domain, 20);
    const { system, actors } = domain.node('a');
    let isSplit = false;
    hostOf(system).runtime.after(70, () => void actors.tills.split(0).then(() => (isSplit = true), String));
    await domain.advance(70 + lead);
    isOver = isSplit;
    const confirmed = [...paid];
    const { step } = await expectRestored(t, await lastBackup(t, domain), 'tills', confirmed);
    steps.add(step);
  }
  t.deepEqual([...steps].sort(), ['done', 'frozen', 'in both', 'whole']);
});

needing(test.serial, '0.5.0')('a type is packed while the target of its sends is in a split', async (t) => {
  for (const millis of sweep([20, 23, 26], [26])) {
    const domain = await upgraded({ spawn: officeIn });
    await openVaults(domain);
    const paid = startPaying(domain, 10);
    await domain.advance(millis);
    domain.node('a').actors.vaults().split(0).catch(String);
    await domain.until(() => stateOf(domain, 'vaults+0of4')?.parting !== undefined);
    for (const { system } of domain.nodes) hostOf(system).members.relayPauses.begin();
    await domain.advance(200);
    const confirmed = [...paid];
    const folder = await lastBackup(t, domain, { without: ['vaults+2of4'] });
    const restored = await expectRestored(t, folder, 'vaults', confirmed);
    t.like(restored, { step: 'frozen', sharded: [{ name: 'tills', groups: 1 }] });
  }
});

test.serial('a node pins no blank log of a child', async (t) => {
  const domain = await testDomain({ groups, spawn: office });
  t.teardown(() => domain.stop());
  await openVaults(domain);
  domain.node('a').actors.tills.split(0).catch(String);
  const child = 'tills+2of4';
  const founder = () =>
    domain.nodes.map(({ system }) => hostOf(system)).find((host) => host.members.get(child)?.replica.state);
  await domain.until(() => founder() !== undefined);
  const files = domain.disk(founder()!.options.name).files();
  t.regex(files.join(), /tills%2b2of4\.\d+\.log/);
  const actions = backupActions(founder()!)('');
  await actions['backup.hold']?.run({ id: 'cut' });
  const pinned = await actions['backup.pin']?.run({ id: 'cut', least: 0 });
  const { stored, logs } = pinned as AdminActions['backup.pin']['answer'];
  t.true(stored.includes(child));
  t.deepEqual(logs.map(({ group }) => group).sort(), ['book', 'tills+0of4', 'vaults+0of4']);
});
