/** A short form of `npm run verify -- cuts`. */
import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import test from 'ava';
import { check } from '../../../lib/trace/check.js';
import type { Traced } from '../../../lib/trace/format.js';
import { sweep } from '../../harness/tiers.js';
import { excuses } from './excuses.js';
import { play, storyOf } from './run.js';

for (const seed of sweep([14, 6020])) {
  test.serial(`npm run verify -- cuts --seed ${seed}`, async (t) => {
    const { world, violation } = await play(seed);
    t.is(violation, undefined);
    t.true(world.counts.has("records 'merge'"));
  });
}

test.serial('J13: a seed whose last member leaves the excluded nodes behind is forced on', async (t) => {
  const { world, violation } = await play(17989660360002);
  t.is(violation, undefined);
  t.deepEqual(world.excused, [{ name: excuses.orphans, covers: ['the wait for a#1'] }]);
});

test.serial('D7: a seed whose excluded node still passes its exclusion on is forced on after that', async (t) => {
  const { world, violation } = await play(1416591907);
  t.is(violation, undefined);
  t.like(world.excused, [{ name: excuses.orphans }]);
});

test.serial('a seed whose excluded nodes never learn of that is forced on as after a lost quorum', async (t) => {
  const { world, violation } = await play(2060845758);
  t.is(violation, undefined);
  t.deepEqual(world.excused, [{ name: excuses.quorum, covers: ['the wait of b#2 c#3'] }]);
});

test.serial(
  'a slow member that leaves just after a partition has healed does not take its successor along',
  async (t) => {
    const { world, violation } = await play(271402770);
    t.is(violation, undefined);
    // the actor comes to the end of its side only after the node's restart and the leave
    t.regex(
      storyOf(world).join('\n'),
      /b#6 reborn [^]*leave a group b g\n.*join a group b g[^]*b#6 carry [^]*b#6 left /,
    );
  },
);

test.serial('a seed of partitions gives the same run again', async (t) => {
  t.deepEqual(storyOf((await play(22)).world), storyOf((await play(22)).world));
});

test.serial('a request that was repeated in one component may be answered at another, but at none twice', (t) => {
  // a rare moment: the trace of seed 20161573 in release 0.3.0
  const file = new URL('../../../../test/verification/partitions/answered-at-two-sides.json.br', import.meta.url);
  const trace = JSON.parse(brotliDecompressSync(readFileSync(file)).toString()) as Traced[];
  t.deepEqual(check(trace).violations, []);
  t.true(trace.some((one) => one.e === 'deliver' && one.repeated === true && one.side !== undefined));
  const answers = trace.filter((one) => one.e === 'answered' && one.p === 'f#6' && one.r === 'e#5:1');
  t.is(new Set(answers.map(({ side: component }) => component)).size, 2);
  const { violations } = check(trace.flatMap((one) => (answers.includes(one) ? [one, one] : one)));
  t.true(violations.some(({ property }) => property === 'RPC'));
});
