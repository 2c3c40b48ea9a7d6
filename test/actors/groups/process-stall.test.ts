/**
 * Processes of one machine of which one stalls, as at a breakpoint, and then goes on or is killed. The calls of
 * the others are late at worst, and a restarted process gets in.
 */
import test, { type ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  ask,
  type Context,
  flush,
  groupRef,
  type GroupsOptions,
  GroupWedged,
  isWritable,
  multicast,
  read,
  spawnReplicated,
} from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { lock, rateLimit, sharedMap } from '../../../actors/toolkit/index.js';
import { phrases } from '../../harness/phrases.js';
import { sweep } from '../../harness/tiers.js';

function add(sum: number, n: number, ctx: Context<number, number>): number {
  ctx.reply(sum + n);
  return sum + n;
}

function spawn(system: Ref<unknown>, name: string) {
  return {
    sum: spawnReplicated(system, add, 'sum', { initialState: 0, durable: false }),
    strict: spawnReplicated(system, add, 'strict', { initialState: 0, whileWedged: 'refuse', durable: false }),
    outside: groupRef<number>(system, 'sum'),
    map: sharedMap<number>(system, 'counts', { durable: false }),
    strictMap: sharedMap<number>(system, 'counts', { whileWedged: 'refuse', durable: false }),
    far: sharedMap<number>(system, 'far', { replica: name === 'a', durable: false }),
    door: lock(system, 'door'),
    limit: rateLimit(system, 'limit', { limit: 1e6, window: 60_000, exact: true }),
  };
}

async function machine(t: ExecutionContext, nodes = 2, groups: Partial<GroupsOptions> = {}) {
  const domain = await testDomain({ nodes, spawn, groups: { quorum: 'verified-deaths', ...groups } });
  t.teardown(() => domain.stop());
  await domain.advance(500);
  const sumAt = (name: string) => domain.until(read(domain.node(name).actors.sum, (sum) => sum));
  const write = (name: string, n: number) => domain.until(multicast(domain.node(name).actors.sum, n).stable);
  return { domain, sumAt, write };
}

/** One call of each kind. They add 4 to the sum and 1 to the count. */
function callAll({ sum, outside, map, door, limit }: ReturnType<typeof spawn>): Promise<unknown>[] {
  dispatch(sum, 1);
  return [
    multicast(sum, 1).stable,
    multicast(outside, 1).delivered,
    ask(sum, 1, { replies: 'one' }),
    read(sum, (state) => state, { linearizable: true }),
    flush(sum),
    map.increment('n'),
    map.fetch('n'),
    door.run(() => undefined),
    limit.take('key'),
  ];
}

for (const [halted, other] of sweep([
  ['a', 'b'],
  ['b', 'a'],
] as const)) {
  for (const end of ['resume', 'crash'] as const) {
    for (const millis of [500, 1100, 35_000]) {
      test(`calls are only late if ${halted} stalls for ${millis} ms, and then: ${end}`, async (t) => {
        const { domain, sumAt } = await machine(t);
        const { actors } = domain.node(other);
        const calls: Promise<unknown>[] = [];
        const rounds = 6;
        domain.pause(halted);
        for (let round = 0; round < rounds; round++) {
          if (round === rounds - 1) domain[end](halted);
          calls.push(Promise.allSettled(callAll(actors)).then((all) => all.filter((one) => 'reason' in one)));
          await domain.advance(millis / (rounds - 1));
        }
        t.deepEqual((await domain.until(Promise.all(calls))).flat(), []);
        if (end === 'crash') await domain.join(halted);
        await domain.until(() => isWritable(domain.node(halted).system));
        t.is(await sumAt(halted), 4 * rounds);
        t.is((await domain.until(domain.node(halted).actors.map.fetch('n')))?.value, rounds);
      });
    }
  }
}

test('a tool without a replica waits for the process that has it', async (t) => {
  const { domain } = await machine(t);
  const { far } = domain.node('b').actors;
  await domain.until(far.increment('n'));
  domain.pause('a');
  const early = far.increment('n');
  await domain.advance(35_000);
  const late = far.increment('n');
  domain.resume('a');
  t.deepEqual(await domain.until(Promise.all([early, late])), [2, 3]);
});

