/** The steps of a compaction beside a writer that never pauses. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { deferred } from '../../../../../actors/groups/queues/deferred.js';
import type { Level } from '../../../../../actors/storage/store/engine/level-chain.js';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import { Steps } from '../../../../../actors/storage/store/engine/level-steps.js';
import { stageOf } from '../../../../harness/stage.js';

const dataMegabytes = 100;

test('a step ends before a steady writer has replaced all data', async (t) => {
  const database = await levelEngine.open(stageOf(t).folder, 'create');
  t.teardown(() => database.close());
  const values = Array.from({ length: 100 }, () => 'x'.repeat(10_000));
  const writeMegabyte = (n: number) => database.write({ keys: values.map((_, i) => `r${i}:${n}`), values });
  for (let n = 0; n < dataMegabytes; n++) await writeMegabyte(n);
  const step = { hasEnded: false, written: 0 };
  const ended = database.compact('r').then(() => (step.hasEnded = true));
  while (!step.hasEnded && step.written < dataMegabytes) await writeMegabyte(step.written++);
  t.true(step.hasEnded);
  await ended;
});

test('few writes pass a step, and the next step waits for a full level only for a while', async (t) => {
  const { promise, resolve } = deferred<void>();
  const level = { compactRange: () => promise, getProperty: () => '99' } as unknown as Level;
  const steps = new Steps();
  const taken = steps.take(level, 'a', 'b');
  await steps.admit(1e6);
  t.is(await Promise.race([steps.admit(8e6), sleep(50, 'waits')]), 'waits');
  const end = performance.now();
  resolve();
  await taken;
  await steps.rest(level);
  t.true(performance.now() - end > 50);
});
