/** On each way into a group, a host stays outside until it lacks little. */
import test from 'ava';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { spawnObjects } from '../../../../../actors/objects/index.js';
import { Pace } from '../../../../../actors/sharding/fetching/pace.js';
import { markDamaged } from '../../../../../actors/storage/store/volumes/directory.js';
import type { StoredVolume } from '../../../../../actors/storage/store/volumes/stored-volume.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { DiskFailed } from '../../../../../actors/storage/disk/disk-failed.js';
import { must } from '../../../../../lib/assert.js';
import { phrases } from '../../../../harness/phrases.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';
import { type Arrival, doc, docBytes, docCount, filled, group } from './kit.js';

type Kit = Awaited<ReturnType<typeof filled>>;

const allBytes = docBytes * docCount;

/** A link on which each row takes so many milliseconds. */
function slowLink(rowMillis: number): (arrival: Arrival) => number {
  return ({ batch }) => rowMillis * (batch?.changes.length ?? 0);
}

/** The result gives 0 while the first group keeps its view. */
function watchViews({ host }: Kit): () => number {
  const view = (): number => must(host('a').members.get(group)?.replica.viewInfo, 'a view').id;
  const first = view();
  return () => view() - first;
}

function phaseAt({ host }: Kit, name: string): string | undefined {
  return host(name).members.get(group)?.phase.kind;
}

for (const how of sweep(['frozen', 'cut off'])) {
  secondTier.serial(`a host that was ${how} fetches what it has missed before it joins again`, async (t) => {
    const kit = await filled(t);
    const { domain, tap, write, expectWhole } = kit;
    if (how === 'frozen') domain.pause('c');
    else domain.partition(['c']);
    await domain.until(write(50));
    const views = watchViews(kit);
    tap.delay = slowLink(50);
    if (how === 'frozen') domain.resume('c');
    else domain.heal();
    await domain.until(() => tap.before + tap.joining > 0);
    await domain.until(write(1), 100);
    t.is(views(), 0);
    await expectWhole();
    t.true(tap.before > 50 * docBytes && tap.before < 55 * docBytes && tap.joining < 2 * docBytes, JSON.stringify(tap));
  });
}

secondTier.serial('an excluded host fills its vacancy, although a spare host is there', async (t) => {
  const kit = await filled(t);
  const { domain, host, write } = kit;
  for (const name of 'abcz') Object.assign(host(name).members.get('docs')?.replica.state as object, { isBulky: true });
  domain.pause('c');
  await domain.until(write(5));
  domain.start('d');
  const views = watchViews(kit);
  domain.resume('c');
  await domain.until(() => views() > 0 && phaseAt(kit, 'c') === 'active', 5000);
  t.is(phaseAt(kit, 'd'), undefined);
});

secondTier.serial('an excluded host whose place is taken does not join again', async (t) => {
  const kit = await filled(t);
  const { domain, tap, write } = kit;
  domain.pause('c');
  await domain.until(write(50));
  domain.start('d');
  await domain.until(() => phaseAt(kit, 'd') === 'active');
  const views = watchViews(kit);
  domain.resume('c');
  await domain.until(() => phaseAt(kit, 'c') === undefined);
  t.deepEqual([views(), tap.joining], [0, 0]);
});

secondTier.serial('a holder whose disk is full stays out until it has room', async (t) => {
  const kit = await filled(t);
  const { domain, tap, host, tablets, expectWhole } = kit;
  domain.disk('c').capacity = 1;
  host('c').disk?.stores.fail(must(tablets('c')[0]?.base, 'a base'), new DiskFailed('rows', 'a row is damaged', 0));
  await domain.until(() => domain.log.some((line) => line.includes('cannot take')));
  await t.throwsAsync(domain.until(() => phaseAt(kit, 'c') === 'transferring', 20_000));
  domain.disk('c').capacity = Infinity;
  await expectWhole();
  t.is(tap.joining, 0);
});

secondTier.serial('a host stays out however long its donors fail', async (t) => {
  const kit = await filled(t);
  const { domain, host, tap, expectWhole } = kit;
  await domain.leave('c');
  const failing = [host('a'), host('b')].map(({ shards: { tablets } }) => ({ tablets, volumeOf: tablets.volumeOf }));
  for (const { tablets } of failing) tablets.volumeOf = () => undefined;
  domain.start('d');
  await t.throwsAsync(domain.until(() => phaseAt(kit, 'd') !== undefined, 15_000));
  t.regex(domain.log.join(), /cannot take .* yet: .*the store is closed/);
  for (const { tablets, volumeOf } of failing) tablets.volumeOf = volumeOf;
  await expectWhole();
  t.is(tap.joining, 0);
});

