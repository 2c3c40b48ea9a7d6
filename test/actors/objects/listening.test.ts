/** `listen`: cursors that resume in any process, or give a gap. */
import test from 'ava';
import * as fc from 'fast-check';
import { RecentEvents } from '../../../actors/objects/serving/recent-events.js';
import { listen } from '../../../actors/objects/index.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import { hear } from './listening.js';
import { domainOf, fail, nodes, script, spawnLists, started, upTo } from './scripted.js';

const ignore = (): void => undefined;

test('each cursor resumes in any process, and live listeners share their items', async (t) => {
  const { domain, lists } = await started(t);
  const first = hear(lists.of('k'));
  for (const n of upTo(4)) for (const key of ['k', 'other']) await domain.until(lists.of(key).add(n));
  t.deepEqual(first.heard, ['start', 1, 2, 3, 4]);
  const all = domain.nodes.map(({ actors }) => first.cursors.map((cursor) => hear(actors.of('k'), cursor)));
  t.true(all.flat().every(({ heard, handle }) => heard.length === 0 && handle.cursor === undefined));
  const items: unknown[] = [];
  for (const _ of upTo(2)) listen(lists.of('k'), { next: (item) => items.push(item), end: ignore });
  await domain.until(lists.of('k').add(5));
  await domain.advance(50);
  for (const [had, { heard, cursors }] of all.flatMap((each) => [...each.entries()]))
    t.deepEqual([heard, cursors], [['start', ...upTo(5).slice(had)], first.cursors.slice(had)]);
  t.is(items.length, 2);
  t.is(items[0], items[1]);
});

test('a cursor that is ahead of this process gives no event twice', async (t) => {
  const { domain, lists } = await started(t);
  const near = domain.node('a').actors.of('k');
  const quick = hear(near);
  const slow = hear(lists.of('k'));
  await domain.advance(20);
  domain.partition(['z']);
  await domain.until(near.add(1));
  const moved = hear(lists.of('k'), quick.handle.cursor);
  await domain.until(near.add(2));
  t.deepEqual(slow.heard, ['start']);
  domain.heal();
  await domain.advance(1000);
  t.deepEqual(slow.heard, ['start', 1, 2]);
  t.deepEqual(moved.heard, ['start', 2]);
});

test('a cursor that cannot be resumed gives a gap, to its listener alone', async (t) => {
  const { domain, lists } = await started(t);
  const others = spawnLists(domain.node('a').system, 'a', {}, 'others');
  const good = hear(lists.of('k'));
  const foreign = [hear(lists.of('other')), hear(others.of('k'))];
  await domain.until(Promise.all([lists.of('k').add(1), others.of('k').list()]));
  const own = good.cursors[0] ?? fail();
  const counts = ['', '-1', '0.5', '1e0', '99', '9'.repeat(40)].map((count) => own.replace(/\d+$/, count));
  const texts = ['', '0', 'a\nb', 'x'.repeat(9999), ...counts, ...foreign.map(({ cursors }) => cursors[0] ?? fail())];
  const bad = texts.map((after) => hear(lists.of('k'), after));
  const resumed = hear(lists.of('k'), own);
  await domain.advance(50);
  await domain.until(lists.of('k').add(2));
  for (const { heard, cursors } of bad) {
    t.deepEqual([heard, cursors.slice(1)], [['start', 'gap', 2], good.cursors.slice(1)]);
    t.regex(cursors[0] ?? '', /^[\w.-]{1,64}$/);
  }
  for (const { heard } of [good, resumed]) t.deepEqual(heard, ['start', 1, 2]);
});

test('a cursor from before the loss of a shard gives a gap, also when the count has passed it', async (t) => {
  const { domain, lists, coordinator } = await started(t, { replicas: 1, waitForHolders: false }, { nodes });
  const first = hear(lists.of('k'));
  await domain.until(lists.of('k').add('old'));
  const { cursor } = first.handle;
  domain.crash(coordinator);
  await domain.advance(5000);
  for (const n of upTo(3)) await domain.until(lists.of('k').add(n));
  const resumed = hear(lists.of('k'), cursor);
  await domain.advance(50);
  t.deepEqual(resumed.heard, ['start', 'gap']);
  t.deepEqual(first.heard, ['start', 'old', 'gap', 1, 2, 3]);
});

test('a busy key gives its neighbours no gap', async (t) => {
  const { domain, lists, act, coordinator } = await started(t, {}, { nodes });
  const before = ['quiet', 'k', 'busy'].map((key) => ({ key, ...hear(lists.of(key)) }));
  await domain.until(lists.of('k').add(1));
  for (const _ of upTo(30)) await domain.until(act('busy', (ctx) => ctx.emit('x'.repeat(50_000))));
  const resumed = before.map(({ key, cursors }) => hear(domain.node('b').actors.of(key), cursors[0]).heard);
  await domain.advance(50);
  t.deepEqual(resumed, [['start'], ['start', 1], ['start', 'gap']]);
  // the next coordinator knows only the last events, so this needs a cursor that has advanced
  const { handle } = before[0] ?? fail();
  handle.stop();
  domain.crash(coordinator);
  await domain.until(lists.of('quiet').add(2));
  const { heard } = hear(lists.of('quiet'), handle.cursor);
  await domain.advance(50);
  t.deepEqual(heard, ['start', 2]);
});

