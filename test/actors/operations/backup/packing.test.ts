/** A restore puts objects and maps that have a group for each shard into few groups, and leaves all else. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { explain, multicast, read, spawnReplicated, versions } from '../../../../actors/index.js';
import { snapshotSoon } from '../../../../actors/groups/member/compaction/snapshots.js';
import { callAs, defineObject } from '../../../../actors/objects/index.js';
import { halved } from '../../../../actors/operations/packing/planning.js';
import type { KeyedFunc, ShardedProps } from '../../../../actors/sharding/index.js';
import { spawnLayered } from '../../../../actors/sharding/spawn.js';
import type { ShardLayer } from '../../../../actors/sharding/layer.js';
import { shardOf } from '../../../../actors/sharding/keys.js';
import type { TestDomain } from '../../../../actors/testkit/index.js';
import { runCli } from '../../../harness/commands.js';
import { secondTier } from '../../../harness/tiers.js';
import { needing } from '../../../system/processes/release.js';
import { lastLibrary, upgraded } from '../../groups/deploying/last-release.js';
import { placementOf } from '../../sharding/kit.js';
import {
  expectPayments,
  keys,
  lastBackup,
  newFolder,
  office,
  officeIn,
  openVaults,
  props,
  restoreAnew,
  startRestored,
  thisLibrary,
  unswitched,
} from './office.js';
import { backupUnderLoad, hour, outcomesOf, pack, recordsIn } from './packing.js';

const withRelease = needing(test.serial, '0.5.0');
const inSecondTier = needing(secondTier.serial, '0.5.0');

/** Takes a layer as a prop, as the old release does. */
function spawnSharded<State, Msg>(
  system: Ref<never>,
  f: KeyedFunc<State, Msg>,
  name: string,
  { layer, ...rest }: ShardedProps<NoInfer<State>> & { layer?: ShardLayer<NoInfer<State>> },
) {
  return spawnLayered(system, f, name, rest, layer);
}

const present = { ...thisLibrary, spawnSharded };

async function snapshotAll(domain: TestDomain<unknown>): Promise<void> {
  for (const { system } of domain.nodes) for (const member of hostOf(system).members.values()) snapshotSoon(member);
  await domain.advance(500);
}

inSecondTier('after the switch it packs by default, and each pending send arrives once and in order', async (t) => {
  for (const seed of [1, 2, 3]) {
    const old = await upgraded({ seed, spawn: officeIn }, openVaults);
    const { folder, confirmed } = await backupUnderLoad(t, old);
    const made = await restoreAnew(t, folder);
    t.deepEqual(outcomesOf(made), { tills: 1, vaults: 1 });
    await expectPayments(t, await startRestored(t, [made.directory], office), confirmed);
  }
});

inSecondTier('a packed directory gives way to one that has the shards of the same backup apart', async (t) => {
  const old = await upgraded({ spawn: officeIn }, openVaults);
  const { folder, confirmed } = await backupUnderLoad(t, old);
  const plain = newFolder(t);
  t.regex((await runCli('restore', folder, plain, '--no-pack')).stdout, /keeps its 4 groups: packing is turned off/);
  await t.throwsAsync(restoreAnew(t, folder, { pack: 'no' as never }), { message: /true or false, not 'no'/ });
  const { directory } = await restoreAnew(t, folder);
  await expectPayments(t, await startRestored(t, [directory, plain], office), confirmed);
  await expectPayments(t, await startRestored(t, [plain, directory], office), confirmed);
});

function spawnOrders(system: Ref<never>, version: number, library = present, isMended = false) {
  const order = defineObject({
    state: (): string[] => [],
    methods: {
      add: (ctx, item: string): number => ctx.state.push(item),
      fail: () => Promise.reject(new Error('closed')),
      async pay(ctx): Promise<void> {
        const when = await ctx.step('clock', () => (isMended ? 'after' : 'before'));
        await orders.of(`wallet of ${ctx.key}`).add('paid');
        if (!isMended) await new Promise(() => undefined);
        ctx.state.push(when);
      },
    },
  });
  const next = { version, upgrade: (list: string[]) => list, previous: isMended ? undefined : order };
  const code: typeof order = { ...order, ...(version > 0 && next) };
  const orders = library.spawnObjects(system, code, 'orders', { ...props, attempts: 1, timeLimit: hour });
  return orders;
}

