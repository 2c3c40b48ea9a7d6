/** A short form of `npm run verify -- objects`. */
import test from 'ava';
import { play } from './run.js';

for (const [seed, hasVoters] of [
  [17, false],
  [14, false],
  [16, true],
] as const) {
  test.serial(`npm run verify -- objects --seed ${seed}${hasVoters ? ' --voters' : ''}`, async (t) => {
    const { world, violation } = await play(seed, hasVoters);
    t.is(violation, undefined);
    t.true(world.plan.isFullySplit || [...world.counts.keys()].some((what) => what.startsWith('splits with a fault')));
    for (const what of [
      'committed: send',
      'committed: timer',
      'nested: answered',
      'errands: with several runs',
      'tries: thrown',
      'payments: entered again at another process',
      'payments: answered while another try was in doubt',
      'payments: refused (conflict)',
      'runs that another process has repeated',
    ])
      t.true(world.counts.has(what), what);
  });
}
