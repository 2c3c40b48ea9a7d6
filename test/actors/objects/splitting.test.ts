/** A type of objects begins as one group. What its callers see goes on through splits, and through crashes in them. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { InvalidOption } from '../../../actors/index.js';
import { defineObject, emitted, type ObjectProps, spawnObjects } from '../../../actors/objects/index.js';
import { watch } from '../../../actors/sharding/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { keysUpTo, placementOf } from '../sharding/kit.js';

const counter = defineObject({
  state: () => 0,
  emits: 0,
  methods: {
    add(ctx) {
      ctx.state += 1;
      ctx.emit(ctx.state);
      return ctx.state;
    },
  },
});

const keys = keysUpTo(12);
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i + 1);

/** Three holders and a caller. */
async function started(t: ExecutionContext, props: ObjectProps) {
  const spawn = (system: Ref<never>, name: string) =>
    spawnObjects(system, counter, 'counters', { durable: false, ...props, replica: name !== 'd' });
  const domain = await testDomain({ nodes: 4, spawn, groups: { directory: '/data' } });
  t.teardown(() => domain.stop());
  const counters = domain.node('d').actors;
  await domain.until(() => placementOf(counters)?.isSettled === true && placementOf(counters)?.nodes.length === 3);
  const groups = (): string[] => [...(hostOf(domain.node('d').system).domain.value?.groups.keys() ?? [])].sort();
  /** Calls each key until the work is done, and once more. Resolves with the results. */
  const callDuring = (work: Promise<unknown>): Promise<number[][]> => {
    let isDone = false;
    const calls = keys.map(async (key) => {
      const results: number[] = [];
      for (let isLast = false; !isLast; results.push(await counters.of(key).add()))
        isLast = isDone || results.length > 30;
      return results;
    });
    return work.finally(() => (isDone = true)).then(() => Promise.all(calls));
  };
  return { domain, counters, groups, callDuring };
}

for (const durable of [false, true]) {
  const where = durable ? 'on disk' : 'in memory';

  secondTier(`calls, events and watchers go through splits, ${where}`, async (t) => {
    const { domain, counters, groups, callDuring } = await started(t, { durable });
    t.deepEqual(groups(), ['counters', 'counters+0of64']);
    const seen = keys.map((key) => {
      const own = { events: [] as unknown[], states: [] as number[] };
      emitted(counters.of(key)).subscribe((each) => own.events.push('event' in each ? each.event : each));
      watch(counters.of(key)).subscribe((state) => own.states.push(state));
      return own;
    });
    await domain.advance(100);
    const splits = counters.split(0).then(() => Promise.all([counters.split(0), counters.split(63)]));
    const results = await domain.until(callDuring(splits));
    t.deepEqual(groups(), ['counters', ...[0, 16, 32, 48].map((first) => `counters+${first}of64`)]);
    for (const [i, { events, states }] of seen.entries()) {
      const all = upTo(results[i]?.length ?? 0);
      t.deepEqual([results[i], events, states.at(-1)], [all, all, all.length]);
      t.true(states.every((state, at) => state > (states[at - 1] ?? -1)));
    }
    await domain.expectConverged();
  });

  secondTier(`a split ends although a holder crashes in it and stays away, ${where}`, async (t) => {
    for (let millis = 0; millis < 32; millis += 4) {
      const { domain, counters, callDuring } = await started(t, { durable, shards: 4 });
      const calls = callDuring(counters.split(0));
      await domain.advance(millis);
      domain.crash('abc'[millis % 3] as string);
      for (const results of await domain.until(calls)) t.deepEqual(results, upTo(results.length), `at ${millis} ms`);
      await domain.expectConverged();
      domain.stop();
    }
  });
}

test('a group of one shard cannot split', async (t) => {
  const { domain, counters } = await started(t, { shards: 2 });
  await domain.until(counters.split(1));
  await t.throwsAsync(domain.until(counters.split(1)), { instanceOf: InvalidOption, message: /a group to itself/ });
  await t.throwsAsync(counters.split(2), { instanceOf: InvalidOption, message: /the shards 0 to 1, not 2/ });
});
