/** Short runs with metronomes in each of the three simulators, and tests of their oracle. */
import test, { type ExecutionContext } from 'ava';
import { createRandom, fork } from '../../../transport/simulation/random.js';
import { play as playComposing } from '../composing/run.js';
import { planOf } from '../objects/plan.js';
import { World } from '../objects/world.js';
import { repair } from '../shards/repair.js';
import { play as playShards } from '../shards/run.js';
import { emptyScore } from './metronome.js';
import { type Fate, faultsInNotes, faultsInTicks } from './oracle.js';

function expectCounts(t: ExecutionContext, counts: ReadonlyMap<string, number>, ...more: string[]): void {
  for (const what of ['ticks of repeating timers', 'sends to plain actors', ...more]) t.truthy(counts.get(what), what);
}

test.serial('replicated actors: npm run verify -- composing --seed 9', async (t) => {
  const { world, violation } = await playComposing(9);
  t.is(violation, undefined);
  expectCounts(t, world.counts);
});

test.serial('keyed actors tick and tell through a stall of all nodes', async (t) => {
  const { world, violation } = await playShards(18, false, async (run) => {
    for (let left = 12; left > 0; left--) run.conduct();
    await run.domain.advance(100);
    run.excuse(run.running);
    for (const node of run.running) run.domain.pause(node);
    await run.domain.advance(900);
    for (const node of run.running) run.domain.resume(node);
    await repair(run);
  });
  t.is(violation, undefined);
  expectCounts(t, world.counts);
});

test.serial('objects tick, tell and keep receipts through a kill', async (t) => {
  const random = createRandom(3);
  const world = new World(3, planOf(3, fork(random), false), random);
  const [domain, conductor] = [world.domain, world.conductor!];
  t.teardown(() => world.running.forEach((node) => world.kill(node)));
  world.boot();
  await domain.advance(3000);
  for (let step = 0; step < 80; step++) {
    world.conduct();
    if (step === 30) world.kill('a');
    await domain.advance(step % 2 === 0 ? 1 : 200);
  }
  world.patron!.repeatAll();
  await conductor.calm();
  await conductor.finish();
  t.deepEqual(await world.faultsOfMetronomes(conductor), []);
  expectCounts(t, world.counts, 'orders: answered', 'orders: busy', 'orders: conflict');
});

test('the oracle sees a tick that is early, doubled or off its schedule', (t) => {
  const faultsWith = (...ticks: number[]): string[] => {
    const score = { ...emptyScore(), series: [{ id: 's', since: 0, every: 1000, endedAt: 2900, ticks }] };
    return [...faultsInTicks({ score, isDurable: true, lostAt: -Infinity }, [[1500, 9000]])];
  };
  t.deepEqual(faultsWith(900, 2001), []);
  t.deepEqual(faultsWith(-1, 2001), ['s ticks early']);
  t.deepEqual(faultsWith(2001, 2002), ['s ticks twice in one period']);
  t.deepEqual(faultsWith(900, 2900), ['s misses its tick of period 2']);
});

test('the oracle excuses only the notes that a fault has met, and no repetition by a durable group', (t) => {
  const faultsWith = (heard: string, isStruck = false, isDurable = true): string[] => {
    const fateOf = (id: string): [string, Fate] => {
      const arrivals = [...heard].flatMap((each, place) => (each === id ? place : []));
      return [id, { madeAt: 0, receiver: 'a', isStruck, isHurried: false, isOrdered: true, arrivals }];
    };
    const score = { ...emptyScore(), notes: ['x', 'y'] };
    return [...faultsInNotes({ score, isDurable, lostAt: -Infinity }, new Map([...'xyz'].map(fateOf)), [])];
  };
  t.deepEqual(faultsWith('xy'), []);
  t.deepEqual(faultsWith('x'), ['y has never come']);
  t.deepEqual(faultsWith('yx'), ['y has overtaken an earlier note']);
  t.deepEqual(faultsWith('xyy', false, false), ['y has come 2 times']);
  t.deepEqual(faultsWith('yyz', true), ['y has come 2 times', 'z has come, and its cause is lost']);
  t.deepEqual(faultsWith('yyz', true, false), []);
});
