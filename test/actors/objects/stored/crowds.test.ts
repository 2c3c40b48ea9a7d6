/** Stored shards with more due letters, receipts and commits than they handle at a time. */
import test from 'ava';
import { environment } from '../../../../actors/index.js';
import { callAs, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { askingAt } from '../../groups/admin/asking.js';
import { coldProps } from '../cold/rows.js';
import { domainOf, fail, script, started, upTo } from '../scripted.js';

/** With 64 shards a method admits 64 keys in each. All keys here are in one, and `slow` waits for `open`. */
async function crowded(t: Parameters<typeof domainOf>[0], stateBytes = 0, concurrency = 64) {
  const ran: string[] = [];
  let open!: () => void;
  const gate = new Promise<void>((resolve) => (open = resolve));
  const bell = defineObject({
    state: () => '',
    methods: {
      set(ctx, millis: number, method: 'slow' | 'quick', name: string): void {
        ctx.state = 'x'.repeat(stateBytes);
        ctx.after(millis, this, { name })[method]();
      },
      cancel: (ctx, name: string) => ctx.cancel(name),
      slow: (ctx) => gate.then(() => void ran.push(ctx.key)),
      quick: () => void ran.push('quick'),
    },
  });
  const loaded = new Set<string>();
  const props = {
    ...coldProps([0], { onGet: (row) => row[0] === 's' && loaded.add(row) }),
    shards: 64,
    concurrency,
    timeLimit: 60_000,
  };
  const domain = await domainOf(t, { nodes: ['a'], spawn: (system) => spawnObjects(system, bell, 'bells', props) });
  const bells = domain.node('a').actors;
  const [other = '', ...keys] = upTo(30_000)
    .map(String)
    .filter((key) => bells.shardOf(key) === 0);
  await domain.until(Promise.all(keys.map((key) => bells.of(key).set(5000, 'slow', 'x'))));
  return { domain, bells, keys, other, ran, open, loaded };
}

secondTier('due timers wait in the store, hold back no other method, and each fire once', async (t) => {
  const { domain, bells, keys, other, ran, open, loaded } = await crowded(t);
  await domain.until(bells.of(other).set(6000, 'quick', 'x'));
  loaded.clear();
  await domain.advance(7000);
  t.deepEqual(ran.splice(0), ['quick']);
  t.true(keys.length > 400 && loaded.size <= 130, `${loaded.size} states were loaded`);
  open();
  await domain.advance(5000);
  t.deepEqual(ran.sort(), keys.sort());
});

test('fewer keys are admitted if their states are large', async (t) => {
  const { domain, loaded } = await crowded(t, 30_000, 8);
  loaded.clear();
  await domain.advance(7000);
  t.true(loaded.size >= 17 && loaded.size <= 40, `${loaded.size} states were loaded`);
});

secondTier('a key that is put off keeps its second timer when its first is cancelled', async (t) => {
  const { domain, bells, other, ran, open } = await crowded(t);
  await domain.until(Promise.all([bells.of(other).set(6000, 'slow', 'x'), bells.of(other).set(6500, 'slow', 'y')]));
  await domain.advance(7000);
  await domain.until(bells.of(other).cancel('x'));
  open();
  await domain.advance(5000);
  t.is(ran.filter((key) => key === other).length, 1);
});

secondTier('one sweep ends more receipts than one message may', async (t) => {
  const { domain, lists, replica } = await started(t, { ...coldProps([0]), rememberFor: 30_000 });
  await domain.until(
    Promise.all(upTo(1200).map((n) => callAs(lists.of(`k${n % 9}`), { idempotencyKey: `${n}` }).add(0))),
  );
  await domain.advance(45_000);
  t.is(replica().shared.receipts?.byUser.get('')?.calls.size, 1200);
  await domain.advance(20_000);
  t.is(replica().shared.receipts?.bytes, 0);
});

test('the commits of many keys share their waits for rows', async (t) => {
  const { domain, act } = await started(t, coldProps([20], { keepsAll: true }));
  const { elapsed } = environment(domain.node('a').system);
  const since = elapsed();
  await domain.until(act('first', (ctx, { self }) => ctx.after(60_000, self).add(1)));
  await domain.until(Promise.all(upTo(200).map((n) => act(`k${n}`, (ctx) => ctx.cancel('x')))));
  t.true(elapsed() - since < 1000, `${elapsed() - since} ms`);
});

test('operators see the states, timers and failed letters of a stored shard', async (t) => {
  const { domain, lists, act } = await started(t, { ...coldProps([1]), attempts: 1 });
  const broken = script(() => fail());
  await domain.until(lists.of('k').add(1));
  await domain.until(act('k', (ctx, { self }) => ctx.after(60_000, self, { name: 'bell' }).add(2)));
  await domain.until(act('k', (ctx, { self }) => upTo(150).forEach(() => ctx.after(1, self).act(broken))));
  await domain.advance(5000);
  const ask = askingAt(domain, 'a');
  const { rows, count } = await ask('lists+0of1', 'failed.list', { offset: 10 });
  t.deepEqual([new Set(rows.map(({ id }) => id)).size, count], [140, 150]);
  for (const outcome of ['done', 'unknown'])
    t.is<unknown, unknown>(await ask('lists+0of1', 'failed.remove', { id: rows[100]!.id }), outcome);
  const { actor } = await ask('lists+0of1', 'actor.get', { key: 'k' });
  t.like(actor, { failed: 149, timers: [{ name: 'bell' }] });
  t.deepEqual(environment(domain.node('a').system).codec.decode(actor!.state!), [1]);
  t.like(await ask('lists+0of1', 'actor.keys', { after: null, prefix: '' }), { keys: ['k'], hasMore: false });
});
