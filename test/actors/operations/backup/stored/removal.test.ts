/** A removed object leaves the next backup and, in time, the files. Retries still get their results. */
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { Coordinator } from '../../../../../actors/objects/coordinator/coordinator.js';
import { callAs, defineObject, spawnObjects } from '../../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../../actors/groups/admin/admin-endpoint.js';
import { readManifest } from '../../../../../actors/operations/backup/manifest.js';
import { Splits } from '../../../../../actors/sharding/node/splits.js';
import { partingShard } from '../../../../../actors/storage/store/keeping/stored-state.js';
import type { SimulatedDisk } from '../../../../../actors/testkit/disk.js';
import { type TestDomain, testDomain } from '../../../../../actors/testkit/index.js';
import { secondTier } from '../../../../harness/tiers.js';
import { eventually } from '../../../../harness/waiting.js';
import { never } from '../../../objects/scripted.js';
import { lastBackup, restoreAnew, startRestored } from '../office.js';
import { chat, filesBelow, keys, lineCount, startIn } from './kit.js';

let charges = 0;
let shipments = 0;
const cart = defineObject({
  state: () => '',
  methods: {
    put: (ctx, text: string): string => (ctx.state = text),
    async pay(ctx, card: string): Promise<void> {
      await ctx.step('charge', () => `${card} ${++charges}`);
      throw new Error('a private error');
    },
    async ship(ctx, street: string): Promise<void> {
      await ctx.step('pack', () => street);
      if (++shipments === 1) throw new Error('no van');
      await ctx.step('load', () => street);
      await ctx.step('drive', () => never);
    },
    close: (ctx): string => (ctx.remove(), 'a private bill'),
  },
});
const cartsIn = (system: Ref<never>) => spawnObjects(system, cart, 'carts', { durable: true, shards: 1, attempts: 2 });

async function shop(t: ExecutionContext) {
  const domain = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn: cartsIn });
  t.teardown(() => domain.stop());
  return domain;
}

function keyed(domain: TestDomain<ReturnType<typeof cartsIn>>, idempotencyKey: string) {
  return callAs(domain.node('a').actors.of('a private key'), { idempotencyKey });
}

function secretsIn(files: readonly Uint8Array[]): string[] {
  return [
    ...new Set(
      Buffer.concat(files)
        .toString('latin1')
        .match(/a private [a-z]{3}/g),
    ),
  ];
}

const secretsBelow = (folder: string): string[] => secretsIn(filesBelow(folder).map((path) => readFileSync(path)));

test.serial('retries get their outcomes, which no backup has, and run nothing after a restore', async (t) => {
  const domain = await shop(t);
  for (let tries = 0; tries < 2; tries++) {
    t.is(await domain.until(keyed(domain, 'put').put('a private item')), 'a private item');
    await t.throwsAsync(domain.until(keyed(domain, 'pay').pay('a private card')), { message: 'a private error' });
    t.is(await domain.until(keyed(domain, 'close').close()), 'a private bill');
  }
  const folder = await lastBackup(t, domain);
  t.deepEqual(secretsBelow(folder), []);
  const next = await startRestored(t, [(await restoreAnew(t, folder)).directory], cartsIn);
  const erased = { code: 'conflict', message: /has run already/ };
  await t.throwsAsync(next.until(keyed(next, 'put').put('a private item')), erased);
  await t.throwsAsync(next.until(keyed(next, 'pay').pay('a private card')), erased);
  await t.throwsAsync(next.until(keyed(next, 'close').close()), erased);
  t.is(charges, 1);
});

test.serial('a retry that runs is in no backup, and its mark lasts its time through two restores', async (t) => {
  let domain = await shop(t);
  const ship = () => keyed(domain, 'ship').ship('a private street');
  await t.throwsAsync(domain.until(ship()), { message: 'no van' });
  await domain.until(keyed(domain, 'close').close());
  ship().catch(String);
  await domain.advance(100);
  for (let restores = 1; restores <= 2; restores++) {
    const folder = await lastBackup(t, domain);
    t.deepEqual(secretsBelow(folder), []);
    domain = await startRestored(t, [(await restoreAnew(t, folder)).directory], cartsIn, restores * 60_000);
    await t.throwsAsync(domain.until(ship()), { code: 'conflict', message: /has run already/ });
    t.is(domain.log.filter((line) => /call \S+ of 'carts' cannot go on/.test(line)).length, restores === 1 ? 1 : 0);
  }
  t.is(shipments, 2);
  await domain.advance(25 * 3_600_000);
  ship().catch(String);
  await domain.advance(100);
  t.is(shipments, 3);
});

