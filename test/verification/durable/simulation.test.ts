/** A short form of `npm run verify -- durable`, and a test of its oracle. */
import test from 'ava';
import { sweep } from '../../harness/tiers.js';
import { Oracle } from './oracle.js';
import { play, storyOf } from './run.js';

for (const seed of sweep([1, 2])) {
  test.serial(`npm run verify -- durable --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed);
    t.is(violation, undefined);
    const { antecedents } = world.cluster.domain.check();
    t.true(antecedents.DURABLE > 0 && antecedents['ONE-HISTORY'] > 0);
  });
}

test.serial('a seed gives the same run again', async (t) => {
  t.deepEqual(storyOf((await play(5)).world), storyOf((await play(5)).world));
});

test('the oracle sees a loss, a repetition and another order', (t) => {
  const oracle = new Oracle();
  oracle.confirm('a:1', ['b:2', 'a:1'], 0);
  oracle.confirm('x:3', undefined, 1);
  oracle.check(['b:2', 'a:1', 'x:3'], 'it');
  t.throws(() => oracle.check(['b:2', 'a:1'], 'it'), { message: 'it has lost x:3' });
  t.throws(() => oracle.check(['b:2', 'a:1', 'x:3', 'x:3'], 'it'), { message: /twice/ });
  t.throws(() => oracle.check(['a:1', 'b:2', 'x:3'], 'it'), { message: /'b:2' was confirmed/ });
});
