/** A process keeps a lock after its release. Its users notice nothing of that but the speed. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import type { LocalMember } from '../../../actors/groups/host/local-member.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain, environment } from '../../../actors/index.js';
import { advance } from '../../../actors/groups/member/lifecycle/lifecycle.js';
import type { TestDomainOptions } from '../../../actors/testkit/index.js';
import { type Hold, type Lock, lock, sharedMap, whileLeader } from '../../../actors/toolkit/index.js';
import type { LockState } from '../../../actors/toolkit/locks/state.js';
import type { Handle } from '../../../actors/toolkit/link/handle.js';
import { askingAt } from '../groups/admin/asking.js';
import { times, trio } from './trio.js';

const title = "lock 'till'";
const fenceOf = ({ fence }: Hold) => fence;
const rowOf = (tool: Pick<Lock, 'explain'>) => [...(tool.explain().summary?.[0]?.rows ?? [])][0];
const isRising = (fences: number[]) => fences.every((fence, at) => at === 0 || fence > (fences[at - 1] as number));

/** Nodes that have opened one lock. */
async function tills(t: ExecutionContext, options: Partial<TestDomainOptions<Lock>> = {}) {
  const all = await trio(t, (system) => lock(system, 'till'), options);
  const { shop, now } = all;
  const systemOf = (name: string) => shop.node(name).system;
  const leased = (name: string) => shop.until(() => environment(systemOf(name)).hasLease());
  await now(Promise.all(shop.nodes.map(({ actors }) => actors.ready())));
  /** Has a node take the lock twice, the second time without a message. Returns the last fence. */
  const keptBy = async (name: string) => {
    const { actors, system } = shop.node(name);
    await leased(name);
    await shop.advance(2);
    await now(actors.run(fenceOf));
    const before = sentBy(system);
    const fence = await now(actors.run(fenceOf));
    t.is(sentBy(system), before);
    return fence;
  };
  return { ...all, systemOf, leased, keptBy };
}

function sentBy(system: Ref<unknown>): number {
  return domain(system).statistics()['payloadBytesOut'] as number;
}

/** Counts the multicasts of these locks' processes. */
function writesOf(...locks: Lock[]): () => number {
  let writes = 0;
  for (const each of locks) {
    const { link } = each as unknown as { link: { transmit(...batch: unknown[]): void } };
    const transmit = link.transmit.bind(link);
    link.transmit = (...batch) => (writes++, transmit(...batch));
  }
  return () => writes;
}

test.serial('a process takes its lock again without a message, and each hold has a greater fence', async (t) => {
  const { shop, a, b, now, keptBy } = await tills(t);
  const fences = [await keptBy('b')];
  const writes = writesOf(b);
  for (let n = 0; n < 10; n++) {
    await shop.advance(300);
    fences.push(await now(b.run(fenceOf)));
  }
  t.is(writes(), 0);
  const loop = async () => {
    for (let n = 0; n < 2000; n++) fences.push(await b.run(fenceOf));
  };
  await now(loop());
  t.true(writes() > 0 && writes() < 20, `${writes()} writes`);
  fences.push(await now(a.run(fenceOf)));
  t.true(isRising(fences));
  await shop.expectConverged();
});

test.serial('fences grow while the clock stands still, and do not run ahead of it', async (t) => {
  const { shop, a, b, now, systemOf, leased } = await tills(t, { network: { delay: [0.001, 0.001] } });
  await leased('a');
  await leased('b');
  const fences: number[] = [];
  for (const each of [a, a, a, b, b, b, a, a, b]) fences.push(await now(each.run(fenceOf)));
  t.true(isRising(fences));
  await shop.advance(2);
  const many = await now(Promise.all(times(500, (n) => lock(systemOf('a'), `till ${n}`).run(fenceOf))));
  t.true(Math.max(...many) < (environment(systemOf('a')).now() + 2) * 1000);
});

