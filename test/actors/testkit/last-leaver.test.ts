/** A node leaves in adverse moments: its leave ends in time, keeps the state if it can, and says why it takes long. */
import test from 'ava';
import { first } from 'rxjs';
import { leaveDomain, multicast, spawnReplicated, views } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { holdBack } from '../../harness/simulated-faults.js';
import { Site } from '../../verification/history/site.js';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';
import { programOf } from './programs/shrink.js';

test('a leaver tells the newcomer that stays which process held the state', async (t) => {
  const { problems, log } = await play({
    seed: 1,
    begin: 2,
    quorum: 'majority',
    steps: [
      { when: 0, do: 'start again' },
      { when: 9, who: 'oldest', do: 'leave' },
      { when: 'discovering', who: 'youngest', do: 'crash' },
    ],
  });
  t.deepEqual(problems, []);
  t.regex(log.join('\n'), /a \w+ suspected[^]*c info in the domain[^]*a#1 has left/);
});

test('a process that was excluded before a write is no keeper of it when one holder leaves and the other crashes', async (t) => {
  const { problems, excused, log } = await play({
    seed: 1,
    begin: 3,
    quorum: 'majority',
    voters: 3,
    steps: [
      { when: 'in view', do: 'start', count: 1 },
      { when: 0, who: 'second', do: 'cut', way: 'out' },
      { when: 4142, who: 'oldest', do: 'cut', way: 'in' },
      { when: 3111, do: 'start', count: 5 },
      { when: 702, who: 'newcomers', do: 'say', how: 'stable' },
      { when: 30, do: 'start again' },
      { when: 'discovering', who: 'newcomers', do: 'leave' },
      { when: 'discovering', who: 'youngest', do: 'crash' },
    ],
  });
  t.deepEqual(problems, []);
  t.deepEqual(excused, [{ name: excuses.allGone, covers: ['c1.1'] }]);
  t.regex(log.join('\n'), /a#1 starts anew[^]*c#3 has left[^]*a error 'log' goes on with the state of a#5/);
});

test('a newcomer that stalls until the last member has excluded it and left waits, and goes on by force', async (t) => {
  const { problems, excused } = await play({
    seed: 1,
    begin: 1,
    quorum: 'majority',
    steps: [
      { when: 0, who: 'newcomers', do: 'leave' },
      { when: 'in view', do: 'start again' },
      { when: 'offered', who: 'newcomers', do: 'stall', millis: 2531, says: false },
      // only lets the stall run to its end
      { when: 3000, who: 'oldest', do: 'say', how: 'dispatch' },
    ],
  });
  t.deepEqual(problems, []);
  t.deepEqual(excused, [{ name: excuses.orphans, covers: ['the wait for a#1'] }]);
});

test('a leaver whose multicast waits for the first majority of the voters ends soon after that has come', async (t) => {
  const { problems, excused } = await play({
    seed: 1,
    begin: 1,
    quorum: 'majority',
    voters: 2,
    steps: [
      { when: 0, do: 'start again' },
      { when: 0, who: 'newcomers', do: 'say', how: 'uniform' },
      { when: 0, who: 'oldest', do: 'cut', way: 'in' },
      { when: 'started', who: 'newcomers', do: 'leave' },
      { when: 10_405, who: 'youngest', do: 'cut', way: 'both' },
    ],
  });
  t.deepEqual(problems, []);
  t.deepEqual(excused[0], { name: excuses.lastCopy, covers: ['the leave of b1'] });
});

test('a leaver whose multicast never gets a majority of the voters ends within the time of a hand-over', async (t) => {
  const { problems, excused } = await play(await programOf(1_195_433_672, true));
  t.deepEqual(problems, []);
  t.like(excused[0], { name: excuses.lastCopy });
});

test('a leaver that stays for a joiner which came during its leave says so', async (t) => {
  const { problems, log } = await play({
    seed: 1,
    begin: 3,
    quorum: 'majority',
    voters: 3,
    steps: [
      { when: 0, who: 'second', do: 'leave' },
      { when: 500, who: 'newcomers', do: 'leave' },
      { when: 100, who: 'youngest', do: 'leave' },
      { when: 0, do: 'start again' },
      { when: 'in', who: 'newcomers', do: 'cut', way: 'out' },
      { when: 'in', who: 'newcomers', do: 'crash' },
    ],
  });
  t.deepEqual(problems, []);
  t.regex(log.join('\n'), / a warn this node stays to hand over the last copy of 'log'/);
});

test('a leaver that gives a joiner the state beside a replica that stays calls that no last copy', async (t) => {
  const restored = Promise.withResolvers<number>();
  const domain = await testDomain({
    nodes: ['a', 'b'],
    spawn: (system, node) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', {
        initialState: 0,
        ...(node === 'c' && { restore: () => restored.promise }),
      }),
  });
  t.teardown(() => domain.stop());
  await domain.until(multicast(domain.node('a').actors, 1).stable);
  domain.start('c');
  await domain.advance(1000);
  const left = leaveDomain(domain.node('a').system, { grace: 0 });
  await domain.advance(1500);
  restored.resolve(1);
  await domain.until(left);
  t.notRegex(domain.log.join('\n'), /last copy/);
});

/** Node a leaves, and stays for a joiner that is cut off. It has no quorum, and does not hear the domain of w to z. */
async function leaverBesideRival(): Promise<{ site: Site; left: Promise<void> }> {
  const site = await Site.written('a', { quorum: 'majority' });
  site.split('abc', 'wxyz');
  site.start('wxyz');
  await site.write('x', 'rival');
  for (const machine of 'bc') site.domain.startApart(machine, machine);
  await site.form('abc');
  site.spawn('b', 'all');
  const list = site.domain.node('a').actors.lists.get('all')!;
  views(list)
    .pipe(first(({ members }) => members.length > 1))
    .subscribe(() => site.split('a', 'bc', 'wxyz'));
  await site.domain.until(() => site.complaints('a').includes('not in touch with a quorum'));
  site.kill('bc');
  const left = leaveDomain(site.domain.node('a').system);
  await site.domain.until(() => site.complaints('a').includes('this node stays'));
  return { site, left };
}

test('a leaver without a quorum that gives way to another domain ends soon after it has joined that', async (t) => {
  const { site, left } = await leaverBesideRival();
  site.split();
  await site.domain.until(left, 5000);
  t.regex(site.domain.log.join('\n'), /a warn this node stays[^]* a error .* goes on instead[^]* a info \S+ has left/);
  t.deepEqual(await site.list('x'), ['rival']);
});

test('a leaver that has given way may still be joining the other domain when its time to leave is over', async (t) => {
  const { site, left } = await leaverBesideRival();
  holdBack(site.domain, { from: 'a', kinds: ['offer'] });
  site.split();
  await site.domain.until(left, 30_000);
  t.regex(site.domain.log.join('\n'), /a error .* goes on instead[^]* a warn not let in yet[^]* a info \S+ has left/);
  t.deepEqual(await site.list('x'), ['rival']);
});
