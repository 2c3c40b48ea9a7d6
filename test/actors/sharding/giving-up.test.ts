/** An operator gives up a durable shard of which a host still has an old log. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { storedGroups } from '../../../actors/groups/admin/deleting.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { lists, placementOf, readAll, started, writeAll } from './kit.js';

const group = 'lists+0of1';

/** The shard is lost with `last`. The node `old` is down, and has an earlier log. Only `next` could hold the shard. */
async function lost(t: ExecutionContext) {
  const spawn = (system: Ref<never>, name: string) =>
    lists(system, { shards: 1, replicas: 2, durable: true, replica: name.length > 1 });
  const groups = { directory: '/data', detector: { timeout: 10_000 } };
  const domain = await started(t, { nodes: ['last', 'old'], groups, spawn, seed: 1 });
  for (const name of ['a', 'b']) await domain.join(name);
  domain.crash('old');
  await writeAll(domain, ['ann'], 'tea');
  domain.crash('last');
  await domain.join('next');
  await domain.advance(1000);
  const host = hostOf(domain.node('b').system);
  const has = (name: string) => host.domain.value?.groups.has(name) === true;
  const isDeleted = () => !storedGroups(host).includes(group) && !has(`~${group}`);
  return { domain, isDeleted, giveUp: () => domain.node('b').actors.giveUp(0) };
}

test('a shard is given up while a host with an old log waits for it', async (t) => {
  const { domain, giveUp } = await lost(t);
  const { members } = hostOf((await domain.join('old')).system);
  await domain.advance(1000);
  t.true(members.has(group));
  await domain.until(giveUp());
  t.deepEqual(await readAll(domain, ['ann']), [[]]);
});

secondTier('a host with an old log begins no deleted shard, however late the give-up comes', async (t) => {
  const { domain, isDeleted, giveUp } = await lost(t);
  const { members } = hostOf((await domain.join('old')).system);
  await domain.advance(1000);
  giveUp().catch(String);
  await domain.until(isDeleted);
  domain.crash('b');
  const { actors } = domain.node('a');
  for (const millis of [500, 15_000]) {
    await domain.advance(millis);
    t.deepEqual([placementOf(actors)?.shards[0]?.status, members.has(group)], ['lost', false]);
  }
  await domain.until(actors.giveUp(0));
  t.deepEqual(await readAll(domain, ['ann']), [[]]);
});

// a host of release 0.3.0 does the same a second after the deletion
for (const lead of sweep([-8, -6, -5, -4, -3, -2, -1, 0, 2, 4, 6, 8, 12, 20, 50])) {
  test(`a give-up succeeds although a newcomer begins the deleted shard ${lead} ms before`, async (t) => {
    const { domain, isDeleted, giveUp } = await lost(t);
    const isLog = (path: string) => path.endsWith('.log');
    const release = (domain.disk('old') as SimulatedDisk).hold(({ kind, path }) => kind === 'read' && isLog(path));
    const { members } = hostOf((await domain.join('old')).system);
    const given = giveUp();
    await domain.until(isDeleted);
    domain.pause('b');
    await domain.until(() => members.has(group));
    const resume = (): void => domain.resume('b');
    const [first, second] = lead < 0 ? [resume, release] : [release, resume];
    first();
    await domain.advance(Math.abs(lead));
    second();
    await domain.until(given);
    t.deepEqual(await readAll(domain, ['ann']), [[]]);
  });
}
