/** One process of either side. Both run the same loop. */
import { setImmediate } from 'node:timers/promises';
import { assignmentOf, type Network } from '../processes.js';
import { serve } from '../remote.js';
import { openRedis } from './redis.js';
import { openToolkit } from './toolkit.js';
import { keys, value, type Work, type WorkName, works } from './work.js';

/** The assignment of the process. */
export interface ToolsAssignment extends Network {
  readonly side: 'toolkit' | 'redis';
  readonly modules: string;
}

/** A lane whose calls need not wait lets the event loop run after so many. */
const burst = 200;

const { side, modules, ...network } = assignmentOf<ToolsAssignment>();
let handled = 0;
const handle = (): void => void (handled += 1);
const opened = side === 'redis' ? openRedis(modules, network.port, handle) : openToolkit(network, handle);

/** Does one kind of work for some time. Resolves with the number of completed operations. */
async function run({ name, millis }: { readonly name: WorkName; readonly millis: number }): Promise<number> {
  const { lanes, step, batch = 1, result }: Work = works[name];
  const target = (await opened)[lanes === 1 ? 'single' : 'pipelined'];
  let calls = 0;
  let isOver = false;
  setTimeout(() => (isOver = true), millis);
  async function drive(lane: string): Promise<void> {
    for (let i = 1; !isOver; i++) {
      let got = step(target, keys[calls++ % keys.length] as string, lane);
      if (got instanceof Promise) got = await got;
      else if (i % burst === 0) await setImmediate();
      if (result !== undefined && got !== result) throw new Error(`${name}: got ${String(got)}`);
    }
  }
  await Promise.all(Array.from({ length: lanes }, (_, i) => drive(`lane-${process.pid}-${i}`)));
  return calls * batch;
}

const served = {
  /** Gives each key its value. */
  async fill(_: null): Promise<void> {
    const { pipelined } = await opened;
    await Promise.all(keys.map((key) => pipelined.set(key, value)));
  },
  run,
  /** The number of messages and jobs that this process has handled since the last call. */
  handled(_: null): number {
    const count = handled;
    handled = 0;
    return count;
  },
};

/** The functions that such a process serves. */
export type ToolsNode = typeof served;

serve(served);
