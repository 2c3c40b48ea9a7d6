/**
 * Machines with sharded actors (`node.ts`), set up as the manual advises: three zones, a voter in each, a key, and a
 * directory for each machine. A machine's name begins with its zone, and the first of a zone votes.
 */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import type { ExecutionContext } from 'ava';
import type { GroupedPlacement } from '../../../../actors/sharding/index.js';
import { runCli } from '../../../harness/commands.js';
import { type EventProcess, startEventProcess } from '../../../harness/event-process.js';
import { type Stage, stageOf } from '../../../harness/stage.js';
import { eventually, freshDomain, monotonic, within } from '../../../harness/waiting.js';
import { type NatsServer, startCluster } from '../../../transport/nats/server.js';
import { tcpPort } from '../ground.js';
import { type Host, type Network, openNetwork } from '../hosts.js';
import { type Caller, faultsIn } from './oracle.js';
import type { Call, Entries, Result, Setup } from './told.js';

/** How a cluster is set up. */
export interface Layout {
  /** On `loopback` all machines are this one, and need no network namespaces. */
  readonly over: 'UDP' | 'TCP' | 'NATS' | 'loopback';
  readonly isDurable: boolean;
  readonly shards: number;
  /** Calls a second of each process. */
  readonly rate: number;
}

export const zones = ['a', 'b', 'c'];
/** The machines with this number, one in each zone. */
export const row = (number: number): string[] => zones.map((zone) => `${zone}${number}`);
/** The machine whose process says `replica: false`. It is in no zone. */
export const client = 'client';

const everyMachine = [...row(1), ...row(2), ...row(3), client];
const patience = 180_000;
/** Between two looks at a condition: the processes need the processor more. */
const pollMillis = 20;

/** One process of a machine. */
export interface Life {
  readonly process: EventProcess;
  end: Caller['end'];
  endedAt: number;
}

/** See the head of this file. */
export class Cluster {
  /** The script of the processes that start from now on, and its arguments before the setup. */
  program: readonly string[] = [fileURLToPath(new URL('./node.js', import.meta.url))];
  readonly #lives: Life[] = [];
  /** By machine, the oldest first. */
  readonly #running = new Map<string, Life>();
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');
  readonly #began = monotonic();
  readonly #deeds: string[] = [];

  private constructor(
    private readonly t: ExecutionContext,
    private readonly stage: Stage,
    readonly layout: Layout,
    private readonly network: Network | undefined,
    /** One for each zone, on the machine of its voter. */
    private readonly servers: readonly NatsServer[],
  ) {}

  /** A cluster in which nothing runs yet. A test that fails leaves all that was told in `told.json`. */
  static async open(t: ExecutionContext, layout: Layout): Promise<Cluster> {
    const stage = stageOf(t);
    const network = layout.over === 'loopback' ? undefined : openNetwork(stage, everyMachine);
    const servers = layout.over === 'NATS' ? await startCluster(stage, zones.length, network?.hosts) : [];
    const cluster = new Cluster(t, stage, layout, network, servers);
    stage.defer(() => {
      const told = {
        deeds: cluster.#deeds,
        events: cluster.#lives.map(({ process }) => [process.name, process.events]),
      };
      writeFileSync(path.join(stage.folder, 'told.json'), JSON.stringify(told));
    });
    return cluster;
  }

  /** All processes so far. */
  get lives(): readonly Life[] {
    return this.#lives;
  }

  /** The processes that run, by machine. */
  get running(): ReadonlyMap<string, Life> {
    return this.#running;
  }

  /** The machines whose process runs and may hold shards, the oldest first. */
  get holders(): string[] {
    return [...this.#running.keys()].filter((machine) => machine !== client);
  }

  /** The placement as the oldest process has told it last. */
  get placement(): GroupedPlacement | undefined {
    const [oldest] = this.#running.values();
    return oldest && placementAt(oldest);
  }

  directoryOf(machine: string): string {
    return path.join(this.stage.folder, `disk-${machine}`);
  }

  #note(deed: string, machines: readonly string[]): void {
    this.#deeds.push(`${new Date().toISOString()} ${Math.round(monotonic())} ${deed} ${machines.join(' ')}`);
  }

