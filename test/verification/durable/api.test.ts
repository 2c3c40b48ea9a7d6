/** What the programs of durable actors see: options, receipts, contexts while the log is applied again, and waits. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import {
  CannotForce,
  domain,
  explain,
  flush,
  groupRef,
  GroupRefused,
  groups,
  InvalidOption,
  leave,
  multicast,
  read,
  spawnReplicated,
  type Context,
  type GroupRef,
  type ReplicatedProps,
  DiskFailed,
} from '../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';

type Lines = readonly string[];
type Shop = TestDomain<GroupRef<string, Lines>>;

const append = (lines: Lines, line: string): Lines => [...lines, line];

async function open(
  t: ExecutionContext,
  nodes: number,
  f: (lines: Lines, line: string, ctx: Context) => Lines | Promise<Lines> = append,
  props: ReplicatedProps<Lines, string> = {},
): Promise<Shop> {
  const shop = await testDomain({
    nodes,
    groups: { directory: 'data' },
    spawn: (system) => spawnReplicated(system, f, 'lines', { initialState: [], durable: true, ...props }),
  });
  t.teardown(() => shop.stop());
  return shop;
}

const put = (shop: Shop, line: string) => shop.until(multicast(shop.node('a').actors, line).durable);
const linesOf = (shop: Shop, name = 'a') => shop.until(read(shop.node(name).actors, (lines) => [...lines]));

function afterPowerCut(shop: Shop): Promise<Lines> {
  shop.losePower();
  shop.start('a');
  return linesOf(shop);
}

test('options about the disk that cannot be followed are refused with a remedy', async (t) => {
  const shop = await testDomain({ nodes: 1, spawn: () => undefined });
  t.teardown(() => shop.stop());
  const refuses = (props: object, message: RegExp) =>
    t.throws(() => spawnReplicated(shop.node('a').system, append, 'lines', props), {
      instanceOf: InvalidOption,
      message,
    });
  refuses({ durable: true }, /needs a directory/);
  refuses({ durable: 'yes' }, /true or false, not 'yes'/);
  refuses({ durable: true, order: 'fifo' }, /'total', not 'fifo'/);
  refuses({ durable: true, snapshotEvery: 0 }, /from 1, not 0/);
  refuses({ snapshotEvery: 10 }, /needs a durable actor/);
  t.throws(() => spawnReplicated(shop.node('a').system, append, 'a/b'), {
    instanceOf: InvalidOption,
    message: /'a\/b' cannot name a group: use only/,
  });
  t.throws(() => groups({ domain: 'shop', directory: '' }), { instanceOf: InvalidOption, message: /path of a folder/ });
});

test('a group in memory confirms nothing as durable', async (t) => {
  const shop = await open(t, 1, append, { durable: false });
  const refusal = { instanceOf: InvalidOption, message: /is not durable/ };
  await t.throwsAsync(put(shop, 'tea'), refusal);
  await t.throwsAsync(shop.until(multicast(groupRef<string>(shop.node('a').system, 'lines'), 'tea').durable), refusal);
});

for (const nodes of [1, 2]) {
  test(`a member that is not durable is refused by a durable group with ${nodes - 1} members`, async (t) => {
    const shop = await open(t, nodes);
    await shop.until(leave(shop.node('a').actors));
    const other = spawnReplicated(shop.node('a').system, append, 'lines', { initialState: [], durable: false });
    await t.throwsAsync(shop.until(read(other, String)), {
      instanceOf: GroupRefused,
      message: /leave out durable: false/,
    });
  });
}

test('receipts, flushes and requests wait for the slowest disk, and delivery does not', async (t) => {
  const shop = await open(t, 3);
  const { actors, system } = shop.node('a');
  const release = shop.disk('c').holdSyncs();
  const waits = [
    multicast(actors, 'tea').durable,
    flush(actors),
    multicast(groupRef<string>(system, 'lines'), 'rice').durable,
  ];
  let ended = 0;
  for (const wait of waits) void wait.then(() => (ended += 1));
  // a disk that hangs for longer than the timeout is left out
  await shop.advance(900);
  t.deepEqual(await linesOf(shop, 'c'), ['tea', 'rice']);
  t.is(ended, 0);
  t.regex(explain(actors).waiting.join('\n'), /the disks of these members: c#\d+/);
  release();
  await shop.until(Promise.all(waits));
});

for (const snapshotEvery of [1, 3, 1000]) {
  test(`time, chance, sender and position are as before, with a snapshot every ${snapshotEvery} messages`, async (t) => {
    const f = async (lines: Lines, line: string, ctx: Context) =>
      append(lines, [line, ctx.time, ctx.random(), ctx.from.id, ctx.position, ctx.view.id].join());
    const shop = await open(t, 2, f, { snapshotEvery });
    for (let i = 0; i < 11; i++) await put(shop, `line ${i}`);
    const before = await linesOf(shop);
    t.deepEqual(await afterPowerCut(shop), before);
  });
}

test('a function that runs again causes no effect and sends no message twice', async (t) => {
  const calls: string[] = [];
  const shop = await open(t, 1, (lines, line, ctx) => {
    if (line !== 'order') return append(lines, line);
    calls.push(`mine ${ctx.mine}, recovering ${String(ctx.recovering)}`);
    dispatch(ctx.self as GroupRef<string>, 'bill');
    multicast(ctx.self as GroupRef<string>, 'parcel');
    return append(lines, line);
  });
  await put(shop, 'order');
  await put(shop, 'end');
  await afterPowerCut(shop);
  await shop.expectConverged();
  t.deepEqual(await linesOf(shop), ['order', 'bill', 'parcel', 'end']);
  t.deepEqual(calls, ['mine true, recovering false', 'mine false, recovering true']);
});

test('after a graceful stop the state is whole, and no message runs again', async (t) => {
  let calls = 0;
  const shop = await open(t, 1, (lines, line) => append(lines, `${line} ${++calls}`));
  dispatch(shop.node('a').actors, 'tea');
  await shop.leave('a');
  t.deepEqual(await afterPowerCut(shop), ['tea 1']);
});

for (const millis of [200, 500]) {
  test(`no message runs again after a graceful stop during a snapshot, with syncs of ${millis} ms`, async (t) => {
    const f = (lines: Lines, line: string, ctx: Context): Lines => append(lines, ctx.recovering ? 'again' : line);
    const shop = await open(t, 1, f, { snapshotEvery: 2 });
    await shop.advance(1000);
    shop.disk('a').syncDelay = [millis, millis];
    for (const line of ['tea', 'rice', 'salt']) await put(shop, line);
    await shop.leave('a');
    t.deepEqual(await afterPowerCut(shop), ['tea', 'rice', 'salt']);
  });
}

test('all replicas of a group that resumes see its former members fail', async (t) => {
  const shop = await open(t, 2, append, {
    onView: (lines, { left }) => [...lines, ...left.map(({ name, cause }) => `${name} ${cause}`)],
  });
  await put(shop, 'tea');
  shop.losePower();
  for (const name of ['a', 'b']) shop.start(name);
  await shop.expectConverged();
  t.deepEqual(await linesOf(shop, 'b'), ['tea', 'a failed', 'b failed']);
});

test('a supervisor that resets a lone durable actor does not erase its state', async (t) => {
  const f = (lines: Lines, line: string) => {
    if (line === 'poison') throw new Error(line);
    return append(lines, line);
  };
  const shop = await open(t, 1, f, { onCrash: (_message, _error, ctx) => ctx.reset });
  await put(shop, 'tea');
  await shop.until(multicast(shop.node('a').actors, 'poison').delivered);
  await shop.advance(100);
  await put(shop, 'rice');
  t.deepEqual(await linesOf(shop), ['tea', 'rice']);
  t.deepEqual(await afterPowerCut(shop), ['tea', 'rice']);
});

test('snapshot and restore with an iterable serve the disk too', async (t) => {
  const restore = async (source: unknown) => {
    const lines: string[] = [];
    for await (const line of source as AsyncIterable<string>) lines.push(line.toUpperCase());
    return lines;
  };
  const shop = await open(t, 1, append, { snapshotEvery: 2, snapshot: (lines) => lines.values(), restore });
  for (const line of ['tea', 'rice', 'salt']) await put(shop, line);
  await shop.advance(500);
  t.deepEqual(await afterPowerCut(shop), ['TEA', 'RICE', 'salt']);
});

test('an actor goes on once its snapshot is encoded, and the old log counts until the disk has the new one', async (t) => {
  const shop = await open(t, 1, append, { snapshotEvery: 2 });
  await put(shop, 'tea');
  const release = shop.disk('a').holdSyncs();
  for (const line of ['rice', 'salt']) await shop.until(multicast(shop.node('a').actors, line).delivered);
  t.deepEqual(await linesOf(shop), ['tea', 'rice', 'salt']);
  shop.losePower();
  release();
  shop.start('a');
  t.is((await linesOf(shop))[0], 'tea');
});

secondTier('by default a log of 100,000 messages is replaced, but not in its first two seconds', async (t) => {
  let snapshots = 0;
  const snapshot = (lines: Lines): Lines => {
    snapshots += 1;
    return lines;
  };
  const shop = await open(t, 1, (lines) => lines, { snapshot, restore: (lines) => lines });
  const burst = async (): Promise<number> => {
    for (let round = 0; round < 25; round++) {
      for (let i = 0; i < 4096; i++) dispatch(shop.node('a').actors, 'tea');
      await put(shop, 'end');
    }
    return snapshots;
  };
  await shop.advance(2000);
  t.deepEqual([snapshots, await burst(), await burst()], [1, 2, 2]);
  await shop.advance(2000);
  await put(shop, 'rice');
  t.is(snapshots, 3);
});

test('a restart says for whom it waits and what an operator would give up', async (t) => {
  const shop = await open(t, 3);
  await put(shop, 'tea');
  shop.losePower();
  const { actors, system } = shop.start('c');
  await shop.advance(5000);
  const { status, why, waiting } = explain(actors);
  t.is(status, 'joining');
  t.regex(why, /forceOn\(\['c'\]\) would give up .* missing: a#1, b#2/);
  t.regex(waiting.join('\n'), /missing: a#1, b#2, for \d s/);
  t.regex(shop.log.join('\n'), /podManagementPolicy: Parallel/);
  await t.throwsAsync(shop.until(domain(system).forceOn(['a', 'c'])), { instanceOf: CannotForce });
  await shop.until(domain(system).forceOn(['c']));
  t.deepEqual(await linesOf(shop, 'c'), ['tea']);
});

test('a node that waits for the folders of others leaves at once', async (t) => {
  const shop = await open(t, 3);
  shop.losePower();
  dispatch(shop.start('c').actors, 'tea');
  await shop.advance(2000);
  const from = shop.now;
  await shop.leave('c');
  t.true(shop.now - from < 500);
});

test('a function that throws at a message that it once took stops the node, and the message survives', async (t) => {
  let isBroken = false;
  const shop = await open(t, 1, (lines, line) => {
    if (isBroken || line === 'poison') throw new Error('no database');
    return append(lines, line);
  });
  for (const line of ['poison', 'tea']) await put(shop, line);
  isBroken = true;
  await t.throwsAsync(afterPowerCut(shop), { instanceOf: DiskFailed, message: /position 2, .*no database/ });
  await shop.until(() => shop.nodes.length === 0);
  isBroken = false;
  t.deepEqual(await afterPowerCut(shop), ['tea']);
});

test('a joiner whose log leads to another state than the others have fetches theirs', async (t) => {
  const ballast = 'x'.repeat(100_000);
  const shop = await open(t, 3, (lines, line, ctx) => append(lines, ctx.recovering ? 'wrong' : line), {
    initialState: [ballast],
  });
  await put(shop, 'tea');
  shop.crash('c');
  await put(shop, 'rice');
  shop.start('c');
  t.deepEqual((await linesOf(shop, 'c')).slice(1), ['tea', 'rice']);
  t.regex(shop.log.join('\n'), /fetches the whole state/);
  await shop.expectConverged();
});
