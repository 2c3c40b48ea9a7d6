/** Calls for a user, and calls with an idempotency key. */
import test from 'ava';
import { InvalidOption } from '../../../actors/index.js';
import { callAs, defineObject } from '../../../actors/objects/index.js';
import { testObject } from '../../../actors/testkit/index.js';
import { fail, never, nodes, outcomes, script, started, upTo } from './scripted.js';

const [ann, bob] = [{ id: 'ann' }, { id: 'bob' }];
const once = { user: ann, idempotencyKey: 'one' };

test('a method learns its user, and passes it on to other objects', async (t) => {
  const { domain, lists } = await started(t);
  const who = script((ctx) => ctx.user);
  const both = script(async (ctx, here) => [ctx.user, await here.lists.of('other').act(who)]);
  t.deepEqual(await domain.until(callAs(lists.of('k'), { user: ann }).act(both)), [ann, ann]);
  const unit = testObject(defineObject({ state: () => 0, methods: { who: (ctx) => ctx.user?.id } }));
  t.is(await callAs(unit.ref, { user: bob }).who(), 'bob');
});

test('a key takes effect once from any process, at once or after a crash and a removal', async (t) => {
  const { domain, lists, act, list, coordinator, cohorts } = await started(t, {}, { nodes });
  const add = (node: string) => callAs(domain.node(node).actors.of('k'), once).add('tea');
  t.deepEqual(await domain.until(Promise.all(nodes.map(add))), [1, 1, 1, 1]);
  t.is(await domain.until(callAs(lists.of('k'), { ...once, user: bob }).add('tea')), 2);
  t.is(await domain.until(callAs(lists.of('other'), once).add('tea')), 1);
  await domain.until(act('k', (ctx) => ctx.remove()));
  domain.crash(coordinator);
  t.deepEqual([await domain.until(add(cohorts[0])), await list('k')], [1, []]);
});

test('a key outlasts a loss of all power', async (t) => {
  for (const snapshotEvery of [1, 1000]) {
    const { domain } = await started(t, { durable: true, snapshotEvery });
    const add = () => domain.until(callAs(domain.node('z').actors.of('k'), once).add('tea'));
    await add();
    domain.losePower();
    for (const node of ['a', 'z']) domain.start(node);
    t.is(await add(), 1);
  }
});

test('the same key with other arguments is refused, and a call without a commit runs again', async (t) => {
  const { domain, lists, fails, replica } = await started(t);
  const ref = callAs(lists.of('k'), once);
  await t.throwsAsync(domain.until(ref.act(script(() => fail()))));
  t.deepEqual([await domain.until(ref.list()), replica().shared.receipts, replica().actors.size], [[], undefined, 0]);
  t.is(await domain.until(ref.add('tea')), 1);
  await fails(ref.add('milk'), 'conflict', /idempotency key/);
});

test('a repetition takes no second effect at the objects that its method has awaited', async (t) => {
  const { domain, lists, list, coordinator, cohorts } = await started(t, {}, { nodes });
  let runs = 0;
  const pay = script(async (_, here) => {
    const result = await here.lists.of('wallet').add('paid');
    return ++runs === 1 ? never : result;
  });
  void outcomes([callAs(domain.node(coordinator).actors.of('k'), once).act(pay)]);
  await domain.until(() => runs === 1);
  domain.crash(coordinator);
  await domain.advance(280_000);
  t.is(await domain.until(callAs(lists.of('k'), once).act(pay)), 1);
  t.is(await domain.until(callAs(domain.node(cohorts[0]).actors.of('k'), once).act(pay)), 1);
  t.deepEqual([await list('wallet'), runs], [['paid'], 2]);
});

