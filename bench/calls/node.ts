/** One process of any crew. All sides run the same loops, which time each call and check its result. */
import { setImmediate } from 'node:timers/promises';
import { assignmentOf, type Network } from '../processes.js';
import { serve } from '../remote.js';
import { loopback, openUnicast } from '../sockets.js';
import type { CallName, CrewName } from './rows.js';
import { openBare, openGroups, openRedis, openReplicated, type Side } from './sides.js';
import { listen } from './web.js';

/** The assignment of the process. */
export interface CallsAssignment extends Network {
  readonly crew: CrewName;
  /** 0 for the oldest process. */
  readonly index: number;
  readonly modules: string;
}

/** A call. `last` is a number that each call hands to the next, also to that of another process. */
interface Call {
  readonly timed: (last: number) => Promise<unknown>;
  /** Checks the result, outside the measured time. Returns the number for the next call. */
  readonly after: (result: unknown, last: number) => number | Promise<number>;
}

const { crew, index, modules, ...network } = assignmentOf<CallsAssignment>();
const openers: Record<CrewName, () => Promise<Partial<Side>>> = {
  groups: () => openGroups(network),
  alone: () => openGroups(network),
  redis: () => openRedis(network, modules),
  replicated: () => openReplicated(network, modules),
  bare: () => openBare(network, index),
  memory: async () => ({ stores: async () => ({}) }),
};
let side: Side;

const key = 'key';
const valueOf = (n: number): string => String(n).padEnd(100, 'x');

function expectValue(read: unknown, n: number): number {
  const value = typeof read === 'object' ? (read as { value: unknown } | null)?.value : read;
  if (value !== valueOf(n)) throw new Error(`a read gave ${String(value)} after write ${n}`);
  return n;
}

const next = (_: unknown, last: number): number => last + 1;
const calls: Record<CallName, Call> = {
  set: { timed: (last) => side.set(key, valueOf(last + 1)), after: next },
  setPipelined: { timed: (last) => side.setPipelined(key, valueOf(last + 1)), after: next },
  setTwice: { timed: (last) => side.set(key, valueOf(0)).then(() => side.set(key, valueOf(last + 1))), after: next },
  latest: { timed: () => side.latest(key), after: expectValue },
  fetch: { timed: () => side.fetch(key), after: expectValue },
  latestOfAnother: {
    timed: () => side.latest(key),
    after: (read, last) => side.set(key, valueOf(expectValue(read, last) + 1)).then(() => last + 1),
  },
  lock: {
    timed: () => side.lock(),
    after(fence, last) {
      if (typeof fence === 'number' && fence <= last) throw new Error(`fence ${fence} came after ${last}`);
      return typeof fence === 'number' ? fence : last;
    },
  },
};

/** Microseconds of each call since the last `collect`. */
let micros: number[] = [];

async function callOnce({ timed, after }: Call, last: number): Promise<number> {
  const from = performance.now();
  const result = await timed(last);
  micros.push(1000 * (performance.now() - from));
  return after(result, last);
}

/** A datagram on this socket gives the process its turn. */
const turns = openUnicast();

/** Some calls: which, for how long, and the number from the call before them. */
interface Run {
  readonly call: CallName;
  readonly millis: number;
  readonly last: number;
}

const served = {
  /** Resolves with the port at which this process gets its turns. */
  async open(_: null): Promise<number> {
    side = (await openers[crew]()) as Side;
    return (await turns).address().port;
  },
  /** Starts the Express app. Resolves with its port. */
  listen: async (_: null): Promise<number> => listen(await side.stores()),
  /** Writes the value that the first read must find. */
  reset: async (_: null): Promise<void> => void (await side.set(key, valueOf(0))),
  /** Fails unless write `n` is the latest. */
  verify: async (n: number): Promise<void> => void expectValue(await side.latest(key), n),
  /** Makes calls, each in a new turn of the event loop, as requests would. Resolves with the last number. */
  async run({ call, millis, last }: Run): Promise<number> {
    const until = performance.now() + millis;
    do {
      last = await callOnce(calls[call], last);
      await setImmediate();
    } while (performance.now() < until);
    return last;
  },
  /** From now on makes a call at each turn, and passes the turn on to the port `to`. */
  async follow({ call, to }: { readonly call: CallName; readonly to: number }): Promise<void> {
    const socket = await turns;
    socket.removeAllListeners('message').on('message', (last) => {
      void callOnce(calls[call], Number(last)).then((n) => socket.send(String(n), to, loopback));
    });
  },
  /** Makes a call, passes the turn on to the port `to`, and waits for it to come back; and so on. */
  async lead({ call, millis, last, to }: Run & { readonly to: number }): Promise<number> {
    const socket = await turns;
    const until = performance.now() + millis;
    do {
      socket.send(String(await callOnce(calls[call], last)), to, loopback);
      last = Number(await new Promise((resolve) => socket.once('message', resolve)));
    } while (performance.now() < until);
    return last;
  },
  /** The times of the calls since the last time, and this process's totals. */
  collect(_: null): { micros: Float64Array; cpuMicros: number; datagrams: number } {
    const { user, system } = process.cpuUsage();
    const taken = Float64Array.from(micros);
    micros = [];
    return { micros: taken, cpuMicros: user + system, datagrams: (side as Partial<Side>).datagrams?.() ?? NaN };
  },
};

/** The functions that such a process serves. */
export type CallsNode = typeof served;

serve(served);
