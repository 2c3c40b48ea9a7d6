/**
 * What release 0.6.0 has stored for a program without `compatibility`. Its retries could leave out calls that had taken
 * effect, its inner calls had no user, and its transactions refused a taken unique value at once.
 */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { explain, read } from '../../../../../actors/index.js';
import * as objects from '../../../../../actors/objects/index.js';
import * as kit from '../../../../../actors/testkit/index.js';
import { stageOf } from '../../../../harness/stage.js';
import { load, needing } from '../../../../system/processes/release.js';
import { fail, never } from '../../../objects/scripted.js';
import { askingAt } from '../../../groups/admin/asking.js';
import { startFrom } from './unpacking.js';
import { copyDisks } from './voters.js';

const present = { ...objects, ...kit };
type Library = typeof present;

const groups = { directory: 'shop' };
const ann = { user: { id: 'ann' }, idempotencyKey: 'once' };

/** In the old release, each method comes to a halt or fails at its own point. In this one, nothing keeps it from its end. */
function spawnShop({ defineObject, spawnObjects }: Library, system: Ref<never>, isOld: boolean) {
  const props = { durable: true, shards: 1, timeLimit: 8000 };
  const halt = (): Promise<unknown> => (isOld ? never : Promise.resolve());
  const seen = new Set<string>();
  const failOnce = (what: string): void => void (isOld && seen.size < seen.add(what).size && fail());
  const book = defineObject({
    state: (): string[] => [],
    methods: {
      add: (ctx, entry: string): number => ctx.state.push(ctx.user ? `${entry} by ${ctx.user.id}` : entry),
      deposit(ctx): void {
        failOnce(`deposit ${ctx.key}`);
        ctx.state.push('deposit');
      },
    },
  });
  const books = spawnObjects(system, book, 'books', props);
  const order = defineObject({
    state: () => 'open',
    methods: {
      async pay(ctx): Promise<void> {
        await books.of(ctx.key).add('paid');
        failOnce(`pay ${ctx.key}`);
        await halt();
        await books.of(ctx.key).add('shipped');
        ctx.state = 'done';
      },
      async transfer(ctx): Promise<void> {
        await books.of(ctx.key).add('withdraw');
        try {
          await books.of(ctx.key).deposit();
        } catch (error) {
          await books.of(ctx.key).add('refund');
          throw error;
        }
        await halt();
        ctx.state = 'done';
      },
    },
  });
  const user = defineObject({
    state: () => '',
    unique: { name: (name) => name },
    atomic: ['swapWith', 'renameOther'],
    methods: {
      rename: (ctx, name: string): string => (ctx.state = name),
      async swapWith(ctx, other: string, its: string): Promise<void> {
        await users.of(other).rename(ctx.state);
        ctx.state = its;
      },
      async renameOther(_, other: string, name: string): Promise<void> {
        await users.of(other).rename(name);
        await halt();
      },
    },
  });
  const users = spawnObjects(system, user, 'users', props);
  return { books, users, orders: spawnObjects(system, order, 'orders', props) };
}

/** Lets release 0.6.0 work until all its methods stand still, and returns the folder with the files of its killed nodes. */
async function writeShop(t: ExecutionContext): Promise<string> {
  const old = await load<Library>('0.6.0', 'objects/index.js', 'testkit/index.js');
  const domain = await old.testDomain({ groups, spawn: (system) => spawnShop(old, system, true) });
  const { orders, users } = domain.node('a').actors;
  for (const key of ['ann', 'bob']) await domain.until(users.of(key).rename(key));
  await t.throwsAsync(domain.until(old.callAs(orders.of('keyed'), ann).pay()));
  await t.throwsAsync(domain.until(old.callAs(orders.of('refunded'), ann).transfer()));
  dispatch(orders.of('straight'), ['pay']);
  dispatch(orders.of('mixed'), ['transfer']);
  users.of('desk').renameOther('bob', 'robert').catch(String);
  await domain.advance(2000);
  const { folder } = stageOf(t);
  copyDisks(domain, folder);
  return folder;
}

needing(test, '0.6.0')(
  'journals, sends and transactions of the old defaults go on, or end in a conflict',
  async (t) => {
    const folder = await writeShop(t);
    const domain = await kit.testDomain({ nodes: [], groups, spawn: (system) => spawnShop(present, system, false) });
    t.teardown(() => domain.stop());
    await domain.advance(60_000);
    startFrom(domain, folder, groups.directory);
    await domain.expectConverged();
    const { books, orders, users } = domain.node('b').actors;
    const stateOf = async (key: string): Promise<string> => {
      const both = [read(orders.of(key), String), read(books.of(key), (entries) => entries.join(', '))];
      return (await domain.until(Promise.all(both))).join(': ');
    };

    t.is(await stateOf('straight'), 'done: paid, shipped');
    await domain.until(objects.callAs(orders.of('keyed'), ann).pay());
    t.is(await stateOf('keyed'), 'done: paid, shipped by ann');
    await t.throwsAsync(domain.until(objects.callAs(orders.of('refunded'), ann).transfer()), { message: 'no' });
    t.is(await stateOf('refunded'), 'open: withdraw, refund');

    // the old retry has deposited the money that its first attempt had refunded
    t.is(await stateOf('mixed'), 'open: withdraw, refund, deposit');
    const { rows } = await askingAt(domain, 'b')(explain(orders.of('mixed')).group, 'failed.list', { offset: 0 });
    t.is(rows.length, 1);
    t.regex(JSON.stringify(rows), /has run again, and has not repeated books.of\('mixed'\).add/);

    await domain.until(users.of('ann').swapWith('bob', 'bob'));
    const names = Promise.all(['ann', 'bob'].map((key) => read(users.of(key), String)));
    t.deepEqual(await domain.until(names), ['bob', 'ann']);
    t.is(await domain.until(users.of('cy').rename('robert')), 'robert');
  },
);
