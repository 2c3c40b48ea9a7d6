/** Measures a chain of actors in turns with one actor, and the memory of pending timers. */
import { MeasurementFailed } from '../crew.js';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import type { Track } from '../track.js';
import type { ComposingNode, Route } from './node.js';

/** The processes that have the groups. */
export const processes = 3;

/** What is measured. */
export interface ComposingPlan {
  readonly rounds: number;
  readonly millis: number;
  readonly timers: number;
}

/** The figures of a run. */
export interface ComposingFigures {
  /** Messages a second, in each round. */
  readonly rates: Readonly<Record<Route, number[]>>;
  readonly timers: TimerFigures;
}

/** What a timer costs. */
interface TimerFigures {
  /** The bytes of a timer beyond its encoded message: where it was set, and at a joiner. */
  readonly bytes: number;
  readonly bytesAtJoiner: number;
  /** From the start of a process until it has all timers. */
  readonly joinMillis: number;
}

type Node = Remote<ComposingNode>;

/** Starts the processes, measures, and ends them. */
export async function measureComposing(plan: ComposingPlan, to: Track): Promise<ComposingFigures> {
  const network = privateNetwork();
  const crew: Node[] = [];
  const startNode = (): Node => {
    const node = startRemote<ComposingNode>(`process ${crew.length}`, new URL('node.js', import.meta.url), network, [
      '--expose-gc',
    ]);
    crew.push(node);
    return node;
  };
  try {
    for (let i = 0; i < processes; i++) await startNode().call('ready', null);
    const sender = crew[0] as Node;
    const rates = await ratesOf(sender, plan, to);
    const timers = await timersOf(sender, startNode, plan.timers);
    to.done();
    return { rates, timers };
  } finally {
    await Promise.all(crew.map((node) => node.kill()));
  }
}

async function ratesOf(sender: Node, { rounds, millis }: ComposingPlan, to: Track): Promise<ComposingFigures['rates']> {
  const rates: ComposingFigures['rates'] = { single: [], chain: [] };
  const routes: Route[] = ['single', 'chain'];
  // round 0 warms up
  for (let round = 0; round <= rounds; round++) {
    for (const route of round % 2 === 0 ? routes : routes.toReversed()) {
      const rate = await sender.call('flood', { route, millis });
      if (round > 0) rates[route].push(rate);
    }
    to.done();
  }
  return rates;
}

async function timersOf(sender: Node, startNode: () => Node, count: number): Promise<TimerFigures> {
  const empty = startNode();
  await empty.call('ready', null);
  const [before, without] = [await sender.call('memory', null), await empty.call('memory', null)];
  await empty.kill();
  const messageBytes = await sender.call('setTimers', count);
  const after = await sender.call('memory', null);
  const from = performance.now();
  const joiner = startNode();
  const pending = await joiner.call('ready', null);
  const joinMillis = performance.now() - from;
  if (pending !== count) throw new MeasurementFailed(`a joiner has got ${pending} of ${count} timers`);
  const atJoiner = await joiner.call('memory', null);
  return {
    bytes: (after - before - messageBytes) / count,
    bytesAtJoiner: (atJoiner - without - messageBytes) / count,
    joinMillis,
  };
}