test('a key is remembered for five minutes, and then its shard rests', async (t) => {
  const { domain, lists, replica } = await started(t);
  await domain.until(callAs(lists.of('early'), once).add(0));
  await domain.advance(29_000);
  const add = () => domain.until(callAs(lists.of('k'), once).add('tea'));
  await add();
  await domain.advance(299_900);
  t.is(await add(), 1);
  await domain.advance(61_000);
  t.deepEqual(replica().shared.receipts, { bytes: 0, byUser: new Map() });
  t.is(await add(), 2);
});

test("a key is remembered when its user's earlier one expires", async (t) => {
  const { domain, lists } = await started(t);
  await domain.until(callAs(lists.of('early'), once).add(0));
  await domain.advance(59_000);
  const add = () => domain.until(callAs(lists.of('k'), once).add('tea'));
  await add();
  await domain.advance(299_900);
  t.is(await add(), 1);
});

test('a full table refuses calls and forgets none, and one user cannot fill it', async (t) => {
  const { domain, lists, fails } = await started(t, { rememberBytesMax: 2000 });
  const add = (user: typeof ann, n: number) => callAs(lists.of('k'), { user, idempotencyKey: String(n) }).add(n);
  for (const n of upTo(5)) await domain.until(add(ann, n));
  await fails(add(ann, 6), 'busy', /rememberBytesMax/);
  t.deepEqual(await domain.until(Promise.all([add(ann, 1), add(bob, 1)])), [1, 6]);
});

test('bad refs, users and keys are refused at once', async (t) => {
  const { domain, lists, act } = await started(t);
  const refuses = (f: () => unknown, message: RegExp) => t.throws(f, { instanceOf: InvalidOption, message });
  refuses(() => callAs(lists as never, once), /first argument of callAs/);
  refuses(() => callAs(lists.of('k'), { user: 'ann' as never }), /user must be .*, not ‹'ann'›/);
  refuses(() => callAs(lists.of('k'), { idempotencyKey: '' }), /idempotencyKey must be/);
  refuses(() => callAs(lists.of('k'), { key: 'one' } as never), /no option 'key'/);
  const nested = act('k', (_, here) => callAs(here.lists.of('other'), once).list());
  await t.throwsAsync(domain.until(nested), { message: /leave out idempotencyKey/ });
});

test('a delayed first try does not commit behind the answer to its repetition', async (t) => {
  const { domain, lists, list } = await started(t);
  const take = script((ctx) => ctx.state.pop() ?? (ctx.key === 'throws' ? fail('empty') : 'empty'));
  for (const key of ['returns', 'throws']) {
    const tried = (isRepetition: boolean) => outcomes([callAs(lists.of(key), { ...once, isRepetition }).act(take)]);
    t.deepEqual(await domain.until(tried(true)), ['empty']);
    await domain.until(lists.of(key).add('tea'));
    t.deepEqual([await domain.until(tried(false)), await list(key)], [['empty'], ['tea']]);
  }
});

test('what failed calls have done takes bounded memory, and one user cannot take it all', async (t) => {
  const { domain, lists, replica } = await started(t, { rememberBytesMax: 10_000 });
  const pay = script(async (_, here) => (await here.lists.of('other').add(0), fail()));
  const tried = (user: typeof ann, n: number) => callAs(lists.of('k'), { user, idempotencyKey: String(n) }).act(pay);
  const ends = await domain.until(outcomes([...upTo(50).map((n) => tried(ann, n)), tried(bob, 1)]));
  const { memos, journals } = replica().shared;
  t.deepEqual([ends.slice(-2), memos.size, journals?.size], [['busy', 'no'], 6, 6]);
  t.like(await t.throwsAsync(domain.until(tried(ann, 50))), { code: 'busy', mayHaveTakenEffect: false });
  for (const _ of upTo(20)) await domain.until(outcomes([tried(ann, 1)]));
  t.deepEqual(await domain.until(outcomes([tried(bob, 2)])), ['no']);
  await domain.advance(600_000);
  t.deepEqual(await domain.until(outcomes([tried(ann, 51)])), ['no']);
});