for (const place of ['logs', 'snapshots']) {
  withRelease(`receipts, journals, failed letters and the version come along from ${place}`, async (t) => {
    const old = await upgraded({ nodes: 1, spawn: (system, _, library) => spawnOrders(system, 0, library) });
    await old.deploy((system) => spawnOrders(system, 1), { atOnce: true });
    await old.until(() => versions(old.node('a').actors).unneeded.includes(0));
    const addOnce = (at: typeof old, key: string) =>
      at.until(callAs(at.node('a').actors.of(key), { idempotencyKey: key }).add('once'));
    for (const key of keys) {
      await addOnce(old, key);
      dispatch(old.node('a').actors.of(key), ['fail']);
      dispatch(old.node('a').actors.of(key), ['pay']);
    }
    await old.advance(1000);
    if (place === 'snapshots') await snapshotAll(old);
    const made = await restoreAnew(t, await lastBackup(t, old));
    t.deepEqual(outcomesOf(made), { orders: 1 });

    const domain = await startRestored(t, [made.directory], (system) => spawnOrders(system, 1, present, true));
    await domain.expectConverged();
    const orders = domain.node('a').actors;
    const listOf = (key: string) => domain.until(read(orders.of(key), (list) => list));
    for (const key of keys) {
      t.is(await addOnce(domain, key), 1);
      t.deepEqual([await listOf(key), await listOf(`wallet of ${key}`)], [['once', 'before'], ['paid']]);
      t.truthy(explain(orders.of(key)).failed);
    }
  });

  withRelease(
    `what may need a user's function stays as it is in ${place}, and so does an incomplete type`,
    async (t) => {
      const last = (_: unknown, message: unknown): unknown => message;
      const own = { ...props, initialState: 0 as unknown, compare: false };
      const layer: ShardLayer<unknown, object, unknown> = {
        shared: () => ({}),
        commit: last,
        coordinate: (term) =>
          void term.commit(
            keys.find((key) => shardOf(key, 4) === term.shard)!,
            [['state', 1]],
          ),
      };
      const spawn = (system: Ref<never>, _: string, library = present) => [
        ...[0, 1].map((i) =>
          library.spawnReplicated(system, last, `own+${i}of2`, { initialState: 0, durable: true, compare: false }),
        ),
        library.spawnSharded(system, last, 'keyed', own).of('a'),
        library.spawnSharded(system, last, 'tools.map.keyed', own).of('a'),
        library.spawnSharded(system, last, 'layered', { ...own, layer }).of('a'),
        spawnOrders(system, 0, library).of('a'),
      ];
      const old = await upgraded({ nodes: 1, spawn });
      for (const ref of old.node('a').actors) await old.until(multicast(ref as Ref<unknown>, ['add', 'tea']).delivered);
      await old.expectConverged();
      if (place === 'snapshots') await snapshotAll(old);
      const folder = await lastBackup(t, old, { without: [`orders+${(shardOf('a', 4) + 1) % 4}of4`] });
      const made = await restoreAnew(t, folder, pack);
      const why = 'its logs do not show that it holds objects or a map';
      const orders = 'the backup lacks 1 of its shards';
      t.deepEqual(outcomesOf(made), { own: why, keyed: why, 'tools.map.keyed': why, layered: why, orders });
      t.deepEqual(await recordsIn(t, made.directory), await recordsIn(t, (await restoreAnew(t, folder)).directory));
    },
  );
}

withRelease('a large type is halved until each range fits', async (t) => {
  const library = await lastLibrary();
  const old = await library.testDomain({
    nodes: 1,
    groups: unswitched,
    spawn: (system) => spawnOrders(system, 0, library),
  });
  const many = Array.from({ length: 400 }, (_, i) => String(i));
  const large = many.filter((key) => shardOf(key, 4) < 2).slice(0, 90);
  for (const key of large) await old.until(old.node('a').actors.of(key).add('x'.repeat(200_000)));
  for (const key of keys) await old.until(old.node('a').actors.of(key).add('x'));
  const { directory } = await restoreAnew(t, await lastBackup(t, old, {}, library), pack);
  t.is(readdirSync(join(directory, 'restored')).filter((name) => name.endsWith('.log')).length, 3);
  const domain = await startRestored(t, [directory], (system) => spawnOrders(system, 0));
  const orders = domain.node('a').actors;
  t.is(await domain.until(orders.count()), large.length + keys.length);
  t.deepEqual(
    placementOf(orders)?.groups.map(({ first }) => first),
    [0, 1, 2],
  );
});

withRelease('a restored type keeps its name before any process has spawned it', async (t) => {
  for (const library of [await lastLibrary(), present]) {
    const old = await library.testDomain({
      nodes: 1,
      groups: library === present ? { directory: 'data' } : unswitched,
      spawn: (system) => spawnOrders(system, 0, library),
    });
    await old.until(old.node('a').actors.of('a').add('tea'));
    await old.expectConverged();
    const { directory, sharded } = await restoreAnew(t, await lastBackup(t, old, {}, library), pack);
    t.like(sharded, [{ groups: 1 }]);
    const spawn = (system: Ref<never>) =>
      spawnReplicated(system, (n: number) => n, 'orders', { initialState: 0, durable: false });
    const domain = await startRestored(t, [directory], spawn);
    await t.throwsAsync(domain.until(read(domain.node('a').actors, (n) => n)), { message: /sharded/ });
  }
});

test('only shards of one version become a group', (t) => {
  const shards = [1, 1, 1, 0, 0].map((version, shard) => ({ shard, version, bytes: 1 }));
  t.deepEqual(
    halved(shards).map((range) => range.map(({ shard }) => shard)),
    [[0, 1], [2], [3, 4]],
  );
});
