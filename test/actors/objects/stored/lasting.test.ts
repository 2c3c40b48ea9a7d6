/** Durable objects remember a caller's own idempotency keys for a day, on disk. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { defaultCodec } from '../../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../../actors/storage/codec/wire-format.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { read } from '../../../../actors/index.js';
import { callAs, defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import * as lasting from '../../../../actors/objects/replica/lasting-receipts.js';
import { emptyShared } from '../../../../actors/objects/replica/records/shard.js';
import { MemoryRows } from '../../../../actors/objects/replica/rows/memory.js';
import type { Rows } from '../../../../actors/objects/replica/rows/rows.js';
import { emptyStored } from '../../../../actors/objects/replica/stored/data.js';
import { StoredRows } from '../../../../actors/objects/replica/stored/stored-rows.js';
import { chance, createRandom, pick } from '../../../../transport/simulation/random.js';
import { setClockAhead } from '../../../harness/simulated-faults.js';
import { lastBackup, restoreAnew, startRestored } from '../../operations/backup/office.js';
import { ColdTablet } from '../cold/tablet.js';
import { domainOf } from '../scripted.js';
import { resultsUpTo, spawnTickets } from './paged.js';

const minute = 60_000;
const hour = 60 * minute;
const groups = { directory: 'data' };
const codec = defaultCodec(noRefs);

function spawnWallets(system: Ref<never>, props: ObjectProps = {}) {
  const bank = { isDown: false, charges: 0 };
  const wallet = defineObject({
    state: () => 0,
    methods: {
      add: (ctx, padding = 0) => (++ctx.state, padding > 0 ? 'x'.repeat(padding) : ctx.state),
      async charge(ctx, padding = 0) {
        await ctx.step('charge', () => `${++bank.charges}${'x'.repeat(padding)}`);
        if (bank.isDown) throw new Error('no receipt yet');
        return ++ctx.state;
      },
    },
  });
  const wallets = spawnObjects(system, wallet, 'wallets', { shards: 2, ...props });
  const as = (idempotencyKey: string, id = 'ann', key = 'k') =>
    callAs(wallets.of(key), { idempotencyKey, user: { id } });
  /** A call as the library's client makes it, with a key of its own or with the user's. */
  const byClient = (number: number, chosen?: string) => {
    const serial = `serial:${'c'.repeat(28)}:${number}:${number}`;
    return callAs(wallets.of('k'), { idempotencyKey: chosen ?? serial, serial, user: { id: 'ann' } }).add();
  };
  return { wallets, as, byClient, bank };
}

async function shop(t: ExecutionContext, props: ObjectProps = {}) {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: (system) => spawnWallets(system, props) });
  return { domain, ...domain.node('a').actors };
}

/** The number of messages that the durable groups of a node have had. */
function writesAt(system: Ref<never>): number {
  const members = [...hostOf(system).members.values()].filter(({ isDurable }) => isDurable);
  return members.reduce((sum, { replica }) => sum + replica.position, 0);
}

test("own keys hold for a day and then go, and the client's hold for five minutes", async (t) => {
  const { domain, as, byClient } = await shop(t);
  const own = () => domain.until(Promise.all([as('event').add(), byClient(1, 'chosen')]));
  t.deepEqual(await own(), [1, 2]);
  t.is(await domain.until(byClient(2)), 3);
  await domain.advance(7 * minute);
  t.is(await domain.until(byClient(2)), 4);
  await domain.advance(24 * hour - 8 * minute);
  t.deepEqual(await own(), [1, 2]);
  await domain.advance(20 * minute);
  t.deepEqual(await own(), [5, 6]);
});

