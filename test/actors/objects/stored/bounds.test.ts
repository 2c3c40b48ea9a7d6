/** Stored shards beyond each number that bounds their memory. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { environment, multicast } from '../../../../actors/index.js';
import type { Coordinator } from '../../../../actors/objects/coordinator/coordinator.js';
import type { ObjectProps } from '../../../../actors/objects/index.js';
import { Admission } from '../../../../actors/objects/serving/admission.js';
import { emptyStored } from '../../../../actors/objects/replica/stored/data.js';
import { indexPrefixes, numberAt } from '../../../../actors/objects/replica/stored/layout.js';
import { StoredIndex } from '../../../../actors/objects/replica/stored/marks.js';
import { tabletsIn } from '../../../../actors/storage/store/keeping/stored-state.js';
import { secondTier } from '../../../harness/tiers.js';
import { coldProps } from '../cold/rows.js';
import { ColdTablet } from '../cold/tablet.js';
import { nodes, script, started, upTo } from '../scripted.js';

/** Objects whose script `slow` waits for `open`. */
async function gated(t: ExecutionContext, props: ObjectProps) {
  const begun: string[] = [];
  let open!: () => void;
  const gate = new Promise<void>((resolve) => (open = resolve));
  const slow = script((ctx) => begun.push(ctx.key) && gate);
  return { ...(await started(t, { durable: true, timeLimit: 60_000, ...props })), begun, open, slow };
}

/** The admissions of a term among 64 shards, with no bound on concurrency. It admits all keys that have room. */
function termAt(admitted: Map<string, number>, stateBytes?: number) {
  const term = new AbortController();
  const type = { shards: 64, limits: { concurrency: Infinity } };
  const onEnd = (listener: () => void) => term.signal.addEventListener('abort', listener);
  const coordinator = { onEnd, type, rows: { states: {} } };
  const admission = new Admission(coordinator as unknown as Coordinator, admitted, () => undefined);
  if (stateBytes !== undefined) admission.noteState(stateBytes);
  const leaves: (() => void)[] = [];
  while (admission.hasRoom('slow')) leaves.push(admission.admit('slow'));
  return { term, leaves };
}

test('any concurrency leaves the due keys of all shards bounded, and each shard its share', (t) => {
  for (const [budget, stateBytes] of [[4096, 10], [64, 1e6], [64]] as const) {
    const admitted = new Map<string, number>();
    const counts = upTo(64).map(() => termAt(admitted, stateBytes).leaves.length);
    t.deepEqual(counts, [budget, ...upTo(63).fill(budget / 64)]);
  }
});

test('a term that ends gives back once what it has borrowed', (t) => {
  const admitted = new Map<string, number>();
  const { term, leaves } = termAt(admitted, 10);
  term.abort();
  for (const leave of leaves.slice(100)) leave();
  t.is(termAt(admitted, 10).leaves.length, 4096);
});

secondTier('the timers of one shard use all slots, also with large states', async (t) => {
  const { domain, lists, begun, open, slow } = await gated(t, { shards: 64, concurrency: 100 });
  const keys = upTo(12_000)
    .map(String)
    .filter((key) => lists.shardOf(key) === 0);
  const set = script((ctx, { self }) => {
    ctx.state.push('x'.repeat(30_000));
    ctx.after(5000, self).act(slow);
  });
  await domain.until(Promise.all(keys.map((key) => lists.of(key).act(set))));
  await domain.advance(6000);
  t.is(begun.length, 100);
  open();
  await domain.advance(2000);
  t.deepEqual(begun.sort(), keys.sort());
});

for (const isSetBefore of [true, false]) {
  test(`a new term loads no marks of fired timers, ${isSetBefore ? 'with' : 'without'} one that waits`, async (t) => {
    const starts: number[] = [];
    const props = coldProps([0], {
      onRange: ({ from }) => from[0] === indexPrefixes.timers && starts.push(numberAt(from, 1)),
    });
    const { domain, act, list, coordinator } = await started(t, props, { nodes });
    const set = (millis: number) => domain.until(act('k', (ctx, { self }) => ctx.after(millis, self).add(millis)));
    await set(10);
    if (isSetBefore) await set(5000);
    await domain.advance(100);
    const now = environment(domain.node('z').system).now();
    domain.crash(coordinator);
    starts.length = 0;
    if (!isSetBefore) await set(5000);
    await domain.advance(6000);
    t.deepEqual(await list('k'), [10, 5000]);
    t.true(starts.length > 0 && starts.every((at) => at >= now), String(starts));
  });
}

test('a floor is not above a mark that comes during its search', async (t) => {
  const tablet = new ColdTablet(emptyStored().$tablet, { wait: () => Promise.resolve(), complain() {} });
  const index = new StoredIndex(tablet, indexPrefixes.timers, { isEmpty: () => false, hasVolume: () => true });
  const keys = tablet.keys.bind(tablet);
  tablet.keys = (range, most) => keys(range, most).finally(() => index.add(5, 'late'));
  index.add(9, 'early');
  t.is(await index.findFloor(), 5);
});

secondTier('a low inboxMax holds among more inboxes than have resident sizes', async (t) => {
  const { domain, lists, act, list, open, slow } = await gated(t, { inboxMax: 2 });
  const send = (key: string) => multicast(lists.of(key), ['act', slow]).delivered;
  // a process learns of full inboxes from its first send on
  await domain.until(act('k', (ctx, here) => ctx.send(here.lists.of('first')).add(1)));
  // if that inbox emptied later, it would leave its resident place to the last one
  await domain.advance(1000);
  for (const n of upTo(1100)) dispatch(lists.of(`${n}`), ['act', slow]);
  await domain.advance(1000);
  for (const _ of upTo(2)) await domain.until(send('last'));
  await t.throwsAsync(async () => domain.until(send('last')), { message: /'last' is full/ });
  let hasSent = false;
  void act('k', (ctx, here) => ctx.send(here.lists.of('last')).add(1)).then(() => (hasSent = true));
  await domain.advance(1000);
  t.false(hasSent);
  open();
  await domain.advance(3000);
  t.deepEqual([hasSent, await list('last')], [true, [1]]);
});

secondTier('keys() gives each key of several pages once, from the volume and from later changes', async (t) => {
  const groups = { directory: 'data', limits: { cacheBytesMax: 1024 * 1024 } };
  const { domain, lists, act } = await started(t, { durable: true }, { groups });
  const listed = async (prefix: string): Promise<string[]> => {
    const found: string[] = [];
    for await (const key of lists.keys(prefix)) found.push(key);
    return found;
  };
  // exactly one page, a little more, and pages that end early for their characters
  const counts = { a: 1024, b: 1100, ['c'.repeat(200)]: 400 };
  const keys = Object.entries(counts).flatMap(([start, count]) => upTo(count).map((n) => start + n));
  await domain.until(Promise.all(keys.map((key) => lists.of(key).add('x'.repeat(500)))));
  await domain.advance(5000);
  const [tablet] = tabletsIn(hostOf(domain.node('a').system).members.get('lists+0of1')?.replica.state);
  t.truthy(tablet?.base);
  await domain.until(Promise.all([act('b1', (ctx) => ctx.remove()), lists.of('b99x').add(1)]));
  const all = keys.with(keys.indexOf('b1'), 'b99x').sort();
  for (const prefix of ['', 'a', 'b', 'c', 'd'])
    t.deepEqual(
      await domain.until(listed(prefix)),
      all.filter((key) => key.startsWith(prefix)),
    );
});
