/** A method caches a promise. Prints whether the state of its run can be collected, and then rejects the promise. */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { groups, leaveDomain, memory, memoryHub } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';

const cache: PromiseWithResolvers<void>[] = [];
const states: WeakRef<object>[] = [];
const counter = defineObject({
  state: () => ({ count: 0 }),
  methods: {
    remember(ctx) {
      states.push(new WeakRef(ctx.state));
      ctx.state.count += 1;
      cache.push(Promise.withResolvers());
    },
  },
});
const system = start(groups({ domain: 'cached', transport: memory(memoryHub()) }));
const counters = spawnObjects(system, counter, 'counters', { shards: 1 });

// the library may keep something of its first and last calls
for (let i = 0; i < 20; i++) await counters.of('one').remember();
await sleep(1);
globalThis.gc?.();
console.log(states[10]?.deref() === undefined ? 'collected' : 'kept');
cache[10]?.reject(new RangeError('late'));
await sleep(1);
await leaveDomain(system);