test('a day of rest costs a few writes, and takes nothing from a key that comes during it', async (t) => {
  const { domain, as } = await shop(t);
  const { system } = domain.node('a');
  await domain.until(as('first').add());
  const before = writesAt(system);
  await domain.advance(15 * hour);
  t.is(await domain.until(as('second').add()), 2);
  await domain.advance(24 * hour - minute);
  t.is(await domain.until(as('second').add()), 2);
  await domain.advance(hour);
  const after = writesAt(system);
  t.true(after - before <= 12, `${after - before} writes`);
  await domain.advance(48 * hour);
  t.is(writesAt(system), after);
  t.is(await domain.until(as('second').add()), 3);
});

test('a clock that jumps by days ends no key', async (t) => {
  const { domain, as } = await shop(t);
  await domain.until(as('event').add());
  setClockAhead(domain, 'a', 72 * hour);
  await domain.advance(2 * hour);
  t.is(await domain.until(as('event').add()), 1);
});

test('rememberFor sets the time, and objects in memory keep five minutes', async (t) => {
  for (const props of [{ rememberFor: 5 * minute }, { durable: false }]) {
    const { domain, as } = await shop(t, props);
    await domain.until(as('event').add());
    await domain.advance(5 * minute);
    t.is(await domain.until(as('event').add()), 1);
    await domain.advance(2 * minute);
    t.is(await domain.until(as('event').add()), 2);
  }
});

test('a call that has failed halfway does not repeat its step when it is retried hours later', async (t) => {
  const { domain, as, bank } = await shop(t);
  bank.isDown = true;
  await t.throwsAsync(domain.until(as('event').charge()), { message: /no receipt yet/ });
  const before = writesAt(domain.node('a').system);
  await domain.advance(20 * hour);
  t.true(writesAt(domain.node('a').system) - before <= 8);
  bank.isDown = false;
  t.deepEqual([await domain.until(as('event').charge()), bank.charges], [1, 1]);
});

test('beyond a tenth of the disk only new own keys are refused, and one user gets half of that', async (t) => {
  const { domain, as, byClient, wallets } = await shop(t);
  domain.disk('a').capacity = 40_000_000;
  const fill = async (user: string): Promise<number> => {
    for (let count = 0; count < 100; count++) {
      const error = await domain.until(
        as(`${count}`, user, user + count)
          .add(100_000)
          .then(
            () => undefined,
            (why: Error) => why,
          ),
      );
      if (!error) continue;
      t.like(error, { code: 'busy', mayHaveTakenEffect: false });
      t.regex(error.message, /share of its disk, 4000000 bytes/);
      return count;
    }
    return Infinity;
  };
  t.deepEqual([await fill('ann'), await fill('bob'), await fill('cat')], [20, 10, 5]);
  await t.throwsAsync(domain.until(byClient(1, 'chosen')), { code: 'busy' });
  t.deepEqual(await domain.until(Promise.all([byClient(2), wallets.of('k').add()])), [1, 2]);
  await domain.until(as('0', 'ann', 'ann0').add(100_000));
  t.is(await domain.until(read(wallets.of('ann0'), Number)), 1);
  await domain.advance(25 * hour);
  t.is(await domain.until(as('new').add()), 3);
});

test('the journals of failed calls keep their part of the disk through a restart, for as long as they last', async (t) => {
  const { domain } = await shop(t);
  domain.disk('a').capacity = 40_000_000;
  const fail = (key: string): Promise<Error | undefined> => {
    const { as, bank } = domain.node('a').actors;
    bank.isDown = true;
    return t.throwsAsync(domain.until(as(key, 'ann', key).charge(100_000)));
  };
  const isFull = async (): Promise<boolean> => /share of its disk/.test(String(await fail('new')));
  // a journal counts once, however often its call is repeated
  for (let round = 0; round < 3; round++) {
    for (let key = 0; key < 10; key++) t.regex(String(await fail(`${key}`)), /no receipt yet/);
    await domain.advance(2000);
  }
  t.true(await isFull());
  domain.losePower();
  domain.start('a');
  await domain.expectConverged();
  t.true(await isFull());
  await domain.advance(20 * hour);
  for (let key = 0; key < 10; key++) t.regex(String(await fail(`${key}`)), /no receipt yet/);
  await domain.advance(20 * hour);
  t.true(await isFull());
  await domain.advance(6 * hour);
  t.false(await isFull());
});

