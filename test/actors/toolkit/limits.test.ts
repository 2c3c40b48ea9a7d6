/** `rateLimit` in the test kit. */
import test from 'ava';
import { rateLimit } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { times, trio } from './trio.js';

test.serial('all processes together get exactly the limit in each window', async (t) => {
  const { shop, a, b, c, now } = await trio(t, (system, name) =>
    rateLimit(system, 'api', { limit: 50, window: 500, replica: name !== 'c' }),
  );
  for (let round = 0; round < 2; round++) {
    const all = await now(Promise.all([a, b, c].flatMap((each) => times(40, () => each.take('ann')))));
    t.deepEqual(
      all
        .filter(({ allowed }) => allowed)
        .map(({ left }) => left)
        .sort(),
      times(50, (n) => n).sort(),
    );
    t.is(new Set(all.map(({ resetAt }) => resetAt)).size, 1);
    await shop.advance(500);
  }
});

test.serial('costs, refunds, resets, and the room for keys', async (t) => {
  const { a, b, now, fails } = await trio(t, (system) => rateLimit(system, 'api', { limit: 5, maxKeys: 1 }));
  t.like(await now(a.take('ann', { cost: 6 })), { allowed: false, left: 5 });
  t.like(await now(a.take('ann', { cost: 4 })), { allowed: true, left: 1, offBy: 0 });
  t.like(await now(b.take('ann', { cost: 2 })), { allowed: false, used: 4 });
  t.like(await now(b.refund('ann')), { used: 3 });
  t.like(await now(a.get('ann')), { used: 3 });
  await fails(a.take('bob'), 'ToolFull', /maxKeys is 1/);
  await now(b.reset('ann'));
  t.like(await now(a.take('bob')), { used: 1 });
  await now(b.clear());
  t.like(await now(a.get('bob')), { used: 0 });
});

test.serial('a limit that is not exact stays within what it says', async (t) => {
  const { a, b, c, now } = await trio(t, (system) => rateLimit(system, 'api', { limit: 50, exact: false, slack: 5 }));
  const all = await now(Promise.all([a, b, c].flatMap((each) => times(100, () => each.take('ann')))));
  const { length } = all.filter(({ allowed }) => allowed);
  t.true(all.every(({ offBy }) => offBy === 10) && length >= 50 && length <= 60, `${length} allowed`);
});

secondTier.serial('a limit that is not exact answers while no time passes, also when it is cut off', async (t) => {
  const { shop, a, c } = await trio(t, (system) => rateLimit(system, 'api', { limit: 2, window: 3000, exact: false }));
  t.like(await a.take('ann'), { allowed: true, left: 1, offBy: 4 });
  await shop.expectConverged();
  shop.partition(['c']);
  await shop.until(() => !c.status.isCurrent);
  t.like([await c.take('ann'), await c.take('ann')], [{ allowed: true, offBy: Infinity }, { allowed: false }]);
  await shop.advance(2500);
  t.like(await c.take('ann'), { allowed: true, left: 1 });
});