  #host(machine: string): Host | undefined {
    return this.network?.hosts.find(({ name }) => name === machine);
  }

  #networkOf(machine: string): Setup['network'] {
    const { over } = this.layout;
    const addressOf = (each: string): string => `${this.#host(each)?.address ?? ''}:${tcpPort}`;
    if (over === 'TCP') return { over, listen: addressOf(machine), seeds: row(1).map(addressOf) };
    if (over === 'NATS') return { over, servers: this.servers.map(({ address }) => address) };
    return { over: 'UDP', ...(over === 'UDP' && { interface: 'eth0' }) };
  }

  #setupOf(machine: string, label: string): Setup {
    const { isDurable, shards, rate } = this.layout;
    const options: Setup['options'] = {
      ...{ domain: this.#domain, name: machine, key: this.#key, voters: zones.length },
      weights: row(1).includes(machine) ? 1 : 0,
      metadata: { zone: machine.charAt(0) },
      // on a busy machine nobody may be excluded for being slow
      detector: { heartbeat: 250, timeout: 5000, discovery: 500 },
      trace: path.join(this.stage.folder, `${label}.jsonl`),
      ...(isDurable && { directory: this.directoryOf(machine) }),
    };
    // one move at a time lasts long enough for a kill to meet it
    const holding = { spreadBy: 'zone', moves: 1, rebalanceAfter: 1500, durable: isDurable, snapshotEvery: 100 };
    const props = { shards, ...(machine === client ? { replica: false } : holding) };
    return { label, options, network: this.#networkOf(machine), props, keys: 2 * shards, rate };
  }

  /** Starts processes, and does not wait for them. */
  start(...machines: readonly string[]): void {
    this.#note('start', machines);
    for (const machine of machines) {
      const label = `${machine}-${this.#lives.length}`;
      const host = this.#host(machine);
      const named = ['unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', `host-${machine}`];
      const node = [process.execPath, ...this.program, JSON.stringify(this.#setupOf(machine, label))];
      const [command = '', ...args] = host ? [...host.prefix, ...named, ...node] : node;
      const life: Life = { process: startEventProcess(this.stage, label, command, args), end: 'whole', endedAt: 0 };
      this.#lives.push(life);
      this.#running.set(machine, life);
    }
  }

  /** Signals processes all at once, and waits for their end. */
  async end(signal: 'SIGKILL' | 'SIGTERM', ...machines: readonly string[]): Promise<void> {
    this.#note(signal, machines);
    const lives = machines.map((machine) => this.#running.get(machine) as Life);
    for (const machine of machines) this.#running.delete(machine);
    const end = this.#running.size === 0 ? 'with all' : signal === 'SIGKILL' ? 'killed' : 'whole';
    for (const life of lives) Object.assign(life, { end, endedAt: monotonic() });
    for (const { process } of lives) process.child.kill(signal);
    for (const { process } of lives) {
      const status = await within(patience, `the end of ${process.name}`, process.exited);
      this.t.is(status, signal === 'SIGKILL' ? signal : 0, `the end of ${process.name}`);
    }
    this.#note('ended', machines);
  }

  /** Pulls the cables of machines, or puts them in again. */
  plug(isIn: boolean, ...machines: readonly string[]): void {
    this.#note(isIn ? 'plug in' : 'unplug', machines);
    for (const machine of machines) this.network?.plug(this.#host(machine) as Host, isIn);
  }

  /** Cuts the power of a zone, with its NATS server: nobody gets a word of it. The result brings the power back. */
  async blackOut(zone: string): Promise<() => Promise<void>> {
    const machines = this.holders.filter((machine) => machine.startsWith(zone));
    const server = this.servers[zones.indexOf(zone)];
    this.plug(false, ...machines);
    await Promise.all([this.end('SIGKILL', ...machines), server?.kill()]);
    return async () => {
      this.plug(true, ...machines);
      await server?.start();
      this.start(...machines);
    };
  }

  /** Waits for a condition. Rejects at once if a process ends by itself. */
  async until(holds: () => boolean | Promise<boolean>, what: () => string): Promise<void> {
    const isOver = async (): Promise<boolean> => {
      await sleep(pollMillis);
      for (const { process } of this.#running.values())
        if (process.child.exitCode !== null) throw new Error(`${process.name} has ended:\n${process.log.join('\n')}`);
      return holds();
    };
    await eventually(isOver, () => `${what()}, after ${this.#deeds.at(-1) ?? 'nothing'}`, patience);
  }

  /** Waits until all know a settled placement on the processes that run, and each has had new calls confirmed. */
  async settle(): Promise<GroupedPlacement> {
    const fits = (placement: GroupedPlacement | undefined): boolean =>
      placement?.isSettled === true && isDeepStrictEqual(placement.nodes.toSorted(), this.holders.toSorted());
    const unsettled = () => [...this.#running].filter(([, life]) => !fits(placementAt(life)));
    await this.until(
      () => unsettled().length === 0,
      () => `a settled placement, not ${JSON.stringify(unsettled().map(([name, life]) => [name, placementAt(life)]))}`,
    );
    this.#note('settled', this.holders);
    await this.expectCalls();
    return this.placement as GroupedPlacement;
  }

  /** Waits until each process has had some more results. */
  async expectCalls(): Promise<void> {
    const count = (life: Life): number => told<Result>(life, 'result').length;
    const goals = [...this.#running.values()].map((life) => [life, count(life) + 10] as const);
    const idle = () => goals.flatMap(([life, goal]) => (count(life) < goal ? life.process.name : []));
    await this.until(
      () => idle().length === 0,
      () => `results at ${idle().join(', ')}`,
    );
  }

  /** Gives each process a command, and resolves with the `entries` of their answers. */
  askAll(command: string): Promise<Entries[]> {
    return Promise.all(
      [...this.#running.values()].map(async ({ process }) => {
        process.child.stdin?.write(`${command}\n`);
        const answer = await process.event(({ event }) => event === command, command, process.events.length, patience);
        return answer['entries'] as Entries;
      }),
    );
  }

  /** Ends the load and the processes. Judges the actors' entries, the logs and the traces, and logs the figures. */
  async conclude(): Promise<void> {
    const { t } = this;
    await this.askAll('rest');
    const callers = this.#lives.map((life): Caller => ({
      ...life,
      calls: told(life, 'call'),
      results: told(life, 'result'),
    }));
    let faults: string[] = [];
    // dispatches, sends and timers may be under way
    const isComplete = async (): Promise<boolean> => {
      const [entries = {}, ...others] = await this.askAll('entries');
      faults = faultsIn(callers, entries);
      if (!others.every((other) => isDeepStrictEqual(other, entries))) faults.push('an entry of a replica is missing');
      return !faults.some((fault) => /is (missing|lost)$/.test(fault));
    };
    await this.until(isComplete, () => `all entries; ${faults.slice(0, 20).join('\n')}`);
    const alarms = this.#lives.flatMap(({ process, end }) => (end === 'with all' ? [] : process.log.filter(isAlarm)));
    await this.end('SIGKILL', ...this.#running.keys());
    t.log(figuresOf(callers, monotonic() - this.#began));
    t.deepEqual([...faults.slice(0, 20), ...alarms.slice(0, 20)], []);
    const { code, stdout, stderr } = await runCli(
      'check',
      '--expect',
      'SEND,TIMER,KEY-HISTORY,KEY-KEPT',
      ...this.stage.traces(),
    );
    t.is(code, 0, stdout + stderr);
  }
}

function isAlarm(line: string): boolean {
  return /Z error |another state|threw|differ/.test(line);
}

function told<Fields>({ process }: Life, kind: string): Fields[] {
  return process.events.filter(({ event }) => event === kind) as Fields[];
}

/** The placement that a process has told last. */
export function placementAt({ process }: Life): GroupedPlacement | undefined {
  return process.events.findLast(({ event }) => event === 'placement')?.['placement'] as GroupedPlacement | undefined;
}

function figuresOf(callers: readonly Caller[], millis: number): string {
  const began = new Map(callers.flatMap(({ calls }) => calls.map(({ id, time }: Call) => [id, time] as const)));
  const waits = callers.flatMap(({ results }) => results.map(({ id, time }) => time - (began.get(id) ?? time)));
  const longest = Math.round(waits.reduce((most, wait) => Math.max(most, wait), 0));
  return `${began.size} calls of ${callers.length} processes in ${Math.round(millis / 1000)} s; the longest took ${longest} ms`;
}
