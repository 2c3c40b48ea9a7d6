/** The short form of `npm run verify -- history`, and two courses that chance finds only now and then. */
import test, { type ExecutionContext } from 'ava';
import { sweep } from '../../harness/tiers.js';
import { excuses } from './excuses.js';
import { only } from './facts.js';
import { leaseFaults } from './faults.js';
import type { Choices } from './plan.js';
import { play, type Played } from './run.js';
import { timelineOf } from './timeline.js';
import type { Cuts, World } from './world.js';

/** Cuts links such as `'ab'` in both directions. */
const links = (...pairs: string[]): Cuts =>
  pairs.flatMap(([one = '', other = '']) => [[one, other] as const, [other, one] as const]);

/** What the courses below assume. */
const plain = { machines: 3, disks: false, restarts: 'address', firewall: 'drops', nonVoter: false } as const;

async function begin(world: World): Promise<void> {
  for (const machine of world.plan.machines) {
    world.start(machine);
    await world.wait(2000);
  }
  await world.dwell();
}

async function heal(world: World): Promise<void> {
  world.setCuts([]);
  await world.dwell();
}

const courses: Record<string, (world: World) => Promise<void>> = {
  async 'two excluded nodes meet, of which one has heard of its exclusion'(world) {
    await begin(world);
    for (const cuts of [links('ac', 'bc'), links('ab', 'ac')]) {
      world.setCuts(cuts);
      await world.wait(3000);
    }
    const { id } = world.domain.node('b');
    world.setCuts(links('ac'));
    await world.wait(3000, () => world.domain.node('b').id !== id);
    world.setCuts(links('ab', 'ac'));
    await world.wait(20_000);
    await heal(world);
  },
  async 'an excluded node sees the last node that it knew restart, which has handed the domain on'(world) {
    await begin(world);
    for (const cuts of [links('ac', 'bc'), links('ab', 'ac', 'bc')]) {
      world.setCuts(cuts);
      await world.wait(3000);
    }
    const { id } = world.domain.node('b');
    world.setCuts(links('ac', 'bc'));
    await world.wait(3000, () => world.domain.node('b').id !== id);
    world.setCuts(links('ab', 'bc'));
    await world.wait(5000);
    await world.stop(['a']);
    world.setCuts(links('ac', 'bc'));
    world.start('a');
    await world.wait(10_000);
    await heal(world);
  },
  async 'a node restarts during an outage, and the ports come back one by one'(world) {
    await begin(world);
    await world.wait(10_000);
    world.setCuts(links('ab', 'ac', 'bc'));
    await world.wait(2000);
    world.kill('c');
    world.start('c');
    await world.wait(3000);
    world.setCuts(links('ab', 'ac'));
    await world.wait(5000);
    await heal(world);
  },
};

function expectOneHistory(t: ExecutionContext, played: Played): void {
  if (played.problems.length > 0) t.fail(timelineOf(played, false).join('\n'));
  t.true(only(played.world.facts, 'wrote').length > 0);
}

for (const setup of sweep(['voters', 'dynamic'] as const)) {
  for (const [title, course] of Object.entries(courses)) {
    test.serial(`one history with ${setup}: ${title}`, async (t) => {
      expectOneHistory(t, await play(2, { ...plain, setup, fixedNames: true }, course));
    });
  }
}

for (const [seed, disks] of [
  [3, true],
  [4, false],
] as const) {
  test.serial(`one history with voters: the faults of seed ${seed}`, async (t) => {
    expectOneHistory(t, await play(seed, { setup: 'voters', machines: 3, disks }));
  });
}

test.serial('reads under a lease stay right through a rejection and a sleep', async (t) => {
  const played = await play(2, { ...plain, setup: 'dynamic', leases: true }, async (world) => {
    for (const machine of world.plan.machines) world.start(machine);
    await world.dwell();
    for (const name of ['reject', 'sleep']) {
      await leaseFaults[name]?.(world);
      await heal(world);
    }
  });
  expectOneHistory(t, played);
  t.true(played.quietReads > 100, `${played.quietReads} reads without a message`);
});

test.serial('a holder that only a majority without memory knew sets its writes aside', async (t) => {
  const played = await play(2, { ...plain, setup: 'voters', nonVoter: true }, async (world) => {
    await begin(world);
    world.setCuts(links('ac', 'bc', 'nc'));
    await world.wait(2000);
    world.start('n');
    await world.dwell();
    for (const machine of 'ab') world.kill(machine);
    world.setCuts(links('an', 'bn', 'cn'));
    for (const machine of 'ab') world.start(machine);
    await world.dwell();
    await heal(world);
  });
  expectOneHistory(t, played);
  t.true(played.excused.some(({ name }) => name === excuses.amnesia));
});

test.serial('a voter leaves a domain that still listens for the third', async (t) => {
  const played = await play(2, { ...plain, setup: 'voters' }, async (world) => {
    for (const machine of ['a', 'b']) world.start(machine);
    await world.wait(5000, () => [...world.running.values()].every(({ size }) => size === 2));
    await world.stop(['a', 'b']);
  });
  t.deepEqual(
    only(played.world.facts, 'ended').map(({ how }) => how),
    ['stopped', 'stopped'],
  );
});

test.serial('a seed of the simulation of one history gives the same facts each time', async (t) => {
  const choices: Choices = { setup: 'dynamic', machines: 2, disks: true, faults: ['restart-one'] };
  const [one, other] = [await play(3, choices), await play(3, choices)];
  t.deepEqual(one.world.facts, other.world.facts);
  t.true(only(one.world.facts, 'ended').length > 0);
});

test.serial('a loser that stops for its logs counts as stopping for as long as its leave takes', async (t) => {
  const played = await play(2, { ...plain, setup: 'dynamic', disks: true, durable: true }, async (world) => {
    world.setCuts(links('ab', 'ac'));
    await begin(world);
    await world.wait(5000);
    world.setCuts([]);
    const stops = (): boolean =>
      world.domain.log.some((line) => / a error .* stops, because it cannot keep/.test(line));
    await world.wait(30_000, stops);
    world.setCuts(links('ab', 'ac'));
    await world.wait(30_000, () => !world.running.has('a'));
  });
  expectOneHistory(t, played);
  const [stop, end] = only(played.world.facts, 'stopping', 'ended');
  t.like([stop, end], [{ process: 'a1' }, { process: 'a1', how: 'displaced' }]);
  t.true(end!.at - stop!.at > 1000, 'its leave has taken over a second');
});
