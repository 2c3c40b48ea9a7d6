/** P10: a group that runs on an older copy of the disks does not displace what the real disks have confirmed. */
import test, { type ExecutionContext } from 'ava';
import { domain, explain, leave, multicast, read, spawnReplicated, type GroupRef } from '../../../actors/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';

type Lines = readonly string[];
type Shop = TestDomain<GroupRef<string, Lines>>;

const append = (lines: Lines, line: string): Lines => [...lines, line];
const linesOf = (shop: Shop, name: string) => shop.until(read(shop.node(name).actors, (lines) => [...lines]));
const isRunning = (shop: Shop, name: string): boolean => shop.nodes.some((node) => node.name === name);

async function put(shop: Shop, name: string, ...lines: Lines): Promise<void> {
  for (const line of lines) await shop.until(multicast(shop.node(name).actors, line).durable);
}

/** The node a confirms more after its disk was copied to b, and ends. Then b runs on that copy. */
async function runCopy(t: ExecutionContext, restarts: number): Promise<Shop> {
  const shop = await testDomain({
    nodes: 1,
    groups: { directory: 'data' },
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  t.teardown(() => shop.losePower());
  await put(shop, 'a', 'tea');
  (shop.disk('b') as SimulatedDisk).tree = (shop.disk('a') as SimulatedDisk).tree.copy();
  for (let i = 0; i < restarts; i++) {
    shop.losePower();
    shop.start('a');
    await linesOf(shop, 'a');
  }
  await put(shop, 'a', 'rice', 'salt', 'oil');
  shop.losePower();
  shop.start('b');
  t.deepEqual(await linesOf(shop, 'b'), ['tea']);
  return shop;
}

test('a node that has not restarted since the copy stops, and its remedy works', async (t) => {
  const shop = await runCopy(t, 0);
  const logs = () =>
    shop
      .disk('a')
      .files()
      .filter((file) => file.endsWith('.log'));
  const before = logs().map((file) => [file, shop.disk('a').read(file)] as const);
  shop.start('a');
  await shop.until(() => !isRunning(shop, 'a'));
  t.regex(shop.log.join('\n'), /from an older copy of the disks.* positions 2 to \d, which were durable/);
  for (const [file, bytes] of before) t.is(Buffer.compare(shop.disk('a').read(file), bytes), 0);
  shop.crash('b');
  const { system } = shop.start('a');
  await shop.advance(5000);
  await shop.until(domain(system).forceOn(['a']));
  t.deepEqual(await linesOf(shop, 'a'), ['tea', 'rice', 'salt', 'oil']);
});

for (const restarts of [1, 3]) {
  test(`a node that has restarted ${restarts} times since the copy is refused, says why, and goes on once the copy has stopped`, async (t) => {
    const shop = await runCopy(t, restarts);
    shop.start('a');
    await shop.until(() => !isRunning(shop, 'a'));
    t.regex(shop.log.join('\n'), /a error .* the running nodes are behind this directory.* stop them first/);
    t.deepEqual(await linesOf(shop, 'b'), ['tea']);
    shop.crash('b');
    shop.start('a');
    t.deepEqual(await linesOf(shop, 'a'), ['tea', 'rice', 'salt', 'oil']);
  });
}

test('a node joins the copy once its own directory is out of the way', async (t) => {
  const shop = await runCopy(t, 1);
  shop.disk('a').wipe();
  shop.start('a');
  t.deepEqual(await linesOf(shop, 'a'), ['tea']);
});

test('a member stops rather than follow others whose folder was rolled back', async (t) => {
  const shop = await testDomain({
    groups: { directory: 'data' },
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  await shop.until(leave(shop.node('c').actors));
  await put(shop, 'a', 'tea');
  const rollBack = shop.disk('a').backUp();
  await put(shop, 'a', 'rice', 'salt');
  shop.losePower();
  rollBack();
  for (const name of ['a', 'c']) shop.start(name);
  t.deepEqual(await linesOf(shop, 'a'), ['tea']);
  shop.start('b');
  await shop.until(() => !isRunning(shop, 'b'));
  t.regex(shop.log.join('\n'), /b error .* from an older copy of the disks/);
  t.throws(() => shop.stop(), { message: /DURABLE/ });
});

test('a node that was forced on stops rather than follow the log that was given up, and its remedy works', async (t) => {
  const shop = await testDomain({
    nodes: 2,
    groups: { directory: 'data', quorum: 'verified-deaths' },
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  t.teardown(() => shop.losePower());
  const forceA = async (): Promise<void> => {
    const { system } = shop.start('a');
    await shop.advance(5000);
    if (explain(shop.node('a').actors).status !== 'active') await shop.until(domain(system).forceOn(['a']));
  };
  await put(shop, 'a', 'tea');
  shop.crash('a');
  await put(shop, 'b', 'given up');
  shop.crash('b');
  await forceA();
  await put(shop, 'a', 'rice');
  shop.losePower();
  shop.start('b');
  t.deepEqual(await linesOf(shop, 'b'), ['tea', 'given up']);
  shop.start('a');
  await shop.until(() => !isRunning(shop, 'a'));
  t.regex(shop.log.join('\n'), /a error .* from a log that forceOn has given up/);
  shop.crash('b');
  await forceA();
  t.deepEqual(await linesOf(shop, 'a'), ['tea', 'rice']);
});

test('of two nodes on one backup, the one with the old options goes on although the other started first', async (t) => {
  const options = { directory: 'data', quorum: 'verified-deaths', detector: { timeout: 1000 } } as const;
  const shop = await testDomain({
    nodes: 1,
    groups: options,
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  t.teardown(() => shop.losePower());
  await put(shop, 'a', 'tea');
  shop.losePower();
  (shop.disk('b') as SimulatedDisk).tree = (shop.disk('a') as SimulatedDisk).tree.copy();
  Object.assign(options.detector, { timeout: 3000 });
  shop.start('a');
  await shop.advance(50);
  Object.assign(options.detector, { timeout: 1000 });
  shop.start('b');
  t.deepEqual(await linesOf(shop, 'b'), ['tea']);
});

test('a log of an earlier lineage does not resume its group just before the log that an operator has chosen', async (t) => {
  const groups = { directory: 'data', quorum: 'verified-deaths', detector: { timeout: 1000 } } as const;
  const shop = await testDomain({
    nodes: 2,
    groups,
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  t.teardown(() => shop.losePower());
  await put(shop, 'a', 'tea');
  shop.crash('a');
  await put(shop, 'b', 'given up');
  shop.crash('b');
  // with other options, each restart begins a new lineage
  Object.assign(groups.detector, { timeout: 2000 });
  const { system } = shop.start('a');
  await shop.advance(10_000);
  await shop.until(domain(system).forceOn(['a']));
  await put(shop, 'a', 'rice');
  shop.losePower();
  const { actors } = shop.start('b');
  await shop.until(() =>
    /a moment, in case a node that is starting brings a longer log/.test(explain(actors).waiting.join()),
  );
  shop.start('a');
  await shop.until(() => shop.log.some((line) => /a warn .* the logs in this directory join it/.test(line)));
  for (const name of 'ab') t.deepEqual(await linesOf(shop, name), ['tea', 'rice']);
});