secondTier.serial('writes that outrun a joiner are slowed and never stopped', async (t) => {
  const kit = await filled(t);
  const { domain, host, tap, docs, expectWhole } = kit;
  await domain.leave('c');
  tap.delay = slowLink(100);
  domain.start('d');
  let calls = 0;
  const timedCall = async (): Promise<number> => {
    const since = host('z').runtime.now();
    await domain.until(
      docs()
        .of(`other${calls++ % docCount}`)
        .put(String(calls).padEnd(docBytes)),
    );
    return host('z').runtime.now() - since;
  };
  let longest = 0;
  while (phaseAt(kit, 'd') !== 'active' && calls < 3000) {
    longest = Math.max(longest, await timedCall());
    await domain.advance(15);
  }
  t.true(calls < 3000 && longest < 1000, `${calls} calls, up to ${longest} ms`);
  await domain.advance(3000);
  t.true((await timedCall()) < 30);
  await expectWhole();
});

secondTier.serial('a joiner that finds much left goes out again to fetch it', async (t) => {
  const kit = await filled(t);
  const { domain, host, tap, write, expectWhole } = kit;
  await domain.leave('c');
  // the writes come after the donor has frozen its rows
  let written: Promise<void> | undefined;
  tap.delay = (arrival) => {
    if (written || arrival.to !== 'c') return slowLink(20)(arrival);
    written = write(4 * docCount);
    return 5000;
  };
  domain.start('c');
  await domain.until(() => phaseAt(kit, 'c') === 'transferring');
  const since = host('z').runtime.now();
  await domain.until(() => tap.joining > 0);
  await domain.until(write(1));
  t.true(host('z').runtime.now() - since < 1700);
  await expectWhole();
  t.notRegex(domain.log.join(), phrases('cannot give it'));
});

secondTier.serial('after all were killed, a host that is far behind holds up nobody for long', async (t) => {
  const { domain, tap, write, expectWhole } = await filled(t);
  domain.crash('c');
  await domain.until(write(4 * docCount));
  await domain.advance(3000);
  domain.losePower(...'abz');
  tap.delay = slowLink(20);
  for (const name of 'cabz') domain.start(name);
  await domain.until(() => tap.before + tap.joining > 0);
  await domain.until(write(1), 1700);
  await expectWhole();
});

secondTier.serial('a group that resumes keeps its second disk, however far that is behind', async (t) => {
  const kit = await filled(t);
  const { domain, tap, write } = kit;
  domain.crash('c');
  await domain.until(write(4 * docCount));
  await domain.advance(3000);
  await domain.leave('b');
  domain.losePower(...'az');
  tap.delay = slowLink(20);
  // the group would also resume without c, if that came later
  domain.disk('a').syncDelay = [20, 20];
  for (const name of 'caz') domain.start(name);
  await domain.until(() => tap.joining > 0);
  await domain.until(write(1));
  t.is(phaseAt(kit, 'c'), 'active');
});

secondTier.serial('a host that the writes outrun makes way for a faster one', async (t) => {
  const kit = await filled(t);
  const { domain, tap, write } = kit;
  await domain.leave('c');
  tap.delay = (arrival) => (arrival.to === 'd' ? slowLink(250)(arrival) : 0);
  domain.start('d');
  await domain.until(() => tap.before > 0);
  domain.start('e');
  for (let turn = 0; turn < 40 && phaseAt(kit, 'e') !== 'active'; turn++) {
    await domain.until(write(100));
    await domain.advance(3000);
  }
  t.regex(domain.log.join(), /its writes outrun this node/);
  t.is(phaseAt(kit, 'e'), 'active');
});

secondTier.serial('a prefetch that waits for its turn ends when it is not wanted', async (t) => {
  const kit = await filled(t);
  const { domain, host } = kit;
  await domain.leave('c');
  domain.start('d');
  const { prefetch } = host('d').shards.tablets.fetchRoom.permits;
  for (let i = 0; i < 2; i++) void prefetch.run(() => new Promise(() => {}));
  await domain.advance(5000);
  const ended = must(host('d').shards.routes.get(group)?.rows?.prefetch(), 'a prefetch');
  await domain.leave('d');
  t.false(await domain.until(ended, 5000));
});