test.serial('a free lock costs two writes if another process had it last, and one if nobody had', async (t) => {
  const { a, b, c, now, leased } = await tills(t);
  for (const name of ['a', 'b', 'c']) await leased(name);
  const writes = writesOf(a, b, c);
  const counts = [];
  for (const each of [a, b, c, a, c]) counts.push(await now(each.run(fenceOf).then(writes)));
  t.deepEqual(counts, [1, 3, 5, 7, 9]);
});

test.serial('a lock under contention costs a claim and a release for each hold', async (t) => {
  const { shop, a, b, now, leased, systemOf } = await tills(t);
  await leased('a');
  await leased('b');
  const writes = writesOf(a, b);
  const order: string[] = [];
  const loop = async (name: string, each: Lock) => {
    const work = () => new Promise<void>((resolve) => environment(systemOf(name)).after(20, resolve));
    for (let n = 0; n < 10; n++) await each.run(() => (order.push(name), work()));
  };
  await now(Promise.all([loop('a', a), loop('b', b)]));
  t.regex(order.join(''), /^((ab){10}|(ba){10})$/);
  t.true(writes() <= 40, `${writes()} writes`);
  await shop.expectConverged();
});

test.serial('tries find a kept lock free, also several at once and in any mode', async (t) => {
  const { shop, a, b, c, now, systemOf, keptBy } = await tills(t);
  const pool = (name: string) => lock(systemOf(name), 'till', { permits: 2 });
  const client = lock(systemOf('a'), 'till', { replica: false });
  await now(client.ready());
  const shared = { shared: true };
  const cases: [winners: number, tries: () => Promise<Hold | undefined>[]][] = [
    [1, () => [a.tryAcquire()]],
    [1, () => [client.tryAcquire()]],
    [1, () => [a.tryAcquire(), b.tryAcquire(), b.tryAcquire(), client.tryAcquire()]],
    [1, () => [a.tryAcquire(), b.tryAcquire(), c.tryAcquire()]],
    [3, () => [a.tryAcquire(shared), b.tryAcquire(shared), b.tryAcquire(shared)]],
    [2, () => [a.acquire(shared), a.tryAcquire(shared)]],
    [2, () => ['a', 'b', 'b'].map((name) => pool(name).tryAcquire())],
    [1, () => [lock(systemOf('c'), 'till').tryAcquire(), c.tryAcquire()]],
    [2, () => [c.tryAcquire(shared), c.tryAcquire(shared)]],
    [2, () => [c.tryAcquire(shared), a.tryAcquire(shared)]],
    [2, () => times(3, () => pool('c').tryAcquire())],
  ];
  for (const [winners, tries] of cases) {
    const last = await keptBy('c');
    const holds = (await shop.until(Promise.all(tries()), 90)).filter((hold) => hold !== undefined);
    t.is(holds.length, winners, String(tries));
    t.true(holds.every(({ fence }) => fence > last));
    await now(Promise.all(holds.map((hold) => hold.release())));
  }
  await shop.expectConverged();
});

test.serial('tries fail at once while a kept lock is in use, also behind a waiter', async (t) => {
  const { shop, a, b, c, now, keptBy } = await tills(t);
  await keptBy('c');
  const hold = await now(c.acquire());
  const waiter = a.acquire();
  await shop.advance(20);
  const tries = Promise.all([a.tryAcquire(), b.tryAcquire(), b.tryAcquire({ shared: true })]);
  t.deepEqual(await shop.until(tries, 90), [undefined, undefined, undefined]);
  t.like(rowOf(b), { 1: 'c', 2: String(hold.fence), 5: 'a' });
  await now(hold.release());
  t.true((await now(waiter)).fence > hold.fence);
});

test.serial('a keeper does not pass a waiter, of another process or of its own', async (t) => {
  const { shop, a, c, now, keptBy } = await tills(t, { network: { delay: [2, 2] } });
  await keptBy('c');
  const order: string[] = [];
  const hold = await now(c.acquire());
  const waiter = a.run(() => order.push('a'));
  await shop.advance(50);
  await now(Promise.all([waiter, hold.release().then(() => c.run(() => order.push('c')))]));
  t.deepEqual(order.splice(0), ['a', 'c']);

  await shop.advance(1200);
  const first = c.run(() => order.push('first')).then(() => c.run(() => order.push('third')));
  await shop.advance(1);
  await now(Promise.all([first, c.run(() => order.push('second'))]));
  t.deepEqual(order, ['first', 'second', 'third']);
});

