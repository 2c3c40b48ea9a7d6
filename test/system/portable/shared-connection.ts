/**
 * Methods forget to await a command on a connection that was opened outside of them, and the connection rejects it.
 * At last a method rejects a promise of the program, which must end the process.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { groups, memory, memoryHub, read } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';

const commands: PromiseWithResolvers<void>[] = [];
setInterval(() => commands.shift()?.reject(new RangeError('refused')), 1);

/** Forgets a command, and resolves a turn after the connection has refused it. */
async function forgetCommand(): Promise<void> {
  commands.push(Promise.withResolvers());
  while (commands.length > 0) await sleep(1);
  await sleep(1);
}

async function add(ctx: { state: number }): Promise<void> {
  await forgetCommand();
  ctx.state += 1;
}

const ofProgram = Promise.withResolvers<void>();
const counter = defineObject({
  state: () => 0,
  atomic: ['transaction'],
  methods: {
    ordinary: (ctx) => add(ctx),
    transaction: (ctx) => add(ctx),
    reject: () => ofProgram.reject(new Error('a promise of the program')),
  },
});
const system = start(groups({ domain: 'shared', transport: memory(memoryHub()) }));
const counters = spawnObjects(system, counter, 'counters', { shards: 1 });

for (const method of ['ordinary', 'transaction'] as const) {
  const ref = counters.of(method);
  const end = await ref[method]().then(
    () => 'returns',
    ({ message }: Error) => message,
  );
  console.log(`${method}: ${end}, ${await read(ref, (count) => count)}`);
}
await counters.of('last').reject();
await sleep(100);
process.exit(0);
