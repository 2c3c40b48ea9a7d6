/** Whatever the wall clocks do, a ttl, a delay and a window take as long as they say: never less, and not for ever. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { environment } from '../../../actors/index.js';
import { jobs, rateLimit, sharedMap, topic } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { collect, trio } from './trio.js';

const second = 1000;
const hour = 3600 * second;
const year = 365 * 24 * hour;
/** What these tests take as on time. */
const margin = 600;

interface Setting {
  /** How wrong the clock of each node is. The test may change it. */
  readonly wrong: Record<string, number>;
  readonly nodes?: number;
  readonly durable?: boolean;
  readonly client?: string;
}

/** Nodes with a map, a queue and a limit each. */
async function withClocks(t: ExecutionContext, { wrong, nodes = 3, durable = false, client }: Setting) {
  const ran: string[] = [];
  const open = (system: Ref<unknown>, name: string) => {
    const { runtime } = hostOf(system);
    const right = runtime.wall.bind(runtime);
    runtime.wall = () => right() + (wrong[name] ?? 0);
    const options = { durable, replica: name !== client };
    return {
      map: sharedMap<number>(system, 'codes', options),
      queue: jobs(system, 'calls', (id: string) => void ran.push(id), options),
      limit: rateLimit(system, 'api', { ...options, limit: 1, window: 3 * second }),
      clock: environment(system).now,
    };
  };
  const { shop, now } = await trio(t, open, { nodes, ...(durable && { groups: { directory: 'data' } }) });
  const at = (name: string) => shop.node(name).actors;
  /** Writes an entry, a job and a take under one key. */
  const begin = async (name: string, key: string, millis: number) => {
    const { map, queue, limit } = at(name);
    const [, , allowance] = await now(
      Promise.all([map.set(key, 1, { ttl: millis }), queue.add(key, { id: key, delay: millis }), limit.take(key)]),
    );
    return allowance;
  };
  /** Sends nothing, so that only the tools' own timers move the time. */
  const isOver = (name: string, key: string) => ({
    entry: !at(name).map.has(key),
    runs: ran.filter((id) => id === key).length,
  });
  const endsIn = async (name: string, key: string, millis: number) => {
    await shop.advance(millis - margin);
    t.deepEqual(isOver(name, key), { entry: false, runs: 0 }, `${key} is early`);
    await shop.advance(2 * margin);
    t.deepEqual(isOver(name, key), { entry: true, runs: 1 }, `${key} is late`);
  };
  /** Checks new deadlines: how long they take, and what the caller is told about them. */
  const keepsTime = async (name: string, key: string, reader = name) => {
    const { map, queue, limit, clock } = at(name);
    const { resetAt } = await begin(name, key, 3 * second);
    const [entry, job, again] = await now(Promise.all([map.fetch(key), queue.get(key), limit.take(key)]));
    for (const time of [resetAt, entry?.expiresAt, job?.dueAt, (job?.addedAt ?? 0) + 3 * second])
      t.true(Math.abs((time ?? 0) - clock() - 3 * second) < margin, `${name} is told a time by another clock`);
    t.false(again.allowed);
    await endsIn(reader, key, 3 * second);
    t.true((await now(limit.take(key))).allowed);
    await shop.expectConverged();
  };
  const setAll = (by: number) => shop.nodes.forEach(({ name }) => (wrong[name] = by));
  const logs = (pattern: RegExp) => t.regex(shop.log.join('\n'), pattern);
  return { shop, now, at, begin, isOver, endsIn, keepsTime, setAll, logs };
}

test.serial('after a sleep, what is due happens and the rest waits for what is left', async (t) => {
  const { shop, begin, isOver, endsIn, setAll, logs } = await withClocks(t, { wrong: {} });
  await begin('b', 'due', hour);
  await begin('b', 'not yet', 2 * hour + 3 * second);
  setAll(2 * hour);
  await shop.advance(margin);
  t.deepEqual(isOver('c', 'due'), { entry: true, runs: 1 });
  await endsIn('c', 'not yet', 3 * second - margin);
  logs(/a warn the clock has jumped ahead by 7200.0 s/);
});

secondTier.serial('clocks that are set back stop neither old deadlines nor new ones', async (t) => {
  const { shop, at, begin, endsIn, keepsTime, setAll, logs } = await withClocks(t, { wrong: {}, client: 'c' });
  await begin('b', 'old', 5 * second);
  await shop.advance(2 * second);
  setAll(-hour);
  await endsIn('b', 'old', 3 * second);
  await keepsTime('b', 'of a replica');
  await keepsTime('c', 'of a client', 'b');
  t.true(Math.abs(at('b').map.status.asOf - at('b').clock()) < 5 * second);
  logs(/b warn the clock was set back by 3600.0 s/);
});

test.serial('a clock that is set back and then put right ends nothing early', async (t) => {
  const { shop, begin, endsIn, setAll } = await withClocks(t, { wrong: {} });
  await begin('a', 'before', 4 * second);
  setAll(-year);
  await shop.advance(second);
  await begin('b', 'between', 5 * second);
  setAll(0);
  await endsIn('c', 'before', 3 * second);
  await endsIn('c', 'between', 2 * second - margin);
});

