/** The program that each mount serves. Next.js bundles it, so it imports nothing of the tests. */
import { EventEmitter, once } from 'node:events';
import { type Ref, start } from 'nact';
import { z } from 'zod';
import { expose, gateway } from '../../../../../actors/web/gateway/index.js';
import { groups, memory, memoryHub } from '../../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../../actors/objects/index.js';

/** No stream ends by itself while a test runs. */
export const limits = {
  bodyBytesMax: 1000,
  depthMax: 4,
  bodyMillis: 3_600_000,
  callsMax: 3,
  subscriptionsMax: 3,
  streamMillis: 3_600_000,
  bytesMax: 40 * 1024 * 1024,
};
/** The other site that may use it. */
export const listed = 'https://shop.example';

const gates = new EventEmitter();

const room = defineObject({
  state: () => 0,
  emits: 0,
  methods: {
    erhöhe(ctx) {
      ctx.emit(++ctx.state);
      return ctx.state;
    },
    async *answer(ctx) {
      yield 'first\n';
      await once(gates, ctx.user?.id ?? '');
      yield 'second';
      return 'whole';
    },
    echo: (_ctx, value?: unknown) => value,
    /** Waits at the gate that has the name of its user. */
    hold: (ctx) => once(gates, ctx.user?.id ?? '').then(() => 'done'),
    waiting: (_ctx, gate: string) => gates.listenerCount(gate),
    open: (_ctx, gate: string) => gates.emit(gate),
    fail(): void {
      throw new RangeError('too low');
    },
  },
});

/** A user such as `ann+5` sees five spaces after each number. `late ann` waits at that gate, and is then ann. */
export function startApp<Given extends [unknown, ...unknown[]]>(nameIn: (...given: Given) => unknown) {
  const kept = globalThis as { system?: Ref<never> };
  kept.system ??= start(groups({ domain: 'mounts', transport: memory(memoryHub()), reload: true }));
  const rooms = expose(spawnObjects(kept.system, room, 'rooms', { shards: 1, timeLimit: 120_000 }), {
    async allow({ id }, key) {
      if (key.startsWith('slow')) await once(gates, id);
      return !key.endsWith('private');
    },
    watch: (count, { id }) => `${count}${' '.repeat(Number(id.split('+')[1] ?? 0))}`,
    events: (count) => (count === 2 ? undefined : count),
    presence: { input: z.string(), user: ({ id }) => id },
    methods: {
      answer: { input: [] },
      erhöhe: { input: [] },
      echo: { input: [z.unknown()] },
      hold: { input: [] },
      waiting: { input: [z.string()] },
      open: { input: [z.string()] },
      fail: { input: [], errors: ['RangeError'] },
    },
  });
  const authenticate = async (...given: unknown[]) => {
    const name = nameIn(...(given as Given));
    if (typeof name !== 'string') return undefined;
    if (name.startsWith('late ')) await once(gates, name);
    return { id: name.replace('late ', '') };
  };
  return gateway(kept.system, { authenticate, expose: { rooms }, origins: [listed], limits });
}
