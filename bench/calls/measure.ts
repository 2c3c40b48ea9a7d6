/** Measures the contenders of each row in turns, so that other load on the machine hits them alike. */
import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { findClient } from '../peers/catalogue.js';
import { type Server, startServer } from '../peers/server.js';
import { privateNetwork } from '../processes.js';
import { ownPrograms } from '../release/build.js';
import { type Remote, startRemote } from '../remote.js';
import { loopback } from '../sockets.js';
import { merged, percentile, sum } from '../statistics.js';
import type { Track } from '../track.js';
import type { CallsAssignment, CallsNode } from './node.js';
import { type Contender, type CrewName, crewSizes, type RowName, type Work } from './rows.js';
import { type Client, openClient } from './web.js';

/** What is measured. */
export interface CallsPlan {
  readonly rows: readonly { readonly name: RowName; readonly contenders: readonly Contender[] }[];
  readonly rounds: number;
  readonly millis: number;
  /** The calls of each contender before the first round. */
  readonly warmUp: number;
  readonly modules: string;
}

/** The figures of one contender. Times are in microseconds. What a contender does not count is NaN. */
export interface Figures {
  readonly calls: number;
  /** Of the calls of all rounds. */
  readonly median: number;
  readonly p99: number;
  /** For each call: the processor time of the crew and its servers, and the datagrams that the crew has sent. */
  readonly cpu: number;
  readonly datagrams: number;
  /** For each round: the median, the calls a second, and the processor time for a call. */
  readonly medians: readonly number[];
  readonly rates: readonly number[];
  readonly cpus: readonly number[];
}

/** One contender's part of a round. */
interface Sample {
  /** Ascending. */
  readonly micros: Float64Array;
  readonly millis: number;
  readonly cpuMicros: number;
  readonly datagrams: number;
}

type Node = Remote<CallsNode>;

interface Crew {
  readonly programs: string;
  /** The oldest first. */
  readonly nodes: Node[];
  /** Where they get their turns. */
  readonly ports: number[];
  readonly servers: Server[];
  client?: Client;
}

/** An app warms up sooner with several connections. */
const warmUpConnections = 8;
const warmUpMillisMax = 5000;

/** Measures all rows, and ends all processes. A crew starts when a row first needs it. */
export async function measureCalls(plan: CallsPlan, to: Track): Promise<Figures[][]> {
  const crews = new Map<string, Crew>();
  async function dismiss(): Promise<void> {
    await Promise.all([...crews.values()].flatMap(({ nodes }) => nodes.map((node) => node.kill())));
    for (const { servers } of crews.values()) for (const server of servers) server.stop();
  }
  async function sample(name: CrewName, work: Work, programs = ownPrograms): Promise<Sample> {
    if ('imports' in work) return sampleImport(work.imports, plan.modules, programs);
    const key = `${name} ${programs}`;
    const crew = crews.get(key) ?? { programs, nodes: [], ports: [], servers: [] };
    if (!crews.has(key)) {
      crews.set(key, crew);
      await assemble(crew, name, plan.modules, ({ message }) => {
        to.tell(message);
        void dismiss();
      });
    }
    return sampleCrew(crew, name, work, plan.millis);
  }
  /** How many calls each crew has made to warm up for a work. */
  const warmed = new Map<string, number>();
  async function warmUp(row: RowName, { label, crew, work, programs }: Contender): Promise<void> {
    const quick = 'route' in work ? { ...work, connections: warmUpConnections } : work;
    const wanted = 'imports' in work ? 1 : plan.warmUp;
    const key = JSON.stringify([crew, quick, programs]);
    let calls = warmed.get(key) ?? 0;
    for (let spent = 0; calls < wanted && spent < warmUpMillisMax;) {
      const { micros, millis } = await sample(crew, quick, programs);
      calls += micros.length;
      spent += millis;
    }
    warmed.set(key, calls);
    if (calls < wanted) to.tell(`warning: ${row}, ${label}: only ${calls} calls to warm up in ${warmUpMillisMax} ms`);
  }
  try {
    const all: Figures[][] = [];
    for (const { name, contenders } of plan.rows) {
      for (const contender of contenders) await warmUp(name, contender);
      const turns = contenders.map((contender) => ({ ...contender, samples: [] as Sample[] }));
      for (let round = 0; round < plan.rounds; round++) {
        for (const { crew, work, programs, samples } of round % 2 === 0 ? turns : turns.toReversed())
          samples.push(await sample(crew, work, programs));
      }
      all.push(turns.map(({ samples }) => figuresOf(samples)));
      to.done();
    }
    return all;
  } finally {
    await dismiss();
  }
}

