/** A server with documents, or their caller. This uses only the public API, so it also runs on older commits. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import { firstValueFrom } from 'rxjs';
import { explain, groups, leave, leaveDomain, readiness, tcp } from '../../actors/index.js';
import { spawnObjects } from '../../actors/objects/index.js';
import { listenWith, plainHandler } from '../app/http.js';
import type { ServerAssignment } from '../app/node.js';
import { type DocumentsSetup, sweptKeys } from '../app/work.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { keysOfAll, probe } from '../shards/probe.js';
import { fill, keyOf, outstanding } from '../shards/work.js';
import { loopback } from '../sockets.js';
import { sum } from '../statistics.js';
import { churn } from './churn.js';
import { defineDocument, expectCount } from './documents.js';
import type { Visit } from './rooms.js';
import { shards } from './work.js';

const pollMillis = 50;
const lifeMillisMax = 25 * 3600 * 1000;

const sockets = new Set<Socket>();
for (const channel of ['net.client.socket', 'net.server.socket'])
  subscribe(channel, (message) => void sockets.add((message as { socket: Socket }).socket));

const { setup, domain, index, seeds, directory } = assignmentOf<ServerAssignment<DocumentsSetup>>();
const { durable, keys, cacheBytesMax } = setup;
const replica = index !== setup.caller;
const transport = tcp({ listen: seeds[index] ?? `${loopback}:0`, seeds });
const limits = cacheBytesMax === undefined ? {} : { cacheBytesMax };
const votes = { voters: seeds.length, weights: index < seeds.length ? 1 : 0 };
const system = start(
  groups({ domain, name: `server-${index}`, ...votes, transport, insecure: true, directory, limits }),
);
const objects = spawnObjects(system, defineDocument(setup), 'documents', { durable, replica });
const layout = () => firstValueFrom(objects.placement);
/** Small objects need more calls under way to fill a round of commits. */
const lanes = setup.textBytes < 1000 ? 8 * outstanding : outstanding;
let endLoad: () => Promise<number>;
let visit: (visit: Visit) => Promise<number>;

/** For each write so far: how many of the first objects it has changed. */
type Writes = readonly number[];

function expectWritten(writes: Writes, n: number, count: number): void {
  expectCount(keyOf(n), count, writes.filter((changed) => n < changed).length);
}

/** A start may outlast a call's time limit. The parent limits the whole wait. */
function insist(n: number): Promise<number> {
  const answer = objects.of(keyOf(n)).checkedCount();
  return answer.catch(() => sleep(pollMillis, n).then(insist));
}

async function isWhole(hosts: number): Promise<boolean> {
  const { nodes, shards: all, replicas } = await layout();
  const isHeld = all.every(({ holders }) => holders.length === Math.min(hosts, replicas));
  return nodes.length === hosts && isHeld && (hosts < replicas || readiness(system).isSafe);
}

const served = {
  /** Serves the counters, without the call that has made them. Resolves with the port. */
  listen: (_: null) => listenWith(plainHandler(async (key) => (await objects.of(key).add()) - 1)),

  /** Resolves when so many hosts, by default three, have all copies. */
  async settled(hosts: number | null): Promise<void> {
    while (!(await isWhole(hosts ?? seeds.length))) await sleep(pollMillis);
  },

  /** Resolves when nothing is going to move. After a restart that takes `rebalanceAfter`. */
  async still(_: null): Promise<void> {
    while (!(await layout()).isSettled) await sleep(pollMillis);
  },

  layout: (_: null) => layout(),

  /** Makes the last of these writes. */
  write: (writes: Writes): Promise<void> =>
    fill(writes.at(-1) ?? 0, async (n) => expectWritten(writes, n, await objects.of(keyOf(n)).add()), lanes),

  /** Rejects unless all objects are right. */
  check: (writes: Writes): Promise<void> =>
    fill(keys, async (n) => expectWritten(writes, n, await objects.of(keyOf(n)).checkedCount()), lanes),

  /** Resolves when some objects from all over have given the right answer. */
  sample: (writes: Writes): Promise<void> =>
    fill(sweptKeys, async (i) => {
      const n = Math.floor((i * keys) / sweptKeys);
      expectWritten(writes, n, await insist(n));
    }),

  /** The timers in this host's groups. */
  async timers(_: null): Promise<number> {
    const keyIn = new Map(keysOfAll(shards, objects).map((key) => [objects.shardOf(key), key]));
    const refs = (await layout()).groups.map(({ first }) => objects.of(keyIn.get(first) as string));
    return sum(refs.map((ref) => explain(ref).timers?.count ?? 0));
  },

  count: (_: null): Promise<number> => objects.count(),

  /** Begins to write to a new key of each shard, again and again. */
  beginProbe(_: null): void {
    const prefix = `probe-${Date.now()}-`;
    const probed = keysOfAll(shards, { shardOf: (key) => objects.shardOf(prefix + key) });
    endLoad = probe(probed, async (key, n) => expectCount(prefix + key, await objects.of(prefix + key).touch(), n + 1));
  },

  /** See {@link churn}. */
  beginChurn(_: null): void {
    endLoad = churn(keys, (key) => objects.of(key));
  },

  /** Ends the probe or the churn, and resolves with its figure. */
  endLoad: (_: null): Promise<number> => endLoad(),

  /** Splits each group that has several shards. */
  async split(_: null): Promise<void> {
    const wide = (await layout()).groups.filter(({ first, last }) => last > first);
    if (wide.length === 0) throw new Error('each shard is a group already: give a smaller --size');
    for (const { first } of wide) await objects.split(first);
  },

  /** Gives this host's shards to the others. */
  handOver: (_: null) => leave(objects),

  /** What a program does at SIGTERM. */
  leaveDomain: async (_: null): Promise<void> => void (await leaveDomain(system)),

  /** The bytes that have come over TCP. */
  received: (_: null): number => sum([...sockets].map(({ bytesRead }) => bytesRead)),

  async openRooms(_: null): Promise<void> {
    visit = (await import('./rooms.js')).openRooms(system, replica);
  },

  visit: (given: Visit): Promise<number> => visit(given),
};

/** The functions that such a process serves. */
export type DocumentsNode = typeof served;

serve(served, lifeMillisMax);
