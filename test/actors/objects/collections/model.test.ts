/** Keys, pages and whole collections against plain models. */
import test from 'ava';
import { decodeKeys, encodeKey } from '../../../../actors/objects/model/row-keys.js';
import { type ObjectProps, type RowKey, type RowRange, watchRange } from '../../../../actors/objects/index.js';
import { SortedPages } from '../../../../actors/objects/replica/rows/sorted-pages.js';
import { chance, createRandom, integer, pick, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { coldProps } from '../cold/rows.js';
import { fail, outcomes, seen, upTo } from '../scripted.js';
import { anyKey, anyRange, compare, listed, type Model } from './model.js';
import { type Script, started } from './shelves.js';

test('encoded keys have the natural order, and come back as they were', (t) => {
  const random = createRandom(1);
  const keys = upTo(3000).map(() => anyKey(random));
  const sorted = keys.map((key) => encodeKey(key)).sort();
  t.deepEqual(decodeKeys(sorted.join('')), keys.sort(compare));
  t.is(encodeKey(-0), encodeKey(0));
  t.is(
    encodeKey(['a\0', 1, new Date(-1)]),
    ['4', '3a\x01\x01\0', '1bff0000000000000', '2400fffffffffffff', '\0'].join(''),
    'files hold this',
  );
});

test('sorted pages are a sorted map, also for a loop that deletes', (t) => {
  const random = createRandom(1);
  const pages = new SortedPages<number>();
  const model = new Map<string, number>();
  const any = (): string => String(integer(random, 0, 5000));
  for (const round of upTo(100)) {
    for (const key of upTo(300).map(any)) {
      pages.put(key, round);
      model.set(key, round);
    }
    const span = { from: any(), to: any(), reverse: chance(random, 0.5) };
    const expected = listed([...model], { from: span.from, before: span.to, reverse: span.reverse });
    const share = pick(random, [0, 0.1, 1]);
    const found = [];
    for (const row of pages.range(span)) {
      found.push(row);
      if (chance(random, share) && model.delete(row[0])) pages.delete(row[0]);
    }
    t.is(found.join(), expected.join());
    t.is(pages.get(span.from), model.get(span.from));
  }
});

const count: Script = (ctx) => `call ${++ctx.state}`;

type Models = Record<'a' | 'ab', Model>;

interface Operation {
  readonly verb: 'set' | 'delete' | 'get' | 'list';
  readonly name: keyof Models;
  readonly key: RowKey;
  readonly range: RowRange;
}

/** A call, its result, and the rows after it. It awaits its reads only at its end. */
function anyCall(random: SimulationRandom, before: Models, value: string) {
  const operations = upTo(integer(random, 1, 10)).map((): Operation => ({
    verb: pick(random, ['set', 'set', 'delete', 'get', 'list'] as const),
    name: pick(random, ['a', 'a', 'ab'] as const),
    key: anyKey(random),
    range: anyRange(random),
  }));
  const end = chance(random, 0.7) ? 'return' : pick(random, ['throw', 'throw', 'remove', 'step', 'call', 'sleep']);
  const script: Script = async (ctx, { sleep, call }) => {
    const reads = operations.map(({ verb, name, key, range }) =>
      verb === 'list' ? ctx.collections[name].list(range) : Promise.resolve(ctx.collections[name][verb](key, value)),
    );
    if (end === 'sleep') await sleep(2);
    if (end === 'step') await ctx.step('look', () => ctx.collections.a.list());
    if (end === 'call') await call('other', count);
    if (end === 'remove') ctx.remove();
    const result = await Promise.all(reads);
    return end === 'throw' ? fail() : result;
  };
  const after = { ...before };
  const result = operations.map(({ verb, name, key, range }) => {
    if (verb === 'list') return listed(after[name], range);
    if (verb === 'get') return listed(after[name], { from: key, to: key })[0]?.[1];
    after[name] = after[name].filter(([each]) => compare(each, key) !== 0);
    if (verb === 'set') after[name] = [...after[name], [key, value]];
    return undefined;
  });
  if (end === 'throw') return { script, result: 'no', after: before };
  return { script, result, after: end === 'remove' ? { a: [], ab: [] } : after };
}

const modes: Record<string, [props: ObjectProps, padding: number]> = {
  'in memory': [{}, 0],
  'with cold rows': [coldProps(), 0],
  'on disk': [{ durable: true, snapshotEvery: 20 }, 3000],
};

for (const [mode, [props, padding]] of sweep(Object.entries(modes))) {
  for (const seed of upTo(Number(process.env['SEEDS'] ?? 1))) {
    secondTier.serial(`collections are sorted maps through crashes, ${mode}, seed ${seed}`, async (t) => {
      const random = createRandom(seed);
      const { domain, shelves, act, coordinator } = await started(t, props, {
        seed,
        groups: { limits: { cacheBytesMax: 100_000 } },
      });
      const watched = { reverse: true, limit: 4 };
      const pages = seen(watchRange(shelves.of('k'), 'a', watched));
      const history = ['[]'];
      let models: Models = { a: [], ab: [] };
      for (const round of upTo(5)) {
        const victim = await coordinator();
        const expected = [];
        const calls = [];
        for (const number of upTo(25)) {
          const { script, result, after } = anyCall(random, models, `${round}.${number}`.padEnd(padding));
          models = after;
          history.push(JSON.stringify(listed(models.a, watched)));
          expected.push(result);
          calls.push(outcomes([act(script)]));
          if (chance(random, 0.3)) await domain.advance(1);
        }
        domain.crash(victim);
        t.deepEqual((await domain.until(Promise.all(calls))).flat(), expected);
        t.deepEqual(pages.at(-1), listed(models.a, watched));
        await domain.join(victim);
        await domain.expectConverged();
      }
      let place = 0;
      for (const page of pages) {
        place = history.indexOf(JSON.stringify(page), place);
        t.true(place >= 0, 'a watcher sees only committed pages, in their order');
      }
      if (!props.durable) return;
      domain.losePower('a', 'b', 'c', 'z');
      for (const name of ['a', 'b', 'c', 'z']) domain.start(name);
      const again = seen(watchRange(domain.node('z').actors.of('k'), 'a'));
      await domain.until(() => again.length > 0);
      t.deepEqual(again, [listed(models.a)]);
    });
  }
}