test.serial('waiters get a lock one after the other, and none of them keeps it from the next', async (t) => {
  const { shop, a, b, c, now, keptBy, leased } = await tills(t);
  await keptBy('c');
  const hold = await now(c.acquire());
  await shop.advance(1200);
  const runs = [];
  for (const [name, each] of Object.entries({ b, a, c })) {
    await leased(name);
    runs.push(each.run(fenceOf));
    await shop.advance(20);
  }
  await now(hold.release());
  t.true(isRising([hold.fence, ...(await shop.until(Promise.all(runs), 90))]));
});

for (const awaits of [true, false]) {
  test.serial(`a loop that ${awaits ? 'awaits' : 'does not await'} its releases lets the event loop run`, async (t) => {
    const { c, now, keptBy, systemOf } = await tills(t);
    await keptBy('c');
    const loop = async () => {
      for (let n = 0; n < 20; n++) {
        let hasRun = false;
        const hold = await c.acquire();
        environment(systemOf('c')).soon(() => (hasRun = true));
        const released = hold.release();
        if (awaits) await released;
        await c.run(() => t.true(hasRun));
      }
    };
    await now(loop());
  });
}

test.serial('the next holder sees a write that the last one did not await', async (t) => {
  const { c, now, keptBy, systemOf } = await tills(t);
  const map = sharedMap<number>(systemOf('c'), 'sums');
  await now(Promise.all([sharedMap(systemOf('a'), 'sums').ready(), map.ready()]));
  await keptBy('c');
  const loop = async () => {
    for (let n = 0; n < 10; n++) await c.run(() => void map.set('sum', (map.get('sum') ?? 0) + 1));
  };
  await now(loop());
  t.is((await now(map.fetch('sum')))?.value, 10);
});

for (const fault of ['crash', 'leave', 'pause', 'partition'] as const) {
  test.serial(`a try gets the lock of a keeper after its ${fault}, with a greater fence`, async (t) => {
    const { shop, a, c, now, keptBy } = await tills(t);
    const last = await keptBy('c');
    if (fault === 'partition') shop.partition(['c']);
    else await shop[fault]('c');
    const [one, other] = await now(Promise.all([a.tryAcquire(), a.tryAcquire()]));
    t.true((one as Hold).fence > last);
    t.is(other, undefined);
    if (fault !== 'pause') return;
    shop.resume('c');
    t.is(await now(c.tryAcquire().catch(() => undefined)), undefined);
  });
}

for (const shared of [false, true]) {
  test.serial(`a ${shared ? 'reader' : 'writer'} that is cut off begins no hold once its lease is over`, async (t) => {
    const { shop, c, now, leased, systemOf } = await tills(t);
    const env = environment(systemOf('c'));
    await leased('c');
    await now(c.run(fenceOf, { shared }));
    shop.partition(['c']);
    await shop.until(() => !env.hasLease());
    t.true(c.status.isCurrent, 'the process has not noticed the partition');
    await t.throwsAsync(now(c.acquire({ shared })), { name: 'GroupWedged' });
  });
}

test.serial('a keeper that leaves the group to fetch its state anew begins no hold meanwhile', async (t) => {
  const { shop, c, keptBy, systemOf } = await tills(t, { network: { delay: [2, 2] } });
  await keptBy('c');
  advance(hostOf(systemOf('c')).members.get('tools.locks') as LocalMember, { kind: 'refetch' });
  await shop.advance(1);
  await t.throwsAsync(shop.until(c.acquire({ timeout: 1 })), { name: 'WaitTimedOut' });
});