test.serial('a retry whose opening is the end of a backup repeats no step after the restore', async (t) => {
  let domain = await shop(t);
  const pay = () => keyed(domain, 'pay').pay('a card');
  await t.throwsAsync(domain.until(pay()));
  await domain.until(keyed(domain, 'close').close());
  const before = charges;
  const methods = Object.getOwnPropertyDescriptors(Coordinator.prototype);
  const mend = () => void Object.defineProperties(Coordinator.prototype, methods);
  t.teardown(mend);
  let opening: Parameters<Coordinator['stage']>[1] = [];
  Coordinator.prototype.stage = function (activation, effects) {
    if (effects[0]?.kind === 'journal-open') opening = [...effects];
    methods.stage.value!.call(this, activation, effects);
  };
  await t.throwsAsync(domain.until(pay()));
  domain = await startRestored(t, [(await restoreAnew(t, await lastBackup(t, domain))).directory], cartsIn);
  // the opening meets the bare mark, as in the replay of such a backup
  Coordinator.prototype.stage = function (activation, effects) {
    mend();
    this.stage(activation, [...effects, ...opening]);
  };
  await domain.until(keyed(domain, 'put').put('an item'));
  domain.crash('a');
  await domain.join('a');
  await t.throwsAsync(domain.until(pay()), { code: 'conflict', message: /has run already/ });
  t.regex(domain.log.join(), /cannot go on/);
  t.is(charges, before);
});

test.serial('a send that has failed after the removal is restored, and runs only afresh', async (t) => {
  const domain = await shop(t);
  const before = charges;
  dispatch(domain.node('a').actors.of('a private key'), ['pay', 'a card']);
  await domain.until(() => charges > before);
  await domain.until(keyed(domain, 'close').close());
  await domain.advance(1000);
  const next = await startRestored(t, [(await restoreAnew(t, await lastBackup(t, domain))).directory], cartsIn);
  await next.until(keyed(next, 'put').put('an item'));
  const operator = operatorWithin(hostOf(next.node('a').system));
  for (const afresh of [false, true]) {
    const { rows } = await next.until(operator.ask('carts+0of1', 'failed.list', { offset: 0 }));
    t.is(rows.length, 1);
    await next.until(operator.ask('carts+0of1', afresh ? 'failed.afresh' : 'failed.retry', { id: rows[0]!.id }));
    await next.advance(1000);
    t.is(charges - before, afresh ? 2 : 1);
  }
});

for (const remedy of ['nothing', 'failed.remove', 'another removal']) {
  test.serial(`what a backup has of a send that has failed after the removal, after ${remedy}`, async (t) => {
    const domain = await shop(t);
    const { system, actors } = domain.node('a');
    const before = charges;
    dispatch(actors.of('a private key'), ['pay', 'a private card']);
    await domain.until(() => charges > before);
    await domain.until(keyed(domain, 'close').close());
    await domain.advance(1000);
    const operator = operatorWithin(hostOf(system));
    const { rows } = await domain.until(operator.ask('carts+0of1', 'failed.list', { offset: 0 }));
    if (remedy === 'failed.remove') await domain.until(operator.ask('carts+0of1', remedy, { id: rows[0]!.id }));
    if (remedy === 'another removal') await domain.until(keyed(domain, 'close again').close());
    const kept = remedy === 'nothing' ? ['a private car', 'a private err', 'a private key'] : [];
    t.deepEqual(secretsBelow(await lastBackup(t, domain)).sort(), kept);
  });
}

secondTier.serial('a backup waits for an erasing that takes seconds', async (t) => {
  const domain = await shop(t);
  await domain.until(
    Promise.all(Array.from({ length: 5000 }, (_, n) => keyed(domain, `${n}`).put(`a private item ${n}`))),
  );
  domain.disk('a').syncDelay = [400, 400];
  await domain.until(keyed(domain, 'close').close());
  t.deepEqual(secretsBelow(await lastBackup(t, domain)), []);
});

/** A domain that has just removed a room of shard 1 with so many results, and pauses before each step of erasing them. */
async function erasingSlowly(t: ExecutionContext, results: number, millis: number) {
  const domain = await chat(t);
  const { actors } = domain.node('a');
  const room = actors.of(keys.find((key) => actors.shardOf(key) === 1)!);
  const say = (n: number) => callAs(room, { idempotencyKey: `${n}` }).say('a private result', 0);
  await domain.until(Promise.all(Array.from({ length: results }, (_, n) => say(n))));
  const methods = Object.getOwnPropertyDescriptors(Coordinator.prototype);
  t.teardown(() => void Object.defineProperties(Coordinator.prototype, methods));
  Coordinator.prototype.stageForShard = function (...args) {
    const stage = () => methods.stageForShard.value!.apply(this, args);
    if (args[0].kind === 'reap') this.env.after(millis, () => this.isOver || stage());
    else stage();
  };
  await domain.until(room.erase());
  return domain;
}