test('the calls of a process that has stalled and was excluded wait until it is back', async (t) => {
  const { domain, sumAt } = await machine(t);
  const { sum, map } = domain.node('b').actors;
  domain.pause('b');
  await domain.advance(5000);
  domain.resume('b');
  const calls: Promise<unknown>[] = [];
  for (let i = 0; i < 20; i++) {
    await domain.advance(i);
    calls.push(multicast(sum, 1).stable, map.increment('n'));
  }
  await domain.until(Promise.all(calls));
  t.is(await sumAt('a'), 20);
});

test("whileWedged: 'refuse' and a timeout of the caller's own do not wait for a process that stalls", async (t) => {
  const { domain } = await machine(t);
  const { strict, strictMap, sum } = domain.node('b').actors;
  domain.pause('a');
  await domain.advance(2000);
  t.throws(() => multicast(strict, 1), { instanceOf: GroupWedged });
  await t.throwsAsync(strictMap.set('n', 1), { instanceOf: GroupWedged });
  await t.throwsAsync(domain.until(ask(sum, 1, { replies: 'one', timeout: 5000 })), { name: 'AskTimedOut' });
});

for (const stall of [0, 700]) {
  test(`a process that was cut off from a running one does not outlive it, also after a stall of ${stall} ms`, async (t) => {
    const { domain, write } = await machine(t);
    const { system, actors } = domain.node('b');
    domain.partition(['a'], ['b']);
    await domain.advance(2000);
    t.throws(() => multicast(actors.sum, 1), { instanceOf: GroupWedged });
    await t.throwsAsync(actors.map.set('n', 1), { instanceOf: GroupWedged });
    await write('a', 1);
    domain.pause('b');
    await domain.advance(stall);
    domain.resume('b');
    domain.crash('a');
    await domain.advance(20_000);
    t.false(isWritable(system));
  });
}

test('the younger goes on with what it has if the older is killed 700 ms into its pause', async (t) => {
  const { domain, sumAt, write } = await machine(t);
  await write('a', 7);
  await domain.until(domain.node('a').actors.map.set('n', 7));
  domain.pause('b');
  await domain.advance(700);
  domain.crash('a');
  await domain.advance(2000);
  domain.resume('b');
  domain.start('a');
  await domain.advance(500);
  await write('b', 1);
  t.is(await domain.until(domain.node('b').actors.map.increment('n')), 8);
  await domain.expectConverged();
  t.is(await sumAt('a'), 8);
  t.regex(domain.log.join('\n'), /b warn 'sum' goes on with the state of/);
  t.notRegex(domain.log.join('\n'), phrases('operator'));
});

test('a process that was excluded does not go on beside a newcomer that stalls', async (t) => {
  const { domain, sumAt, write } = await machine(t);
  domain.pause('b');
  await domain.advance(3000);
  await domain.join('c');
  await write('c', 5);
  domain.crash('a');
  await write('c', 5);
  domain.pause('c');
  domain.resume('b');
  await domain.advance(20_000);
  t.false(isWritable(domain.node('b').system));
  domain.resume('c');
  await domain.until(() => isWritable(domain.node('b').system));
  t.is(await sumAt('b'), 10);
});

test('a process that stalled waits for the directory of the dead one, which may hold more', async (t) => {
  const { domain } = await machine(t, 2, { directory: 'data' });
  domain.pause('b');
  await domain.advance(700);
  domain.crash('a');
  domain.resume('b');
  await domain.advance(10_000);
  t.false(isWritable(domain.node('b').system));
  domain.start('a');
  await domain.expectConverged();
  t.true(isWritable(domain.node('b').system));
});

// the younger was excluded, so it has the sum only once it has fetched it anew (D24)
for (const [millis, sum] of [
  [0, 0],
  [150, 0],
  [300, 7],
] as const) {
  test(`both go on if the older is killed ${millis} ms after the younger has resumed`, async (t) => {
    const { domain, sumAt, write } = await machine(t);
    await write('a', 7);
    domain.pause('b');
    await domain.advance(3000);
    domain.resume('b');
    await domain.advance(millis);
    domain.crash('a');
    domain.start('a');
    await domain.until(() => domain.nodes.every(({ system }) => isWritable(system)));
    t.deepEqual([await sumAt('a'), await sumAt('b')], [sum, sum]);
  });
}
