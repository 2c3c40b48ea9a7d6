/** The tools keep time by the prop `deadline`: with few messages, whoever is the oldest, and without a system state. */
import test from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { sharedMap, type SharedMapOptions } from '../../../actors/toolkit/index.js';
import { trio } from './trio.js';

const hour = 3_600_000;

const opening = (options: Omit<SharedMapOptions<number>, 'replica'>) => (system: Ref<unknown>) =>
  sharedMap<number>(system, 'codes', { durable: false, ...options });

/** The map's member at a node. */
function memberAt(system: Ref<unknown>) {
  const member = hostOf(system).members.get('tools.map.codes');
  if (!member) throw new Error('the map has no member here');
  return member;
}

test.serial('a deadline costs one multicast, the wait for it none, and the group has no system state', async (t) => {
  const { shop, a, b, now } = await trio(t, opening({}));
  const members = shop.nodes.map(({ system }) => memberAt(system));
  const multicasts = () => members.reduce((sum, { multicasts }) => sum + multicasts.last, 0);
  await now(Promise.all([b.set('soon', 1, { ttl: 3000 }), b.set('late', 1, { ttl: hour })]));
  await shop.expectConverged();
  const before = multicasts();
  await shop.advance(2000);
  t.is(multicasts(), before);
  await shop.advance(4000);
  t.deepEqual([[...a.keys()], multicasts()], [['late'], before + 1]);
  t.true(members.every(({ replica }) => replica.systemState === undefined));
});

test.serial('the next replica ticks when the oldest has crashed', async (t) => {
  const { shop, c, now } = await trio(t, opening({}));
  await now(c.set('code', 1, { ttl: 5000 }));
  shop.crash('a');
  await shop.advance(4800);
  t.true(c.has('code'));
  await shop.advance(400);
  t.false(c.has('code'));
});

test.serial('each side of a partition ticks, and so does the merged group', async (t) => {
  const { shop, a, c, now } = await trio(t, opening({ whenCut: 'both' }));
  await now(a.set('during', 1, { ttl: 6000 }));
  await now(a.set('after', 1, { ttl: 20_000 }));
  const end = shop.now + 20_000;
  shop.partition(['c']);
  await shop.advance(6500);
  t.deepEqual([[...a.keys()], [...c.keys()]], [['after'], ['after']]);
  shop.heal();
  await shop.expectConverged();
  await shop.leave('a');
  await shop.leave('b');
  await shop.advance(end - shop.now - 300);
  t.true(c.has('after'));
  await shop.advance(600);
  t.false(c.has('after'));
});

test.serial('a durable group logs a new clock offset, so the time for which it is down counts', async (t) => {
  let wrong = 0;
  const open = (system: Ref<unknown>) => {
    const { runtime } = hostOf(system);
    const right = runtime.wall.bind(runtime);
    runtime.wall = () => right() + wrong;
    return opening({ durable: true })(system);
  };
  const { shop, a, now } = await trio(t, open, { nodes: 1, groups: { directory: 'data' } });
  await now(a.set('code', 1, { ttl: 20_000 }));
  const end = shop.now + 20_000;
  wrong = -hour;
  await shop.advance(2000);
  await shop.leave('a');
  await shop.advance(10_000);
  const again = shop.start('a').actors;
  await now(again.ready());
  await shop.advance(end - shop.now - 600);
  t.true(again.has('code'));
  await shop.advance(1200);
  t.false(again.has('code'));
});
