/** What the last release has stored before its switch: memos of inner calls without a journal, and failed sends. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { callAs } from '../../../actors/objects/index.js';
import type { Shared } from '../../../actors/objects/replica/records/shard.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';
import type { TestDomain } from '../../../actors/testkit/index.js';
import { needing } from '../../system/processes/release.js';
import { type Library, type Program, upgraded } from '../groups/deploying/last-release.js';
import { askingAt } from '../groups/admin/asking.js';
import { thawedShard } from './cold/thaw.js';
import { fail, type Lists, never, outcomes, script, spawnLists, upTo } from './scripted.js';

const withRelease = needing(test.serial, '0.5.0');
const group = 'lists+0of1';
const program: Program<Lists> = {
  nodes: 1,
  spawn: (system, node, library) => spawnLists(system, node, { durable: true, attempts: 1 }, 'lists', library),
};

/** Starts this tree from what the last release has left after the `work`. */
async function after(t: ExecutionContext, work: (lists: Lists, old: TestDomain<Lists>, library: Library) => unknown) {
  const domain = await upgraded(program, async (old, library) => {
    await work(old.node('a').actors, old, library);
    await old.advance(1000);
  });
  t.teardown(() => domain.stop());
  const lists = domain.node('a').actors;
  const ask = askingAt(domain, 'a');
  const failed = () => ask(group, 'failed.list', { offset: 0 });
  const retry = async (action: 'failed.retry' | 'failed.afresh' = 'failed.retry'): Promise<void> => {
    const { rows } = await failed();
    t.is(rows.length, 1);
    await ask(group, action, { id: rows[0]!.id });
    await domain.advance(1000);
  };
  return { domain, lists, failed, retry, list: (key: string) => domain.until(lists.of(key).list()) };
}

withRelease('an operator can run such a send afresh', async (t) => {
  let runs = 0;
  const job = script(async (_, { lists }) => {
    await lists.of('to').add(++runs);
    if (runs === 1) fail();
  });
  const { retry, list } = await after(t, (lists) => dispatch(lists.of('k'), ['act', job]));
  await retry('failed.afresh');
  t.deepEqual(await list('to'), [1, 2]);
});

withRelease('such memos book nothing twice if the calls come in another order', async (t) => {
  let runs = 0;
  const tea = script((ctx) => (runs === 1 ? fail() : ctx.state.push('tea')));
  const cake = script((ctx) => ctx.state.push('cake'));
  const job = script((_, { lists }) =>
    Promise.all((++runs === 2 ? [cake, tea] : [tea, cake]).map((each) => lists.of('to').act(each))),
  );
  const { retry, list } = await after(t, (lists) => dispatch(lists.of('k'), ['act', job]));
  await retry();
  t.deepEqual(await list('to'), ['cake']);
  await retry();
  t.deepEqual(await list('to'), ['cake', 'tea']);
});

withRelease('a conflict with such a memo fails no retry, although its reply comes after the run', async (t) => {
  let runs = 0;
  const tea = script((ctx) => (runs === 1 ? fail() : ctx.state.push('tea')));
  const cake = script((ctx) => ctx.state.push('cake'));
  const job = script((_, { lists, sleep }) => {
    const calls = (++runs === 2 ? [cake, tea] : [tea, cake]).map((each) => lists.of('to').act(each));
    return Promise.all([...calls, runs === 2 && sleep(50).then(() => fail())]);
  });
  const { lists, retry, list } = await after(t, (old) => dispatch(old.of('k'), ['act', job]));
  void lists.of('to').act(script((_, { sleep }) => sleep(500)));
  await retry();
  await retry();
  t.deepEqual(await list('to'), ['cake', 'tea']);
});

withRelease('a repetition after the switch gets the answers of its try before it', async (t) => {
  let runs = 0;
  const pay = script(async (_, here) => {
    const isUnused = (await here.lists.of('voucher').list()).length === 0;
    await here.lists.of(isUnused ? 'voucher' : 'card').add(1);
    return ++runs === 1 ? never : here.lists.of('to').add(1);
  });
  const { domain, lists, list } = await after(t, (old, _, library) => {
    void outcomes([library.callAs(old.of('k'), { idempotencyKey: 'one' }).act(pay)]);
  });
  await domain.until(callAs(lists.of('k'), { idempotencyKey: 'one', isRepetition: true }).act(pay));
  await domain.advance(1000);
  t.deepEqual([runs, await list('voucher'), await list('card')], [2, [1], []]);
  // the first run might still make the last call
  const state = thawedShard(hostOf(domain.node('a').system).members.get(group)?.replica.state) as ShardState;
  t.is([...(state.shared as Shared).memos.values()].filter(({ ticket }) => ticket).length, 1);
});

withRelease('the removal of an object erases such failed sends, however many others there are', async (t) => {
  const failing = script(() => fail());
  const { domain, lists, failed } = await after(t, async (old, kit) => {
    for (const n of upTo(520)) dispatch(old.of(n <= 510 ? 'k2' : 'k'), ['act', failing]);
    await kit.advance(5000);
  });
  await domain.advance(2000);
  t.like(await failed(), { count: 520 });
  await domain.until(lists.of('k').act(script((ctx) => ctx.remove())));
  await domain.advance(300);
  t.like(await failed(), { count: 510 });
});