secondTier.serial('a backup waits beyond its time while the erasing goes on', async (t) => {
  t.deepEqual(secretsBelow(await lastBackup(t, await erasingSlowly(t, 2100, 1500), { wait: 500 })), []);
});

secondTier.serial('a backup names an erasing that stands still', async (t) => {
  await t.throwsAsync(lastBackup(t, await erasingSlowly(t, 600, 600_000), { wait: 500 }), {
    message: /no progress in erasing the results of removed objects/,
  });
});

/** The same in a split whose last step nobody takes. */
async function erasingInSplit(t: ExecutionContext) {
  const domain = await erasingSlowly(t, 600, 1500);
  const steps = Object.getOwnPropertyDescriptors(Splits.prototype);
  t.teardown(() => void Object.defineProperties(Splits.prototype, steps));
  Splits.prototype.advance = () => undefined;
  domain.node('a').actors.split(0).catch(String);
  await domain.advance(1000);
  return domain;
}

secondTier.serial('a backup does not wait for the end of a split whose child erases', async (t) => {
  t.deepEqual(secretsBelow(await lastBackup(t, await erasingInSplit(t), { wait: 500 })), []);
});

secondTier.serial('a backup without that child fails, and names the split', async (t) => {
  await t.throwsAsync(lastBackup(t, await erasingInSplit(t), { wait: 500, without: ['rooms+1of2'] }), {
    message: /is splitting, and has results of removed objects/,
  });
});

secondTier.serial('a backup in a split lacks what the child has removed, and has all else', async (t) => {
  const domain = await chat(t, 2);
  const { system, actors } = domain.node('a');
  const room = actors.of(keys.map((key) => `a private ${key}`).find((key) => actors.shardOf(key) === 1)!);
  await domain.until(room.say('a private line', 3));
  await domain.advance(35_000);
  // nobody takes the split's last step
  const steps = Object.getOwnPropertyDescriptors(Splits.prototype);
  Splits.prototype.advance = () => undefined;
  const partingAt = (at: Ref<never>) => partingShard(hostOf(at).members.get('rooms+0of2')?.replica.state);
  actors.split(0).catch(String);
  await domain.advance(1000);
  await domain.until(room.erase());
  t.is(partingAt(system), 1);
  let left = NaN;
  const folder = await lastBackup(t, domain, {
    onProgress: ({ phase, bytes, total }) => void (phase === 'copying' && (left = total - bytes)),
  }).finally(() => Object.defineProperties(Splits.prototype, steps));
  t.deepEqual([secretsBelow(folder), left], [[], 0]);
  t.like(
    readManifest(folder).logs.map(({ volumes }) => volumes?.length),
    [1, 1],
  );
  const nodes = startIn(t, [(await restoreAnew(t, folder)).directory, (await restoreAnew(t, folder)).directory]);
  t.deepEqual(new Set(await nodes[0]!.counts()), new Set([lineCount]));
  await eventually(() => nodes.every((node) => partingAt(node.system) === undefined), 'the split ends');
  t.is(await nodes[1]!.rooms.count(), keys.length);
});

secondTier.serial(
  'a removed object leaves all files within an hour, and a result for retries a day later',
  async (t) => {
    const domain = await chat(t);
    const disk = domain.disk('a') as SimulatedDisk;
    const secrets = (part = '') =>
      secretsIn(disk.files().flatMap((file) => (file.includes(part) ? disk.read(file) : [])));
    const room = domain.node('a').actors.of('a private key');
    await domain.until(callAs(room, { idempotencyKey: 'once' }).say('a private result', 1));
    await domain.until(room.say('a private line', 600));
    await domain.until(room.remind());
    await domain.advance(35_000);
    t.is(secrets('.rows').length, 3);
    await domain.until(room.erase());
    for (let minutes = 0; minutes < 60 && secrets().length > 1; minutes++) await domain.advance(60_000);
    t.deepEqual(secrets(), ['a private res']);
    await domain.advance(24 * 3_600_000);
    // a long wait skips the store's upkeep
    for (let minutes = 0; minutes < 60 && secrets().length > 0; minutes++) await domain.advance(60_000);
    t.deepEqual(secrets(), []);
  },
);
