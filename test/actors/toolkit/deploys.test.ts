/** Deploys that change the options of maps and limits, in the test kit. */
import test, { type ExecutionContext } from 'ava';
import { BoundsClaims } from '../../../actors/toolkit/link/bounds.js';
import {
  rateLimit,
  type RateLimitOptions,
  type SharedMap,
  sharedMap,
  type SharedMapOptions,
} from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { times, trio } from './trio.js';

const onDisk = { groups: { directory: 'data' } } as const;

/** Three nodes that have opened nothing yet. */
async function bare(t: ExecutionContext, options = {}) {
  const all = await trio(t, (system) => system, options);
  const { shop, now } = all;
  const map = async (node: string, given: SharedMapOptions<number> = {}) => {
    const opened = sharedMap(shop.node(node).system, 'm', { durable: false, ...given }) as SharedMap<number>;
    await now(opened.ready());
    return opened;
  };
  const limit = (node: string, given: RateLimitOptions) => rateLimit(shop.node(node).system, 'api', given);
  /** How many of ten entries an empty map keeps, and how many it refuses. */
  const room = async (of: SharedMap<number>) => {
    await now(of.clear());
    const results = await now(Promise.allSettled(times(10, (n) => of.set(String(n), n))));
    return [of.size, results.filter(({ status }) => status === 'rejected').length];
  };
  const restart = async () => {
    shop.losePower();
    for (const name of ['a', 'b', 'c']) shop.start(name);
    await shop.expectConverged();
  };
  return { ...all, map, limit, room, restart };
}

for (const [kind, options] of Object.entries({
  'a map': {},
  'a map for both sides of a cut': { whenCut: 'both' },
} as const)) {
  test.serial(
    `${kind} has the limits of the newest process that gives them, and loses them with the last`,
    async (t) => {
      const { shop, map, room, now } = await bare(t);
      const observer = await map('c', options);
      const old = await map('a', { ...options, maxEntries: 2, whenFull: 'evict' });
      t.deepEqual(await room(observer), [2, 0]);
      const raised = await map('b', { ...options, maxEntries: 5 });
      t.deepEqual(await room(observer), [5, 0]);
      await now(old.close());
      t.deepEqual(await room(observer), [5, 5]);
      await map('a', options);
      t.deepEqual(await room(observer), [5, 5]);
      await now(raised.close());
      t.deepEqual(await room(observer), [10, 0]);
      await shop.expectConverged();
    },
  );
}

test.serial('a lower limit of a map evicts at once, or refuses growth and keeps the entries', async (t) => {
  const { map, room, now, fails } = await bare(t);
  const old = await map('a');
  await room(old);
  await map('b', { maxBytes: 5, replica: false });
  await fails(old.set('more', 1), 'ToolFull', /maxBytes is 5/);
  t.is(old.size, 10);
  const lowered = await map('c', { maxEntries: 3, maxBytes: 1000, whenFull: 'evict' });
  await now(lowered.fetch(''));
  t.deepEqual([...lowered.keys()], ['7', '8', '9']);
});

for (const replica of [true, false]) {
  secondTier.serial(`an old process with replica: ${replica} leaves no limit of a map behind`, async (t) => {
    const { shop, map, room, now } = await bare(t);
    const observer = await map('c');
    const old = await map('a', { maxEntries: 2, replica });
    await map('b', { maxEntries: 5 });
    shop.partition(['a']);
    await shop.advance(15_000);
    shop.heal();
    await now(old.ready());
    t.deepEqual(await room(observer), [5, 5], 'it has rejoined');
    shop.crash('a');
    shop.start('a');
    await map('a', { maxEntries: 2, replica });
    t.deepEqual(await room(observer), [2, 8], 'it has restarted');
    shop.crash('a');
    await shop.expectConverged();
    t.deepEqual(await room(observer), [5, 5]);
  });
}

secondTier.serial(
  'after a restart a durable map has the limits of the new program, from its first write on',
  async (t) => {
    const { shop, map, room, restart, now } = await bare(t, onDisk);
    const deploy = async (options: SharedMapOptions<number>) => {
      await restart();
      const [a] = shop.nodes.map(({ system }) => sharedMap<number>(system, 'm', { ...options, durable: true }));
      return a as SharedMap<number>;
    };
    t.deepEqual(await room(await deploy({ maxEntries: 2, whenFull: 'evict' })), [2, 0]);
    const unlimited = await deploy({});
    await now(unlimited.set('more', 1));
    t.deepEqual([...unlimited.keys()], ['8', '9', 'more']);
    t.deepEqual(await room(await deploy({ maxEntries: 4 })), [4, 6]);
    t.deepEqual(await room(await map('a', { durable: true })), [4, 6]);
  },
);

test.serial('in a log, the limits of a client of 0.2.0 last while it does, and other keys stay', (t) => {
  const claims = new BoundsClaims<{ max: number; paused?: boolean }>({ max: 9 });
  const none = { 'claim of new': { given: {}, since: 1 } } as object;
  let bounds = claims.grant({ max: 2, paused: true, ...none }, ['old', 'new']);
  t.like(bounds, { max: 2, paused: true });
  [bounds] = claims.bind(bounds, { max: 3 }, 'later');
  t.like((bounds = claims.drop(bounds, new Set(['old']))), { max: 3 });
  t.deepEqual(claims.drop(bounds, new Set(['later'])), { max: 9, paused: true, ...none });
});

