/** The export of a copy for staging counts the held sends that it leaves out. */
import test from 'ava';
import type { Ref } from 'nact';
import { groupRef } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { runCli } from '../../../harness/commands.js';
import { lastBackup, startRestored } from '../../operations/backup/office.js';
import { stagedFrom } from '../../operations/backup/staging.js';
import { askingAt } from '../../groups/admin/asking.js';

function spawn(system: Ref<never>) {
  const teller = defineObject({
    state: () => 0,
    methods: { tell: (ctx): void => ctx.send(groupRef<number>(system, 'absent'), ++ctx.state) },
  });
  return spawnObjects(system, teller, 'tellers', { shards: 2, durable: true });
}

test('held sends count once, in a domain and in its backup', async (t) => {
  t.timeout(300_000);
  const live = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn });
  for (const key of 'abc') await live.until(live.node('a').actors.of(key).tell());
  const copy = await startRestored(t, [await stagedFrom(t, await lastBackup(t, live))], spawn);
  await copy.expectConverged();
  const page = (shard: number) => askingAt(copy, 'a')('tellers+0of2', 'objects.page', { shard });
  t.like([await page(0), await page(1)], [{ held: 3 }, { held: 0 }]);
  t.regex((await runCli('export', 'tellers', '--backup', await lastBackup(t, copy))).stderr, /3 sends .*held/);
});
