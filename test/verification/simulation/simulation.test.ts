/**
 * A short run of the simulator, and that a seed is all it takes to play a run again.
 */
import test from 'ava';
import { secondTier } from '../../harness/tiers.js';
import { playOn } from '../scenarios/player.js';
import { readScript } from '../scenarios/script.js';
import { createStage, processOf } from '../scenarios/stage.js';
import { libraryChecker, libraryCore } from './library.js';
import { cutKinds } from './plan.js';
import { run } from './run.js';
import { summarize } from './statistics.js';
import { play } from './play.js';
import { ask } from './world.js';

const seeds = (from: number, count: number): number[] => Array.from({ length: count }, (_, index) => from + index);

/** simulation.long.ts sets SEEDS. */
const count = Number(process.env['SEEDS'] ?? 20);
/** From so many seeds on, enough has to go on in them. */
const tellingCount = 150;

test(`${count} seeds hold all properties${count >= tellingCount ? ', and enough goes on in them' : ''}`, (t) => {
  const results = seeds(1, count).map((seed) => run(seed, libraryCore, libraryChecker).result);
  for (const { seed, violations } of results) {
    const text = violations.map(({ property, detail }) => `${property}: ${detail}`).join('\n');
    t.is(text, '', `npm run verify -- sim --seed ${seed}`);
  }
  if (count >= tellingCount) t.deepEqual(summarize(results).complaints, []);
});

test('seeds with stated voters hold all properties, under cuts that move, open or hide a start', (t) => {
  const results = seeds(1, Math.min(12, count)).map((seed) => run(seed, libraryCore, libraryChecker, true).result);
  for (const { seed, violations } of results)
    t.deepEqual(violations, [], `npm run verify -- sim --voters --seed ${seed}`);
  if (results.length < 12) return;
  const missing = cutKinds.filter((kind) => results.every(({ byKind }) => !(kind in byKind)));
  t.deepEqual(missing, []);
});

test('a seed gives the same trace, byte for byte, each time', (t) => {
  for (const seed of seeds(1001, Math.ceil(count / 7.5)))
    t.deepEqual(play({ seed, twice: true }).result.violations, [], `seed ${seed}`);
});

secondTier('seeds give different traces', (t) => {
  const lengths = seeds(1, 5).map((seed) => run(seed, libraryCore, libraryChecker).result.records);
  t.true(new Set(lengths).size > 1);
});

test('H3: a request that only the copy of an excluded member has taken counts as applied', (t) => {
  const { world, result } = run(175, libraryCore, libraryChecker);
  t.deepEqual(result.violations, []);
  const inCopies = world.trace.flatMap((one) => (one.e === 'excluded' ? (one.rest ?? []) : []));
  const endedWell = world.trace.flatMap((one) => (one.e === 'asked' && one.outcome === 'ok' ? one.r : []));
  const applied = world.trace.flatMap((one) => (one.e === 'deliver' && one.repeated !== true ? (one.r ?? []) : []));
  t.true(
    inCopies.some((request) => endedWell.includes(request) && !applied.includes(request)),
    'the seed has such a request',
  );
});

test('R5: a request takes effect again if its client retries it at a state that has been through a force', (t) => {
  const stage = createStage(libraryCore);
  const perform = (...steps: string[]): void => {
    t.deepEqual(playOn(stage, readScript(['# Steps.', ...steps].join('\n'))), []);
  };
  perform('nodes a b c', 'group stock replicated', 'group other replicated', 'start a b c', 'join stock c');
  perform('join other a b', 'send a m1 to other', 'run until calm', 'drop packets from c to *');
  const how = { asMember: false, replies: 1, timeout: 10_000, bytes: 8, order: 'total', uniform: true } as const;
  ask(stage.world, processOf(stage, 'a'), 'stock', how);
  perform('run 50', 'partition a b | c', 'pass packets from c to *', 'run until wedged c', 'force c at c', 'run 1000');
  perform('mend', 'run until domain of a b c', 'run 1000');

  const { trace, failures } = stage.world;
  t.deepEqual([failures, libraryChecker(trace, { quiesced: false, alive: [], limits: {} }).violations], [[], []]);
  const course = trace.flatMap((one) => {
    if (!one.p.startsWith('c#') || !('g' in one) || one.g !== 'stock') return [];
    if (one.e === 'excluded') return one.why?.includes('forced') ? 'forced' : 'gives way';
    return one.e === 'deliver' && one.r !== undefined && one.repeated !== true ? 'applies' : [];
  });
  t.deepEqual(course, ['applies', 'forced', 'gives way', 'applies']);
});

test('J13: after two domains have given way to each other, their nodes form one by themselves', (t) => {
  const { world, result } = run(2_029_143_493, libraryCore, libraryChecker);
  t.deepEqual([result.violations, result.excused], [[], []]);
  // f still knows the configuration that has excluded it, and passes it on to all
  const whys = world.trace.flatMap((one) => (one.e === 'excluded' ? `${one.p}: ${one.why ?? ''}` : []));
  t.regex(whys.join('\n'), /b#2: the domain c#3 [^]*f#6: the others did not hear [^]*c#3: the domain b#2 /);
});
