/** Measures the toolkit and Redis in turns, so that other load on the machine hits both alike. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MeasurementFailed } from '../crew.js';
import { startServer } from '../peers/server.js';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import { sum } from '../statistics.js';
import type { Track } from '../track.js';
import type { ToolsAssignment, ToolsNode } from './node.js';
import { processes, type Work, type WorkName, works } from './work.js';

type SideName = ToolsAssignment['side'];
type Crew = Remote<ToolsNode>[];

/** What is measured. */
export interface ToolsPlan {
  readonly names: readonly WorkName[];
  readonly sides: readonly SideName[];
  readonly rounds: number;
  readonly millis: number;
  readonly modules: string;
}

/** Operations a second of all processes together, in each round. */
export interface Row extends Readonly<Record<SideName, number[]>> {
  readonly name: WorkName;
}

const pollMillis = 5;
/** A measurement fails if messages or jobs are missing, and none is handled for this long. */
const silenceMillisMax = 30_000;

/** Starts both sides, measures each kind of work, and ends all processes. */
export async function measureTools(plan: ToolsPlan, to: Track): Promise<Row[]> {
  const { sides, modules } = plan;
  const network = privateNetwork();
  const crews: Record<SideName, Crew> = { toolkit: [], redis: [] };
  const dismiss = () => Promise.all([...crews.toolkit, ...crews.redis].map((node) => node.kill()));
  const failed = ({ message }: Error): void => {
    to.tell(message);
    void dismiss();
  };
  const server = sides.includes('redis') ? await startServer('redis-pubsub', network.port, failed) : null;
  try {
    for (const side of sides) {
      const assignment: ToolsAssignment = { ...network, side, modules };
      for (let i = 0; i < processes; i++) {
        const node = startRemote<ToolsNode>(`${side} ${i}`, new URL('node.js', import.meta.url), assignment);
        crews[side].push(node);
        await node.call('fill', null);
      }
    }
    const rows: Row[] = [];
    for (const name of plan.names) {
      rows.push(await rowOf(name, crews, plan));
      to.done();
    }
    return rows;
  } finally {
    await dismiss();
    server?.stop();
  }
}

async function rowOf(
  name: WorkName,
  crews: Record<SideName, Crew>,
  { sides, rounds, millis }: ToolsPlan,
): Promise<Row> {
  const row: Row = { name, toolkit: [], redis: [] };
  // round 0 warms up
  for (let round = 0; round <= rounds; round++) {
    for (const side of round % 2 === 0 ? sides : sides.toReversed()) {
      const rate = await rateOf(crews[side], name, millis);
      if (round > 0) row[side].push(rate);
    }
  }
  return row;
}

async function rateOf(crew: Crew, name: WorkName, millis: number): Promise<number> {
  const { lanes, handlers = 0 }: Work = works[name];
  const turns = lanes === 1 ? crew.map((node) => [node]) : [crew];
  const from = performance.now();
  let count = 0;
  for (const nodes of turns) {
    count += sum(await Promise.all(nodes.map((node) => node.call('run', { name, millis: millis / turns.length }))));
  }
  await allHandled(crew, name, count * handlers);
  return (1000 * count) / (performance.now() - from);
}

async function allHandled(crew: Crew, name: WorkName, expected: number): Promise<void> {
  let handled = 0;
  for (let last = performance.now(); handled < expected && performance.now() - last < silenceMillisMax;) {
    const more = sum(await Promise.all(crew.map((node) => node.call('handled', null))));
    if (more > 0) last = performance.now();
    handled += more;
    if (handled < expected) await sleep(pollMillis);
  }
  if (handled !== expected) throw new MeasurementFailed(`${name}: ${handled} were handled instead of ${expected}`);
}