async function assemble(crew: Crew, name: CrewName, modules: string, failed: (why: Error) => void): Promise<void> {
  const network = privateNetwork();
  const servers = name === 'replicated' ? 3 : name === 'redis' ? 1 : 0;
  for (let i = 0; i < servers; i++) {
    // replicas get their first copy at once, and without a file
    const options =
      i === 0 ? '--repl-diskless-sync-delay 0' : `--repl-diskless-load swapdb --replicaof ${loopback} ${network.port}`;
    crew.servers.push((await startServer('redis-pubsub', network.port + i, failed, options.split(' '))) as Server);
  }
  for (let index = 0; index < crewSizes[name]; index++) {
    const assignment: CallsAssignment = { ...network, crew: name, index, modules };
    const node = startRemote<CallsNode>(`${name} ${index}`, new URL('calls/node.js', crew.programs), assignment);
    crew.nodes.push(node);
    crew.ports.push(await node.call('open', null));
  }
}

async function sampleCrew(
  crew: Crew,
  name: CrewName,
  work: Exclude<Work, { imports: string }>,
  millis: number,
): Promise<Sample> {
  const { nodes, servers } = crew;
  const oldest = nodes[0] as Node;
  async function collect(): Promise<Omit<Sample, 'millis'>> {
    const all = await Promise.all(nodes.map((node) => node.call('collect', null)));
    return {
      micros: merged(all.map(({ micros }) => micros)),
      cpuMicros: sum(all.map(({ cpuMicros }) => cpuMicros)) + 1e6 * sum(servers.map((server) => server.cpuSeconds())),
      datagrams: sum(all.map(({ datagrams }) => datagrams)),
    };
  }
  if ('call' in work) await oldest.call('reset', null);
  else if (!crew.client) {
    const ports: number[] = [];
    for (const node of nodes) ports.push(await node.call('listen', null));
    crew.client = await openClient(ports, name !== 'memory' && name !== 'bare');
  }
  const before = await collect();
  const from = performance.now();
  const last = 'call' in work ? await makeCalls(crew, work, millis) : 0;
  const requests = 'route' in work ? await crew.client?.(work.route, work.connections, millis) : undefined;
  const took = requests?.millis ?? performance.now() - from;
  const after = await collect();
  if ('call' in work && work.call !== 'lock' && name !== 'bare')
    for (const node of nodes) await node.call('verify', last);
  return {
    micros: requests ? merged([requests.micros]) : after.micros,
    millis: took,
    cpuMicros: after.cpuMicros - before.cpuMicros,
    datagrams: after.datagrams - before.datagrams,
  };
}

/** Resolves with the number that the last call has handed on. */
async function makeCalls(
  { nodes, ports }: Crew,
  { call, by }: Extract<Work, { call: string }>,
  millis: number,
): Promise<number> {
  let last = 0;
  if (by === 'turns') {
    const after = (i: number) => ports[(i + 1) % ports.length] as number;
    for (const [i, node] of nodes.entries()) if (i > 0) await node.call('follow', { call, to: after(i) });
    return (nodes[0] as Node).call('lead', { call, millis, last, to: after(0) });
  }
  const callers = { oldest: nodes.slice(0, 1), youngest: nodes.slice(-1), each: nodes }[by];
  for (const node of callers) last = await node.call('run', { call, millis: millis / callers.length, last });
  return last;
}

/** Times one import, in a new process that has loaded nact and RxJS. */
async function sampleImport(what: 'nact-groups' | 'ioredis', modules: string, programs: string): Promise<Sample> {
  const files =
    what === 'ioredis'
      ? [pathToFileURL(findClient(modules, what) ?? what)]
      : ['index', 'toolkit/index'].map((file) => new URL(`../actors/${file}.js`, programs));
  const program = `import 'nact'; import 'rxjs';
    const [cpu, from] = [process.cpuUsage(), performance.now()];
    for (const file of ${JSON.stringify(files)}) await import(file);
    const { user, system } = process.cpuUsage(cpu);
    console.log(JSON.stringify([performance.now() - from, user + system]));`;
  const options = { cwd: new URL('.', import.meta.url), timeout: 60_000 };
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], options);
  const [millis, cpuMicros] = JSON.parse(stdout) as [number, number];
  return { micros: Float64Array.of(1000 * millis), millis, cpuMicros, datagrams: NaN };
}

function figuresOf(samples: readonly Sample[]): Figures {
  const all = merged(samples.map(({ micros }) => micros));
  return {
    calls: all.length,
    median: percentile(all, 0.5),
    p99: percentile(all, 0.99),
    cpu: sum(samples.map(({ cpuMicros }) => cpuMicros)) / all.length,
    datagrams: sum(samples.map(({ datagrams }) => datagrams)) / all.length,
    medians: samples.map(({ micros }) => percentile(micros, 0.5)),
    rates: samples.map(({ micros, millis }) => (1000 * micros.length) / millis),
    cpus: samples.map(({ micros, cpuMicros }) => cpuMicros / micros.length),
  };
}
