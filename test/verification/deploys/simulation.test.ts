/** A short form of `npm run verify -- deploys`, and a test of its oracle. */
import test from 'ava';
import { secondTier, sweep } from '../../harness/tiers.js';
import { faultIn } from './oracle.js';
import { play } from './run.js';

for (const seed of sweep([1, 2, 3], [])) {
  test.serial(`npm run verify -- deploys --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed);
    t.is(violation, undefined);
    t.is(world.counts.get('VERSION')! > 0, world.plan.change === undefined);
  });
}

for (const hasVoters of sweep([true, false])) {
  test.serial(`npm run verify -- deploys --seed 4${hasVoters ? ' --voters' : ''}`, async (t) => {
    const { world, violation } = await play(4, hasVoters);
    t.is(violation, undefined);
    t.true(world.counts.has('stops that were refused') && world.counts.has('stops'));
  });
}

secondTier.serial('an operator who stops nodes when isSafe is true ends all writes', async (t) => {
  t.regex((await play(4, true, 'isSafe')).violation ?? '', /^no writes after the stop/);
});

test('the oracle sees a result that is lost, doubled, different or without a cause', (t) => {
  const faultWith = (ids: string[], reply = 1, sum = 10 * ids.length) =>
    faultIn(
      new Map([['k', { shape: 1, sum, got: ids.map((id) => [id, 0] as const) }]]),
      [{ id: 'c', account: 'k', to: 'k', reply }],
      () => ({ due: ['pay'], optional: [] }),
    );
  const whole = ['c', 'c>pay', 'c>timer'];
  t.is(faultWith(whole), undefined);
  for (const id of whole) t.is(faultWith(whole.filter((each) => each !== id)), `${id} at k is lost`);
  t.is(faultWith([...whole, 'c>pay']), 'c>pay at k is taken twice');
  t.is(faultWith([...whole, 'c>fee']), 'c>fee at k has no cause');
  t.is(faultWith(whole, 2), 'c at k was answered 2, and has given 1');
  t.is(faultWith(whole, 1, 3), 'k has the sum 3, not 30');
});
