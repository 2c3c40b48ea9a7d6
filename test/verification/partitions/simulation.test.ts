/** A short form of `npm run verify -- cuts`. */
import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import { leave, read, spawnReplicated } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { check } from '../../../actors/operations/checker/check.js';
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
    const slow = Promise.withResolvers<void>();
    const seat = (system: Ref<unknown>, delay?: Promise<void>) =>
      spawnReplicated(
        system,
        async (largest: number, n: number) => {
          await delay;
          return Math.max(largest, n);
        },
        'g',
        { initialState: 0, whenCut: 'both', merge: (one, other) => Math.max(one, other) },
      );
    const domain = new TestDomain({ seed: 1, spawn: () => undefined });
    const [a, b, c] = [domain.start('a'), domain.start('b'), domain.start('c')];
    const [other, leaver] = [seat(a.system), seat(b.system, slow.promise), seat(c.system)];
    await domain.expectConverged();
    domain.partition(['b']);
    await domain.until(() => domain.trace.some(({ e, p }) => e === 'part' && p.startsWith('b#')));
    await domain.advance(5000);
    dispatch(leaver, 1);
    await domain.advance(100);

    domain.heal();
    await domain.until(() => domain.trace.some(({ e }) => e === 'reborn'));
    const left = leave(leaver);
    const successor = seat(b.system);
    await domain.advance(10);
    slow.resolve();
    await domain.until(left);
    await domain.expectConverged();

    dispatch(other, 2);
    await domain.expectConverged();
    t.is(await domain.until(read(successor, (largest) => largest)), 2);
    // the actor comes to the end of its side only after the node's restart and the leave
    const story = domain.trace.map(({ p, e }) => `${p} ${e}`).join('\n');
    t.regex(story, /(b#\d+) reborn[^]*\1 carry[^]*\1 left/);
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