test('keys outlast a crash of all, a split and a move', async (t) => {
  const domain = await domainOf(t, { groups, spawn: (system) => spawnTickets(system) });
  const repeatAt = async (node: string) =>
    t.deepEqual(await domain.until(domain.node(node).actors.drawAll(0, 100)), resultsUpTo(100));
  await repeatAt('a');
  await domain.advance(hour);
  domain.losePower();
  for (const name of 'abc') domain.start(name);
  await domain.expectConverged();
  await repeatAt('c');
  await domain.until(domain.node('a').actors.desks.split(0));
  await domain.join('d');
  await domain.leave('a');
  await domain.advance(hour);
  await repeatAt('d');
});

test('a backup has the keys, without the results of a removed object', async (t) => {
  const domain = await domainOf(t, { nodes: 1, groups, spawn: (system) => spawnTickets(system) });
  const { drawAll, draw, desks } = domain.node('a').actors;
  await domain.until(drawAll(0, 30));
  await domain.advance(hour);
  await domain.until(desks.of('desk 7').close());
  t.deepEqual(await domain.until(draw(7)), resultsUpTo(8)[7]);
  const backup = await lastBackup(t, domain);
  const files = readdirSync(backup, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const bytes = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))));
  t.deepEqual([bytes.includes('secret of desk 4'), bytes.includes('secret of desk 7')], [true, false]);
  const restored = await startRestored(t, [(await restoreAnew(t, backup)).directory], (system) => spawnTickets(system));
  const again = restored.node('a').actors.draw;
  await restored.advance(hour);
  t.deepEqual(await restored.until(Promise.all([again(14), again(15)])), resultsUpTo(16).slice(14));
  await t.throwsAsync(restored.until(again(7)), { code: 'conflict' });
});

test('the keys of many users take no more memory than those of a few, and leave nothing behind', async (t) => {
  const random = createRandom(1);
  const [shared, data] = [emptyShared(), emptyStored()];
  const warm = new MemoryRows(shared);
  const cold = new StoredRows(data, new ColdTablet(data.$tablet, { wait: async () => {}, complain() {} }), codec);
  const onBoth = async (work: (rows: Rows) => unknown): Promise<void> => {
    const run = (): unknown => work(cold);
    t.deepEqual(await cold.load(run, run), work(warm));
  };
  const sweep = async (tick: number): Promise<void> => {
    for (const rows of [warm, cold]) {
      const expire = (): void => lasting.expireLastingReceipts(codec, rows, tick);
      while (lasting.firstLastingEnd(rows) <= tick) await rows.load(expire, expire);
      rows.counters.tick = tick + 1;
    }
  };
  const [greedy, size] = [lasting.lastingHolderOf('greedy'), 358];
  for (let call = 0; call < 2100; call++) {
    const holder = call > 100 && call % 3 === 0 ? greedy : lasting.lastingHolderOf(`user ${call % 500}`);
    const receipt = { digest: 'd', answer: ['result', call] as const, until: warm.counters.tick + 2 };
    await onBoth((rows) => lasting.addLastingReceipt(codec, rows, holder, `id ${call}`, receipt));
    const old = `id ${call - pick(random, [1, 40, 900])}`;
    if (holder !== greedy && chance(random, 0.02)) await onBoth((rows) => lasting.lastingReceiptIn(codec, rows, old));
    if (call % 700 === 699) await sweep(warm.counters.tick);
  }
  t.deepEqual([cold.counters.lasting?.bytes, lasting.residentBytesOf(cold, greedy)], [1400 * size, 466 * size]);
  t.true(codec.encode({ ...data, $tablet: undefined }).length < 2000);
  await sweep(100);
  t.deepEqual([shared.lasting, shared.items, data.counters.lasting], [undefined, undefined, undefined]);
  t.is(data.$tablet.changes.size, 0);
});
