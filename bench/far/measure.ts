/** One measurement, in a process of its own: nodes join, ask, send and fetch a state, and then the oldest is killed. */
import { randomBytes } from 'node:crypto';
import { must } from '../../lib/assert.js';
import { millis } from '../clock.js';
import { privateNetwork } from '../processes.js';
import { type Remote, serve, startRemote } from '../remote.js';
import { median } from '../statistics.js';
import type { SiteAssignment, SiteNode } from './node.js';
import { runSwitch } from './switch.js';

/** What to measure. */
export interface Case extends Pick<SiteAssignment, 'transport' | 'path' | 'windowBytes'> {
  readonly sites: number;
  readonly seconds: number;
  readonly stateBytes: number;
  readonly congestion: string;
}

/** The figures of a case. Times are in milliseconds. */
export interface Figures {
  readonly join: number;
  readonly ask: number;
  readonly state: number;
  readonly crash: number;
  readonly megabytesPerSecond: number;
  /** All bytes that the nodes gave their transports, for each byte of multicasts and state. */
  readonly bytesPerByte: number;
  /** Before the kill: suspicions, and nodes that were excluded or had bootstrapped a second domain. */
  readonly suspicions: number;
  readonly restarts: number;
}

const asks = 5;
const slowMillisMax = 600_000;

async function timed(work: () => Promise<unknown>): Promise<number> {
  const from = millis();
  await work();
  return millis() - from;
}

function viewOfAll(nodes: readonly Remote<SiteNode>[]): Promise<number[]> {
  return Promise.all(nodes.map((node) => node.call('view', nodes.length)));
}

/** Starts the nodes one after the other. `join` is the time that the last one took. */
async function assemble(each: Case): Promise<{ nodes: Remote<SiteNode>[]; join: number }> {
  const common = { ...each, ...privateNetwork(), key: randomBytes(32).toString('hex') };
  const nodes: Remote<SiteNode>[] = [];
  let join = NaN;
  for (let site = 0; site < each.sites; site++) {
    const assignment: SiteAssignment = { ...common, site };
    nodes.push(startRemote(`site ${site}`, new URL('./node.js', import.meta.url), assignment));
    join = must((await viewOfAll(nodes)).at(-1), 'joiner');
  }
  return { nodes, join };
}

async function measure(each: Case): Promise<Figures> {
  if (each.transport === 'tcp') runSwitch(each.path, each.congestion);
  const { nodes, join } = await assemble(each);
  const [oldest, youngest] = [must(nodes[0], 'oldest'), must(nodes.at(-1), 'youngest')];
  const asked: number[] = [];
  while (asked.length < asks) asked.push(await timed(() => youngest.call('ask', null)));
  const rate = await youngest.call('send', each.seconds * 1000, slowMillisMax);
  await oldest.call('hold', each.stateBytes);
  const state = await timed(async () => {
    const bytes = await youngest.call('hold', 0, slowMillisMax);
    if (bytes !== each.stateBytes) throw new Error(`the joiner has ${bytes} of ${each.stateBytes} bytes`);
  });
  const counts = await Promise.all(nodes.map((node) => node.call('counts', null)));
  const sum = (name: keyof (typeof counts)[number]): number => counts.reduce((all, one) => all + one[name], 0);
  return {
    join,
    ask: median(asked),
    state,
    crash: await timed(() => Promise.all([oldest.kill(), viewOfAll(nodes.slice(1))])),
    megabytesPerSecond: rate / 1000,
    bytesPerByte: sum('bytesOut') / sum('payloadBytesOut'),
    suspicions: sum('suspicions'),
    restarts: sum('restarts'),
  };
}

const served = { measure };

/** The functions that such a process serves. */
export type Measurer = typeof served;

serve(served);