test.serial('a slow clock that is put right in steps ends nothing early', async (t) => {
  const wrong = { c: -hour };
  const { shop, begin, endsIn } = await withClocks(t, { wrong });
  await begin('c', 'slow', 4 * second);
  for (wrong.c of [-0.9 * hour, -0.6 * hour, 0]) {
    await begin('c', `at ${wrong.c}`, hour);
    await shop.advance(second / 3);
  }
  await endsIn('a', 'slow', 3 * second);
});

test.serial('a sleep counts in a group whose time is ahead', async (t) => {
  const { shop, begin, endsIn, setAll } = await withClocks(t, { wrong: { a: year, b: year, c: year } });
  await begin('b', 'slept', hour + 4 * second);
  setAll(0);
  await shop.advance(second);
  setAll(hour);
  await endsIn('b', 'slept', 3 * second);
});

for (const ahead of ['a', 'c']) {
  test.serial(`the time runs while the clock of ${ahead} is far ahead, and when that node is gone`, async (t) => {
    const { shop, keepsTime, logs } = await withClocks(t, { wrong: { [ahead]: year } });
    await keepsTime(ahead, 'first');
    await keepsTime('b', 'beside it');
    shop.crash(ahead);
    await shop.expectConverged();
    await keepsTime('b', 'after it');
    logs(/b warn a group's time is ahead of this node's clock/);
  });
}

test.serial('a joiner takes over the time of an idle group that is ahead', async (t) => {
  const { shop, begin, endsIn, keepsTime, setAll } = await withClocks(t, { wrong: { a: year }, nodes: 1 });
  await begin('a', 'old', 20 * second);
  const end = shop.now + 20 * second;
  setAll(0);
  await shop.advance(10 * second);
  shop.start('b');
  await keepsTime('b', 'at once');
  await shop.leave('a');
  await endsIn('b', 'old', end - shop.now);
});

secondTier.serial(
  'a state on disk that was written under a clock far ahead keeps time, also while it is stopped',
  async (t) => {
    const wrong = { a: year, b: year };
    const { shop, now, at, begin, endsIn, keepsTime, logs } = await withClocks(t, { wrong, nodes: 2, durable: true });
    const restart = async (millis: number) => {
      shop.losePower();
      await shop.advance(millis);
      wrong.a = wrong.b = 0;
      for (const name of ['a', 'b']) shop.start(name);
      await now(Promise.all(['a', 'b'].flatMap((name) => [at(name).map.ready(), at(name).queue.ready()])));
    };
    await begin('b', 'ahead', 3 * second);
    await restart(0);
    await endsIn('b', 'ahead', 3 * second);
    logs(/warn a group's time is ahead of this node's clock/);

    await begin('b', 'stopped', 60 * second);
    const end = shop.now + 60 * second;
    await restart(40 * second);
    await keepsTime('b', 'new');
    await endsIn('b', 'stopped', end - shop.now);
  },
);

test.serial('a state on disk loses nothing early to a start with a clock that was never set', async (t) => {
  const wrong = { a: 0 };
  const { shop, now, at, begin, isOver } = await withClocks(t, { wrong, nodes: 1, durable: true });
  await begin('a', 'kept', hour);
  for (const by of [-50 * year, 0]) {
    await shop.leave('a');
    wrong.a = by;
    shop.start('a');
    await now(at('a').map.set('other', 1));
    await shop.advance(second);
    t.deepEqual(isOver('a', 'kept'), { entry: false, runs: 0 });
  }
});

test.serial('a limit that is not exact opens again after the clock was set back', async (t) => {
  const { shop, now, setAll } = await withClocks(t, { wrong: {} });
  const limit = rateLimit(shop.node('c').system, 'quick', { limit: 1, window: second, exact: false });
  const twice = async () => [(await now(limit.take('ann'))).allowed, (await now(limit.take('ann'))).allowed];
  t.deepEqual(await twice(), [true, false]);
  setAll(-hour);
  await shop.advance(second + margin);
  t.deepEqual(await twice(), [true, false]);
  shop.partition(['c']);
  await shop.until(() => !limit.status.isCurrent);
  await shop.advance(second);
  t.deepEqual(await twice(), [true, false]);
  setAll(-2 * hour);
  await shop.advance(second + margin);
  t.deepEqual(await twice(), [true, false]);
});

test.serial('a joiner whose clock is behind the group gets no old messages of a topic', async (t) => {
  const { shop, now, setAll } = await withClocks(t, { wrong: { a: year }, nodes: 1 });
  const news = topic<string>(shop.node('a').system, 'news');
  await now(news.publish('old'));
  setAll(0);
  await shop.advance(5 * second);
  const got = collect(topic<string>(shop.start('b').system, 'news').subscribe());
  await shop.expectConverged();
  await now(news.publish('new'));
  await shop.expectConverged();
  t.deepEqual(got, ['new']);
});

test.serial('a group that is ahead keeps its time when its only holder comes back from a partition', async (t) => {
  const { shop, now, setAll } = await withClocks(t, { wrong: { c: year } });
  const alone = sharedMap<number>(shop.node('c').system, 'alone');
  await now(alone.set('code', 1, { ttl: 10 * second }));
  const [end, incarnation] = [shop.now + 10 * second, shop.node('c').id];
  setAll(0);
  shop.partition(['c']);
  await shop.advance(3 * second);
  shop.heal();
  await shop.expectConverged();
  t.not(shop.node('c').id, incarnation);
  await shop.advance(end - shop.now - margin);
  t.true(alone.has('code'));
  await shop.advance(2 * margin);
  t.false(alone.has('code'));
});
