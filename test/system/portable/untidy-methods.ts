/** Runs methods that leave rejections behind, and prints how each call has ended. Then other code leaves one. */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { groups, memory, memoryHub } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';

const system = start(groups({ domain: 'untidy', transport: memory(memoryHub()) }));
const till = defineObject({
  state: () => 0,
  methods: { add: (ctx) => ++ctx.state, refuse: (): Promise<void> => Promise.reject(new Error('refused')) },
});
const other = spawnObjects(system, till, 'tills', { shards: 1 }).of('other');
/** Settles when the work that a method has left behind has failed. */
let leftBehind: Promise<unknown> = Promise.resolve();

function forget(work: Promise<unknown>): void {
  leftBehind = work.catch(() => sleep(1));
  void work.then(String);
}

const order = defineObject({
  state: () => 0,
  methods: {
    async forgetful() {
      forget(other.refuse());
      await leftBehind;
    },
    late({ signal }) {
      forget(new Promise((resolve) => signal.addEventListener('abort', resolve)).then(() => other.add()));
      return Promise.reject(new RangeError('failed'));
    },
    async loop(ctx) {
      for (const item of [1, 2]) await ctx.step('ship', () => item);
    },
    twins: (ctx) => Promise.all([1, 20].map((millis) => sleep(millis).then(() => ctx.step('ship', () => millis)))),
  },
});
const ref = spawnObjects(system, order, 'orders', { shards: 1, timeLimit: 60_000 }).of('one');

for (const method of ['forgetful', 'late', 'loop', 'twins'] as const) {
  console.log(
    method,
    await ref[method]().then(
      () => 'returns',
      ({ name }: Error) => name,
    ),
  );
  await leftBehind;
}
console.log(`adds ${await other.add()}`);
void Promise.reject(new Error('outside of methods'));