test.serial('a changed ttl holds for later writes, and touch gives it to the others', async (t) => {
  const { shop, map, now } = await bare(t);
  const [old, brief] = [await map('a', { ttl: 5000 }), await map('b', { ttl: 1000 })];
  await now(old.setMany(['left', 'touched', 'kept', 'written'].map((key) => [key, 1])));
  await now(Promise.all([brief.touch('touched'), brief.set('written', 2), brief.touch('kept', { ttl: Infinity })]));
  await shop.advance(1500);
  t.deepEqual([...old.keys()], ['left', 'kept']);
  await shop.advance(5000);
  t.deepEqual([...old.keys()], ['kept']);
});

for (const durable of [true, false]) {
  test.serial(`a map that gets durable: ${durable} is refused, and moves under a new name`, async (t) => {
    const { shop, map, now, fails } = await bare(t, onDisk);
    await now((await map('a', { durable: !durable })).set('tea', 3, { ttl: 60_000 }));
    const { system } = shop.node('b');
    const refused = sharedMap(system, 'm', { durable });
    await fails(refused.set('rum', 1), 'GroupRefused', /durable: false.* a new name/);
    t.throws(() => refused.get('tea'), { name: 'GroupRefused' });
    const [from, to] = [await map('b', { durable: !durable }), sharedMap(system, 'm-2', { durable })];
    await now(to.setMany(from));
    t.is(to.get('tea'), 3);
  });
}

for (const [kind, options] of Object.entries({ exact: {}, inexact: { exact: false }, remote: { replica: false } })) {
  secondTier.serial(
    `a limit that is ${kind} follows a changed window and limit in the windows that are open`,
    async (t) => {
      const { shop, limit, now } = await bare(t);
      const old = limit('a', { limit: 2, window: 3_600_000 });
      const { resetAt } = await now(old.take('ann', { cost: 2 }));
      await now(old.take('bob', { cost: 2 }));
      const brief = limit('b', { ...options, limit: 2, window: 10_000 });
      await now(brief.ready());
      t.like(await now(brief.take('ann')), { allowed: false, resetAt: resetAt - 3_590_000 });
      t.like(await now(limit('b', { ...options, limit: 3, window: 10_000 }).take('ann')), { allowed: true, used: 3 });
      await shop.advance(10_000);
      t.like(await now(brief.get('bob')), { allowed: true, used: 0 });
      t.like(await now(limit('b', { ...options, limit: 2 }).get('bob')), {
        used: 2,
        resetAt: (await now(old.get('bob'))).resetAt,
      });
      t.like(await now(brief.take('bob')), { allowed: true, used: 1 });
      await now(brief.ready());
      t.like(await now(old.take('bob')), { allowed: true, used: 2 });
      await shop.advance(20_000);
      t.like(await now(old.take('bob')), { allowed: false });
      await now(limit('c', { limit: 1 }).ready());
      await shop.expectConverged();
    },
  );
}

secondTier.serial('a durable limit follows a shorter window and more keys after a restart', async (t) => {
  const { shop, limit, now, restart, fails } = await bare(t, onDisk);
  const open = (options: Partial<RateLimitOptions>) =>
    ['a', 'b', 'c'].map((node) => limit(node, { limit: 1, durable: true, ...options }))[0]!;
  const old = open({ window: 3_600_000, maxKeys: 1 });
  await now(old.take('ann'));
  await fails(old.take('bob'), 'ToolFull');
  await restart();
  const changed = open({ window: 30_000 });
  t.like(await now(Promise.all([changed.take('ann'), changed.take('bob')])), [{ allowed: false }, { allowed: true }]);
  await shop.advance(30_000);
  t.like(await now(changed.take('ann')), { allowed: true });
});

test.serial('a limit says that it counts apart from processes with another durable', async (t) => {
  const { shop, limit, now } = await bare(t, onDisk);
  const warnings = () => shop.log.filter((line) => line.includes("another 'durable'"));
  await now(limit('a', { limit: 5 }).take('ann'));
  await now(limit('b', { limit: 5 }).take('ann'));
  await now(rateLimit(shop.node('b').system, 'logins', { limit: 5, durable: true }).take('ann'));
  t.deepEqual(warnings(), []);
  t.like(await now(limit('c', { limit: 5, durable: true }).take('ann')), { used: 1 });
  t.regex(warnings().join(), /rate limit 'api'.*count apart/);
});

test.serial('prolong keeps a window open, and neither shortens nor opens one', async (t) => {
  const { shop, limit, now, fails } = await bare(t);
  const api = limit('a', { limit: 1, window: 1000 });
  t.like(await now(api.prolong('ann', 5000)), { used: 0 });
  await now(Promise.all([api.take('ann'), api.prolong('ann', 5000), api.prolong('ann', 1)]));
  await shop.advance(4000);
  t.like(await now(limit('b', { limit: 1, window: 1000 }).take('ann')), { allowed: false });
  await shop.advance(1000);
  t.like(await now(api.take('ann')), { allowed: true });
  await fails(api.prolong('ann', NaN), 'InvalidOption', /prolong.*NaN/);
  await shop.expectConverged();
});