secondTier("a coordinator has all of a key's events above its floor, in bounded memory", async (t) => {
  const recent = new RecentEvents({ last: [], count: 0 });
  const picks = await fc.sample(fc.noBias(fc.nat(9999)), { seed: 1, numRuns: 20_000 });
  const keys = picks.map((n) => (n % 2 === 0 ? `busy ${n % 6}` : String(n % 999).padEnd(500)));
  for (const [at, key] of keys.entries()) recent.add(key, 'x'.repeat(at % 97 === 0 ? 40_000 : 100));
  let kept = 0;
  for (const key of new Set(keys)) {
    const floor = recent.floorOf(key);
    const expected = keys.slice(floor).flatMap((each, at) => (each === key ? [floor + at + 1] : []));
    t.deepEqual(
      recent.after(key, floor).map(({ count }) => count),
      expected,
    );
    kept += recent.after(key, 0).length;
  }
  t.true(kept > 200 && kept < 2000, `${kept} events`);
});

secondTier('a listener gets the events that a full connection has dropped', async (t) => {
  const { domain, lists } = await started(t);
  const near = domain.node('a').actors;
  const busy = hear(lists.of('busy'));
  const { heard } = hear(lists.of('k'));
  await domain.advance(20);
  domain.pause('z');
  for (const n of upTo(20)) {
    await domain.until(near.of('busy').act(script((ctx) => ctx.emit(new Uint8Array(1_000_000)))));
    await domain.until(near.of('k').add(n));
  }
  domain.resume('z');
  await domain.advance(2000);
  t.true(busy.heard.at(-1) === 'gap');
  t.deepEqual(heard, ['start', ...upTo(20)]);
});

test("a listener that stops or throws leaves the others alone, and no cursor is ahead of its listener's events", async (t) => {
  const { domain, lists } = await started(t);
  const ref = lists.of('k');
  const ends: unknown[] = [];
  listen(ref, { start: () => fail('start'), next: () => t.fail(), end: (error) => ends.push(error?.message) });
  listen(ref, { next: () => fail('next'), end: (error) => ends.push(error?.message) });
  listen(ref, { next: () => stopped.handle.stop(), end: ignore });
  const stopped = hear(ref);
  const unstarted = hear(ref);
  const steady = hear(ref);
  unstarted.handle.stop();
  for (const n of upTo(2)) await domain.until(ref.add(n));
  await domain.leave('z');
  const late = hear(ref);
  t.deepEqual(late.heard, []);
  await domain.advance(10);
  t.deepEqual(ends, ['start', 'next']);
  t.deepEqual(
    [stopped.heard, unstarted.heard, steady.heard, late.heard],
    [['start'], [], ['start', 1, 2, 'end'], ['end']],
  );
  t.is(stopped.handle.cursor, stopped.cursors[0]);
});

test('a lost shard ends its listeners, and bad arguments are refused', async (t) => {
  const { domain, lists, coordinator } = await started(t, { replicas: 1 }, { nodes });
  const ref = lists.of('k');
  const { heard } = hear(ref);
  await domain.until(ref.add(1));
  domain.crash(coordinator);
  await domain.until(() => heard.length > 2);
  t.deepEqual(heard, ['start', 1, 'ShardLost']);
  t.throws(() => hear('k' as never), { message: /listen must be the ref/ });
  t.throws(() => listen(ref, ignore as never), { message: /a listener must be an object/ });
  for (const name of ['after', 'start', 'next', 'end'])
    t.throws(() => listen(ref, { next: ignore, end: ignore, [name]: 5 }), { message: new RegExp(`${name} must.*5`) });
});

for (const seed of sweep(upTo(4))) {
  secondTier(`readers that move between processes get each event once through kills, with seed ${seed}`, async (t) => {
    const domain = await domainOf(t, { seed, nodes, spawn: (system, node) => spawnLists(system, node) });
    const numbers = await fc.sample(fc.noBias(fc.nat(9999)), { seed, numRuns: 5000 });
    const pick = <Item>(items: readonly Item[]): Item => items[(numbers.pop() ?? fail()) % items.length] as Item;
    const lists = domain.node('z').actors;
    const keys = ['x', 'y'];
    const readers = [...keys, ...keys, ...keys].map((key) => ({ key, visits: [hear(lists.of(key))], cursor: '' }));
    let dead: string | undefined;
    const move = (reader: (typeof readers)[number]): void => {
      const { handle, cursors } = reader.visits.at(-1) ?? fail();
      handle.stop();
      reader.cursor = pick([handle.cursor, cursors.at(-1)]) ?? reader.cursor;
      const { actors } = domain.node(pick(nodes.filter((name) => name !== dead)));
      reader.visits.push(hear(actors.of(reader.key), reader.cursor));
    };
    const steady = hear(lists.of('x'));
    for (const round of upTo(3)) {
      const coordinator = (await domain.until(lists.of('x').act(script((_, { node }) => node)))) as string;
      const calls: Promise<unknown>[] = [];
      for (const step of upTo(60)) {
        calls.push(lists.of(pick(keys)).add(100 * round + step));
        move(pick(readers));
        await domain.advance(pick([0.1, 0.3, 1, 3, step > 20 ? 200 : 0.5]));
        if (step !== 20) continue;
        dead = pick([coordinator, pick(['a', 'b', 'c'])]);
        domain.crash(dead);
      }
      await domain.until(Promise.all(calls));
      domain.start(dead ?? fail());
      dead = undefined;
      await domain.expectConverged();
    }
    for (const reader of readers) move(reader);
    await domain.advance(500);
    for (const { key, visits } of [...readers, { key: 'x', visits: [steady] }]) {
      const events = visits.flatMap(({ heard }) => heard).filter((each) => each !== 'start' && each !== 'end');
      t.deepEqual(events, await domain.until(lists.of(key).list()));
    }
  });
}
