/** Measures real processes: a few with many groups, and many with one group. All times are in milliseconds. */
import { setTimeout as sleep } from 'node:timers/promises';
import { millis } from '../clock.js';
import { MeasurementFailed } from '../crew.js';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import { mean, sum } from '../statistics.js';
import type { NodeAssignment, ScaleNode } from './node.js';
import { defaults } from '../../lib/state/options.js';

type Nodes = readonly Remote<ScaleNode>[];

/** The times that both measurements take. */
interface Times {
  /** From the start of the processes until all have loaded their code. */
  readonly load: number;
  /** From then until all are in the domain and in one group. */
  readonly join: number;
  /** From the kill of the oldest node until every member of every group has the new view. */
  readonly crash: number;
  /** How often a node suspected a living one. */
  readonly suspicions: number;
}

/** The costs of many groups. */
export interface GroupsRow extends Times {
  readonly groups: number;
  /** From the first spawn until every member has its state and the full view. */
  readonly form: number;
  /** The longest wait for a multicast in another group meanwhile. */
  readonly longestWait: number;
  /** Bytes of one node's heap for an idle group: before its first message, and after every member has sent one. */
  readonly heap: number;
  readonly heapAfterUse: number;
}

/** The costs of a large group. */
export interface MembersRow extends Times {
  readonly members: number;
  readonly heartbeat: number;
  /** Until all members have delivered a burst, of which each has sent its share. */
  readonly burst: number;
  /** Processor time of all nodes together in a second at rest. */
  readonly idleCpu: number;
}

/** The number of nodes that have many groups. */
export const nodesOfGroups = 4;
/** The least number of multicasts in a burst. */
export const burstLength = 10_000;
/** The nodes come to rest for this long between two parts. */
const restMillis = 1000;
/** After a burst, many nodes need so many heartbeats until they acknowledge nothing more and polls have taken over. */
const restHeartbeats = 8;
/** A hundred processes take long to load their code on few cores. */
const loadMillisMax = 300_000;

function all<T>(nodes: Nodes, call: (node: Remote<ScaleNode>) => Promise<T>): Promise<T[]> {
  return Promise.all(nodes.map(call));
}

/** The time from an action until the last node reports its result. */
async function timed(
  nodes: Nodes,
  act: () => Promise<unknown>,
  end: 'sized' | 'delivered',
  count: number,
): Promise<number> {
  const from = millis();
  const [, times] = await Promise.all([act(), all(nodes, (node) => node.call(end, count))]);
  return Math.max(...times) - from;
}

/** Forms a domain of so many processes, measures in it, and kills its oldest node. */
async function inDomain<T>(
  count: number,
  heartbeat: number,
  measure: (nodes: Nodes) => Promise<T>,
): Promise<T & Times> {
  const network = privateNetwork();
  const from = millis();
  const nodes = Array.from({ length: count }, (_, i) => {
    const assignment: NodeAssignment = { ...network, heartbeat, name: `member-${i}` };
    return startRemote<ScaleNode>(assignment.name, new URL('./node.js', import.meta.url), assignment, ['--expose-gc']);
  });
  try {
    await all(nodes, (node) => node.call('cpu', null, loadMillisMax));
    const load = millis() - from;
    const join = await timed(nodes, () => all(nodes, (node) => node.call('enter', null)), 'sized', count);
    const measured = await measure(nodes);
    const suspicions = sum(await all(nodes, (node) => node.call('suspicions', null)));
    return { ...measured, load, join, suspicions, crash: await crashOldest(nodes) };
  } finally {
    await all(nodes, (node) => node.kill());
  }
}

async function crashOldest(nodes: Nodes): Promise<number> {
  const oldest = await nodes[0]?.call('oldest', null);
  const victims = nodes.filter(({ name }) => name === oldest);
  const rest = nodes.filter(({ name }) => name !== oldest);
  const views = all(rest, (node) => node.call('sized', rest.length));
  // all have read that call before the clock starts, so that reading it does not count
  const kill = cpuOf(rest).then(async () => {
    const from = millis();
    await all(victims, (node) => node.kill());
    return from;
  });
  const [from, times] = await Promise.all([kill, views]);
  return Math.max(...times) - from;
}

async function cpuOf(nodes: Nodes): Promise<number> {
  return sum(await all(nodes, (node) => node.call('cpu', null)));
}

async function heapAtRest(nodes: Nodes): Promise<number> {
  await sleep(restMillis);
  const heaps: number[] = [];
  for (const node of nodes) heaps.push(await node.call('heap', null));
  return mean(heaps);
}

/** Has each node send so many messages in each group. Resolves with the time until all have delivered all. */
function sendAll(nodes: Nodes, each: number, groups: number): Promise<number> {
  return timed(nodes, () => all(nodes, (node) => node.call('send', each)), 'delivered', each * groups * nodes.length);
}

/** Measures four nodes that all join so many groups. */
export function measureGroups(groups: number): Promise<GroupsRow> {
  return inDomain(nodesOfGroups, defaults.heartbeat, async (nodes) => {
    const before = await heapAtRest(nodes);
    const forming = async (): Promise<number> => {
      const time = await timed(nodes, () => all(nodes, (node) => node.call('spawn', groups)), 'sized', nodes.length);
      await all(nodes, (node) => node.call('rest', null));
      return time;
    };
    const [waits, form] = await Promise.all([all(nodes.slice(-1), (node) => node.call('pulse', null)), forming()]);
    const heap = ((await heapAtRest(nodes)) - before) / groups;
    await sendAll(nodes, 1, groups + 1);
    const heapAfterUse = ((await heapAtRest(nodes)) - before) / groups;
    return { groups, form, longestWait: Math.max(...waits), heap, heapAfterUse };
  });
}

/** Measures so many nodes in one group. Rejects unless all deliver the same messages in the same order. */
export function measureMembers(members: number, heartbeat: number): Promise<MembersRow> {
  return inDomain(members, heartbeat, async (nodes) => {
    await sleep(restMillis);
    const burst = await sendAll(nodes, Math.ceil(burstLength / members), 1);
    const checksums = new Set(await all(nodes, (node) => node.call('checksum', null)));
    if (checksums.size > 1) throw new MeasurementFailed(`${members} members delivered in ${checksums.size} orders`);
    await sleep(Math.max(restMillis, restHeartbeats * heartbeat));
    const from = millis();
    const before = await cpuOf(nodes);
    await sleep(2 * restMillis);
    return { members, heartbeat, burst, idleCpu: (1000 * ((await cpuOf(nodes)) - before)) / (millis() - from) };
  });
}