secondTier.serial('a prefetch that outlasts the change lists moves the rows once', async (t) => {
  const { domain, host, tap, write, tablets, expectWhole } = await filled(t);
  await domain.leave('c');
  tap.delay = ({ batch }) => (batch ? 25_000 : 0);
  domain.start('d');
  await domain.until(() => tap.before > 0);
  await domain.until(write(12));
  await domain.advance(31_000);
  for (const name of 'ab') {
    const { runtime } = host(name);
    const wall = runtime.wall.bind(runtime);
    runtime.wall = () => wall() + 16 * 60_000;
    const volumes = tablets(name).map(
      ({ base }) => host(name).shards.tablets.volume(must(base, 'a base')) as StoredVolume,
    );
    await domain.until(Promise.all(volumes.map((volume) => volume.expire())));
    runtime.wall = wall;
  }
  tap.delay = () => 0;
  await expectWhole();
  t.true(tap.before + tap.joining < 1.2 * allBytes, JSON.stringify(tap));
});

secondTier.serial('changes beyond the room of the process cost no further rows from the donor', async (t) => {
  const { domain, host, tap, write, expectWhole } = await filled(t);
  domain.crash('c');
  await domain.until(write(80));
  domain.start('c');
  const room = Object.assign(host('c').shards.tablets.fetchRoom, { bytesMax: 50_000 });
  await domain.until(() => host('c').members.has(group));
  t.true(room.bytes <= room.bytesMax);
  await expectWhole();
  t.true(tap.before + tap.joining < 85 * docBytes, JSON.stringify(tap));
  t.is(room.bytes, 0);
  domain.losePower(...'abc');
  for (const name of 'cab') domain.start(name);
  await expectWhole();
});

secondTier.serial('a host that starts with a damaged store says so before it fetches', async (t) => {
  const { domain, host, tap, expectWhole } = await filled(t);
  const { files, path } = must(host('c').disk, 'a disk').folder;
  for (const name of files.list(path).filter((each) => each.endsWith('.rows'))) markDamaged(files, `${path}/${name}`);
  domain.crash('c');
  tap.delay = slowLink(20);
  domain.start('c');
  await domain.until(() => tap.before > 0);
  t.regex(domain.log.join(), /\.rows is damaged, so this node fetches/);
  await expectWhole();
});

secondTier.serial('the log shows how a slow transfer goes on', async (t) => {
  const { domain, tap, expectWhole } = await filled(t);
  await domain.leave('c');
  tap.delay = slowLink(300);
  domain.start('d');
  await expectWhole();
  const figures = domain.log.flatMap((line) => /([\d.]+) of about 0\.\d MB .* have arrived/.exec(line)?.[1] ?? []);
  t.true(figures.length >= 3, figures.join());
  t.deepEqual(figures, figures.toSorted());
  t.not(figures[0], figures.at(-1));
});

secondTier.serial('objects in memory answer while a joiner gets their state over a slow link', async (t) => {
  const domain = await testDomain({
    nodes: 2,
    network: { delay: [40, 40] },
    spawn: (system) => spawnObjects(system, doc, 'docs', { shards: 1 }),
  });
  t.teardown(() => domain.stop());
  const docs = domain.node('a').actors;
  for (let i = 0; i < 12; i++) await domain.until(docs.of(`k${i}`).put(String(i).padEnd(1e6)));
  const { members, runtime } = hostOf(domain.start('c').system);
  const isTransferring = () =>
    [...members.values()].some((each) => !each.sharded && each.phase.kind === 'transferring');
  await domain.until(isTransferring);
  const times: number[] = [];
  while (isTransferring()) {
    const since = runtime.now();
    await domain.until(docs.of('small').put(String(times.length)));
    times.push(runtime.now() - since);
  }
  t.true(times.length >= 4 && Math.max(...times) < 200, times.join());
  await domain.expectConverged();
});

test('a brake that has not helped ends', (t) => {
  const pace = new Pace();
  const brakes = [1, 2, 3, 4, 5, 6].map((second) => {
    pace.setBack();
    return pace.takeBrake(1000 * second);
  });
  t.deepEqual(brakes, [10, 40, 160, 160, 160, 0]);
});
