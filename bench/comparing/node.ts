/** One process of the benchmark of the prop `compare`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { dispatch, start } from 'nact';
import { ask, type Context, explain, flush, groups, spawnReplicated, udpMulticast } from '../../actors/index.js';
import { spawnSharded } from '../../actors/sharding/index.js';
import { assignmentOf, type Network } from '../processes.js';
import { serve } from '../remote.js';

const keys = 100_000;
const { domain, address, port, directory, compare } = assignmentOf<Network & { directory: string; compare: boolean }>();
const system = start(
  groups({
    domain,
    directory,
    detector: { timeout: 20_000 },
    transport: udpMulticast({ address, port }),
    insecure: true,
  }),
);
let next = 0;
const key = (): string => `key-${(next = (next + 7919) % keys)}`;

const count = (all: Map<string, number>, name: string) => all.set(name, (all.get(name) ?? 0) + 1);
const add = ({ sum }: { sum: number }, n: number, ctx: Context) => (ctx.reply(sum), { sum: sum + n });
const table = spawnReplicated(system, count, 'table', { initialState: new Map(), durable: false, compare });
const source = spawnReplicated(system, (n: number, name: string, ctx) => (ctx.send(table, name), n + 1), 'source', {
  initialState: 0,
  durable: false,
  compare,
});
const asking = (durable: boolean) => {
  const actors = spawnSharded(system, add, `keyed-${durable}`, {
    initialState: { sum: 0 },
    shards: 12,
    durable,
    compare,
  });
  return async () =>
    (
      await Promise.all(
        Array.from({ length: 256 }, () => ask(actors.of(key()), 1, { replies: 'one', timeout: 60_000 })),
      )
    ).length;
};
const flooding = (ref: typeof table | typeof source) => async () => {
  for (let i = 0; i < 10_000; i++) dispatch(ref, key());
  await flush(ref);
  while (explain(ref).sends) await sleep(1);
  return 10_000;
};
const loads = {
  multicasts: flooding(table),
  sends: flooding(source),
  'keyed asks': asking(false),
  'keyed asks on disk': asking(true),
};

/** A kind of traffic. */
export type Load = keyof typeof loads;

const served = {
  /** The processor time so far. */
  micros: (_: null): number => process.cpuUsage().user + process.cpuUsage().system,
  /** Resolves with the number of messages, and their time. */
  async run({ load, millis }: { load: Load; millis: number }): Promise<{ count: number; millis: number }> {
    const from = performance.now();
    let count = 0;
    do count += await loads[load]();
    while (performance.now() - from < millis);
    return { count, millis: performance.now() - from };
  },
};

/** The functions that such a process serves. */
export type ComparingNode = typeof served;

serve(served);
