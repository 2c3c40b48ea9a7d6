/** A short form of `npm run sim -- --cuts`. */
import test from 'ava';
import { play, storyOf } from './run.js';

for (const seed of [14, 6020]) {
  test.serial(`npm run sim -- --cuts --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed);
    t.is(violation, undefined);
    t.true(world.counts.has("records 'merge'"));
  });
}

test.serial('a seed of cuts gives the same run again', async (t) => {
  t.deepEqual(storyOf((await play(22)).world), storyOf((await play(22)).world));
});