test.serial('fences grow when the group has lost its state', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => system);
  const till = lock(a, 'till');
  await shop.until(() => environment(a).hasLease());
  let last = 0;
  const loop = async () => {
    for (let n = 0; n < 600; n++) last = await till.run(fenceOf);
  };
  await now(loop());
  await shop.leave('a');
  t.true((await now(lock(b, 'till').run(fenceOf))) > last);
});

test.serial('an operator takes a lock from its keeper, which begins no hold beside the next holder', async (t) => {
  const { shop, a, c, now, keptBy, systemOf } = await tills(t);
  const ask = askingAt(shop, 'b');
  await keptBy('c');
  const hold = await now(c.acquire());
  const next = a.acquire();
  await shop.advance(20);
  t.deepEqual(await ask('tools.locks', 'locks.release', { title }), ['c']);
  t.true((await shop.until(next, 90)).fence > hold.fence && hold.lost.aborted);
  await now(Promise.all([hold.release(), (await next).release()]));

  await keptBy('c');
  // the keeper acts on the notice later than the others go on
  const { listeners } = (c as unknown as Handle<LockState>).link;
  for (const listener of listeners) {
    const notice = listener.notice?.bind(listener);
    if (notice) listener.notice = (value) => environment(systemOf('c')).after(50, () => notice(value));
  }
  await ask('tools.locks', 'locks.release', { title });
  const fences: number[] = [];
  const other = a.run(({ fence }) => fences.push(fence));
  await shop.advance(20);
  await now(Promise.all([other, c.run(({ fence }) => fences.push(fence))]));
  t.true(isRising(fences));
});

test.serial('an operator sees a kept lock as kept, for a second, and a long hold as it is', async (t) => {
  const { shop, a, c, now, keptBy, systemOf } = await tills(t);
  const list = async () => (await askingAt(shop, 'b')('tools.locks', 'locks.list', null)).locks;
  await keptBy('c');
  await shop.advance(20);
  t.like(rowOf(a), { 1: 'c (kept)', 3: '' });
  t.like(await list(), [{ title, isKept: true }]);
  await shop.advance(1200);
  t.deepEqual(await list(), []);

  await keptBy('c');
  await shop.advance(700);
  const hold = await now(c.acquire());
  const began = environment(systemOf('c')).now();
  await shop.advance(3000);
  t.like(rowOf(a), { 1: 'c', 2: String(hold.fence), 3: '3.0 s' });
  const [row] = await list();
  t.falsy(row?.isKept);
  t.true(Math.abs((row?.holders[0]?.since ?? 0) - began) < 20);
  await now(hold.release());
  t.deepEqual(await list(), []);
});

test.serial('a client, a semaphore and a leader keep nothing', async (t) => {
  const { a, now, leased, systemOf } = await tills(t);
  await leased('c');
  for (const options of [{ replica: false }, { permits: 2 }]) {
    await now(lock(systemOf('c'), 'till', options).run(fenceOf));
    await now(a.ready());
    t.is(rowOf(a), undefined);
  }
  const boss = whileLeader(systemOf('c'), 'boss', () => undefined);
  await now(boss.ready());
  t.like(rowOf(boss), { 1: 'c' });
});

test.serial('without leases only readers keep a lock, and not across a stall', async (t) => {
  const { shop, a, c, now, keptBy, systemOf } = await tills(t);
  await keptBy('c');
  Object.assign(environment(systemOf('c')), { hasLease: () => false });
  await shop.advance(150);
  t.is(rowOf(a), undefined);
  await now(c.run(fenceOf).then(() => a.ready()));
  t.is(rowOf(a), undefined);

  const reader = lock(systemOf('c'), 'till', { shared: true, whileWedged: 'queue' });
  await now(reader.run(fenceOf));
  const before = sentBy(systemOf('c'));
  await shop.advance(5000);
  await now(reader.run(fenceOf));
  t.is(sentBy(systemOf('c')), before);
  shop.pause('c');
  await now(a.acquire());
  shop.resume('c');
  t.is(await now(reader.tryAcquire()), undefined);
});
