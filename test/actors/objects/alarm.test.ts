/** One alarm for all timers of a shard. */
import test from 'ava';
import type { Coordinator } from '../../../actors/objects/coordinator/coordinator.js';
import { Alarm } from '../../../actors/objects/serving/alarm.js';
import type { Shared } from '../../../actors/objects/replica/records/shard.js';
import { MemoryIndex } from '../../../actors/objects/replica/rows/memory-index.js';
import { MemoryStore } from '../../../actors/objects/replica/rows/memory.js';
import { type Rows, rowStore } from '../../../actors/objects/replica/rows/rows.js';
import { secondTier } from '../../harness/tiers.js';
import { nodes, started, upTo } from './scripted.js';

test('an earlier timer of another key brings the alarm forward', async (t) => {
  const { domain, act, replica } = await started(t);
  await domain.until(act('late', (ctx, { self }) => ctx.after(5000, self).add(1)));
  await domain.until(act('early', (ctx, { self }) => ctx.after(100, self).add(1)));
  await domain.advance(200);
  t.deepEqual([...replica().shared.timers.keys()], ['late']);
  await domain.advance(5000);
  t.is(replica().shared.timers.size, 0);
});

secondTier('a new term reads no timer before it is due', async (t) => {
  const rangesRead: string[] = [];
  class Spying extends MemoryStore {
    override rowsOf(shared: object): Rows {
      const rows = super.rowsOf(shared);
      rows.timers.range = (key) => {
        rangesRead.push(key);
        return (shared as Shared).timers.get(key) ?? [];
      };
      return rows;
    }
  }
  const props = { shards: 1, [rowStore]: () => new Spying() };
  const { domain, act, list, coordinator } = await started(t, props, { nodes });
  await domain.until(act('soon', (ctx, { self }) => ctx.after(1000, self).add(1)));
  await domain.until(act('far', (ctx, { self }) => ctx.after(3_600_000, self).add(1)));
  domain.crash(coordinator);
  await domain.advance(10_000);
  t.deepEqual([await list('soon'), new Set(rangesRead)], [[1], new Set(['soon'])]);
});

/** An alarm with a clock that the test sets. `dueAt` gives the keys that it reports at a time. */
function alarmOn(index: MemoryIndex) {
  let now = 0;
  let timer: { readonly at: number; readonly run: () => void } | undefined;
  const after = (millis: number, run: () => void) => {
    timer = { at: now + millis, run };
    return () => (timer = undefined);
  };
  const env = { now: () => now, after, soon: (run: () => void) => run() };
  const coordinator = { env, onEnd: () => undefined, load: (_: unknown, then: () => void) => then() };
  const due: string[] = [];
  const alarm = new Alarm(coordinator as unknown as Coordinator, index, (key) => due.push(key));
  alarm.seek();
  const dueAt = (time: number): string[] => {
    now = time;
    if (timer && timer.at <= now) timer.run();
    return due.splice(0);
  };
  return { alarm, dueAt };
}

test('thousands of keys with one time are each reported once', (t) => {
  const index = new MemoryIndex();
  const keys = upTo(2500).map(String).sort();
  for (const key of keys) index.add(10, key);
  index.add(20, 'later');
  t.deepEqual([9, 10, 19, 20, 99].map(alarmOn(index).dueAt), [[], keys, [], ['later'], []]);
});

test('a timer that is set after the clock has gone back is reported', (t) => {
  const index = new MemoryIndex();
  index.add(100, 'before');
  const { alarm, dueAt } = alarmOn(index);
  t.deepEqual([100, 10].map(dueAt), [['before'], []]);
  index.add(50, 'after');
  alarm.expect(50);
  t.deepEqual([49, 50].map(dueAt), [[], ['after']]);
});

test('a short timer during the search for the first does not end the catching up', async (t) => {
  const floor = Promise.resolve(-5);
  const index = Object.assign(new MemoryIndex(), { findFloor: () => floor });
  index.add(-5, 'overdue');
  const { alarm, dueAt } = alarmOn(index);
  index.add(1, 'short');
  alarm.expect(1);
  t.deepEqual([dueAt(1), alarm.isCatchingUp], [['short'], true]);
  index.remove(1, 'short');
  await floor;
  t.true(alarm.isCatchingUp);
  t.deepEqual([dueAt(2), alarm.isCatchingUp], [['overdue'], false]);
});
