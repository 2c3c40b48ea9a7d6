/** What holds while objects wait for their rows. */
import test from 'ava';
import { groupRef, read, spawnReplicated } from '../../../../actors/index.js';
import { watch } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { nodes, seen, started, upTo } from '../scripted.js';
import { coldProps } from './rows.js';

test("a key's calls keep their order while loads overtake each other", async (t) => {
  const { domain, lists, list } = await started(t, coldProps([0, 1, 20]));
  const calls: Promise<number>[] = [];
  for (const n of upTo(30)) {
    calls.push(lists.of('k').add(n));
    await domain.advance(n % 10 === 0 ? 200 : 1);
  }
  t.deepEqual([await domain.until(Promise.all(calls)), await list('k')], [upTo(30), upTo(30)]);
});

test('other keys go on while one waits for its state', async (t) => {
  const delays = [0];
  const { domain, act } = await started(t, coldProps(delays));
  const runs: string[] = [];
  delays[0] = 1000;
  const slow = act('slow', () => runs.push('slow'));
  await domain.advance(50);
  delays[0] = 0;
  await domain.until(act('quick', () => runs.push('quick')));
  t.deepEqual(runs, ['quick']);
  t.is(await domain.until(slow), 2);
});

secondTier('calls that reach a new coordinator before its rows are served', async (t) => {
  const { domain, lists, act, coordinator } = await started(t, coldProps([300]), { nodes });
  await domain.until(lists.of('k').add(0));
  // a takeover reads rows only for open journals, and only for those that are too large for a front
  let isOpen = false;
  const open = act('o'.repeat(400), async (ctx, { sleep }) => {
    await ctx.step('first', () => (isOpen = true));
    await sleep(1000);
  });
  await domain.until(() => isOpen);
  domain.crash(coordinator);
  t.deepEqual(await domain.until(Promise.all(upTo(3).map((n) => lists.of('k').add(n)))), [2, 3, 4]);
  await domain.until(open);
});

test('read and watch wait for a state, at a holder and elsewhere', async (t) => {
  const { domain, lists, act } = await started(t, coldProps([5]));
  const refs = domain.nodes.map(({ actors }) => actors.of('k'));
  const readAll = () => domain.until(Promise.all(refs.map((ref) => read(ref, (state) => state.join()))));
  await domain.until(lists.of('k').add(1));
  const watched = refs.map((ref) => seen(watch(ref)));
  await domain.advance(200);
  await domain.until(lists.of('k').add(2));
  t.deepEqual(await readAll(), ['1,2', '1,2']);
  await domain.until(act('k', (ctx) => ctx.remove()));
  t.deepEqual(await readAll(), ['', '']);
  await domain.advance(200);
  for (const states of watched) t.deepEqual(states, [[1], [1, 2], []]);
});

secondTier('keys and count cover more states than one fetch has', async (t) => {
  const { domain, lists } = await started(t, coldProps([0]));
  const many = upTo(1100)
    .map((n) => `m${n}`)
    .sort();
  await domain.until(Promise.all(['a', ...many, 'z'].map((key) => lists.of(key).add(0))));
  const keysWith = async (prefix: string): Promise<string[]> => {
    const keys: string[] = [];
    for await (const key of lists.keys(prefix)) keys.push(key);
    return keys;
  };
  t.deepEqual(await domain.until(Promise.all([keysWith('m'), keysWith('a'), lists.count()])), [many, ['a'], 1102]);
});

test('states and timers go through a split while calls wait for them', async (t) => {
  const { domain, lists, act, list } = await started(t, { ...coldProps([1, 10]), shards: 2 });
  const keys = [...'abcdef'];
  t.is(new Set(keys.map((key) => lists.shardOf(key))).size, 2);
  await domain.until(Promise.all(keys.map((key) => act(key, (ctx, { self }) => ctx.after(20_000, self).add(3)))));
  const addToAll = (n: number) => Promise.all(keys.map((key) => lists.of(key).add(n)));
  await domain.until(Promise.all([addToAll(1), lists.split(0), addToAll(2)]));
  await domain.advance(21_000);
  for (const key of keys) t.deepEqual(await list(key), [1, 2, 3]);
});

test('a run that waits for room for its sends loads its timers anew, as others may have gone to the disk', async (t) => {
  const { domain, act, list } = await started(t, coldProps([1]));
  const send = (bytes: number, hasTimer = false) =>
    act('k', (ctx, { system, self }) => {
      ctx.send(groupRef<Uint8Array>(system, 'sink'), new Uint8Array(bytes));
      if (hasTimer) ctx.after(100, self).add('rung');
    });
  for (const bytes of [3e6, 3e6, 3e6]) await domain.until(send(bytes));
  const waiting = send(1, true);
  await domain.advance(100);
  // too large for the front, so this is the first timer on the disk
  await domain.until(act('other', (ctx, { self }) => ctx.after(60_000, self).add('x'.repeat(400))));
  await domain.advance(100);
  spawnReplicated(domain.node('a').system, (n: number) => n + 1, 'sink', { initialState: 0 });
  await domain.until(waiting);
  await domain.advance(200);
  t.deepEqual(await list('k'), ['rung']);
});
