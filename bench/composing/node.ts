/** One process of the benchmark of `ctx.send` and `ctx.after`. It has a member of every group. */
import { setImmediate } from 'node:timers/promises';
import { dispatch, start } from 'nact';
import {
  environment,
  explain,
  type GroupRef,
  groups,
  multicast,
  read,
  spawnReplicated,
  udpMulticast,
} from '../../actors/index.js';
import { type Change, createChanges } from '../objects.js';
import { assignmentOf, type Network } from '../processes.js';
import { serve } from '../remote.js';

/** Where a flood goes: to one actor, or through three. */
export type Route = 'single' | 'chain';

/** The messages that may be on their way to the last actor, and those that one turn of the event loop sends. */
const windowMessages = 40_000;
const burst = 1000;
/** The timers that one message sets. */
const timersPerMessage = 5000;
const dayMillis = 86_400_000;

const { domain, address, port } = assignmentOf<Network>();
// the load may keep a process from the processor for long
const system = start(
  groups({ domain, detector: { timeout: 20_000 }, transport: udpMulticast({ address, port }), insecure: true }),
);
const changeOf = createChanges(0);
const sent = { single: 0, chain: 0 };
const arrived = { single: 0, chain: 0 };
let wake: (() => void) | undefined;

function spawnLast(route: Route): GroupRef<Change, number> {
  const count = (next: number, { value }: Change): number => {
    if (value !== next) throw new Error(`${route}: message ${value} came in place of ${next}`);
    arrived[route] = next + 1;
    wake?.();
    wake = undefined;
    return next + 1;
  };
  return spawnReplicated(system, count, route, { initialState: 0 });
}

function spawnBefore(next: GroupRef<Change>, name: string): GroupRef<Change, number> {
  return spawnReplicated(system, (count: number, change: Change, ctx) => (ctx.send(next, change), count + 1), name, {
    initialState: 0,
  });
}

const last = { single: spawnLast('single'), chain: spawnLast('chain') };
const second = spawnBefore(last.chain, 'second');
const entries = { single: last.single, chain: spawnBefore(second, 'first') };

/** The message and the name of a timer. */
const messageOf = (id: number) => ({ type: 'expire', id });
const nameOf = (id: number): string => `order-${id}`;

const timed = spawnReplicated(
  system,
  (made: number, message: number | object, ctx) => {
    if (typeof message !== 'number') return made;
    for (let id = made; id < made + message; id++) ctx.after(dayMillis + id, messageOf(id), { name: nameOf(id) });
    return made + message;
  },
  'timed',
  { initialState: 0 },
);

const served = {
  /** Resolves when this process has the state of every group, with the number of pending timers. */
  async ready(_: null): Promise<number> {
    await Promise.all([timed, second, last.chain, ...Object.values(entries)].map((ref) => read(ref, () => undefined)));
    return explain(timed).timers?.count ?? 0;
  },

  /** Sends for some time, and waits for the last message to arrive. Resolves with the messages a second. */
  async flood({ route, millis }: { readonly route: Route; readonly millis: number }): Promise<number> {
    const next = () => new Promise<void>((resolve) => (wake = resolve));
    const [from, before] = [performance.now(), sent[route]];
    do {
      for (let i = 0; i < burst; i++) dispatch(entries[route], changeOf(sent[route]++));
      await setImmediate();
      while (sent[route] - arrived[route] > windowMessages) await next();
    } while (performance.now() - from < millis);
    while (arrived[route] < sent[route]) await next();
    return (1000 * (sent[route] - before)) / (performance.now() - from);
  },

  /** Sets so many timers, each with a name. Resolves with the bytes of their encoded messages. */
  async setTimers(count: number): Promise<number> {
    for (let left = count; left > 0; left -= timersPerMessage)
      await multicast(timed, Math.min(left, timersPerMessage)).delivered;
    const { codec } = environment(system);
    let bytes = 0;
    for (let id = 0; id < count; id++) bytes += codec.encode(messageOf(id)).length;
    return bytes;
  },

  /** The bytes that the process keeps, inside and outside of V8's heap. */
  async memory(_: null): Promise<number> {
    for (let i = 0; i < 3; i++) {
      gc?.();
      await setImmediate();
    }
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  },
};

/** The functions that such a process serves. */
export type ComposingNode = typeof served;

serve(served);
