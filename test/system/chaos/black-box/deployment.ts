/**
 * Machines as the manual sets them up: each has a network namespace, a host name, a boot id, the key, the seeds and a supervisor.
 * What is done to them, and what their processes are told, is written down as facts for the checker.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { draw, fork, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { type EventProcess, startEventProcess } from '../../../harness/event-process.js';
import type { Stage } from '../../../harness/stage.js';
import { freshDomain, monotonic } from '../../../harness/waiting.js';
import { Conditions } from '../../../verification/history/conditions.js';
import type { Fact, Failure, Fields, Setup } from '../../../verification/history/facts.js';
import type { Plan } from '../../../verification/history/plan.js';
import { tcpPort } from '../ground.js';
import { type Host, type Network, openNetwork } from '../hosts.js';
import type { Count } from './counts.js';
import type { Settings } from './told.js';

const program = fileURLToPath(new URL('./caller.js', import.meta.url));
const forwarder = fileURLToPath(new URL('./forwarder.js', import.meta.url));
/** Where a node listens behind its forwarder. */
const innerPort = tcpPort + 1;
/** A supervisor kills a process that has not stopped after so many milliseconds. */
const stopWithin = 15_000;
/** A process that has halted goes on within so many milliseconds after the contact. */
const wakeMillis = 50;
/** Time between two polls of a condition, in milliseconds. */
const pollMillis = 5;

/** Directions that carry nothing. */
export type Cuts = Fields['network']['cuts'];

/** How a deployment is set up. */
export interface Layout extends Setup {
  /** False if the nodes have their default names, which differ for each process. */
  readonly hasFixedNames: boolean;
  readonly transport: 'UDP' | 'TCP' | 'TCP through forwarders';
}

/** One process. `end`: why it will end, and for a kill, when. */
interface Incarnation {
  readonly process: EventProcess;
  end?: { readonly how: Fields['ended']['how']; readonly at?: number };
}

/** See the head of this file. */
export class Deployment {
  cuts: Cuts = [];
  /** What the next cuts do to connections. */
  firewall: Plan['firewall'] = 'drops';
  /** When the run began. The times of all facts count from there. */
  readonly began = monotonic();
  readonly #deeds: Fact[] = [];
  readonly #incarnations: Incarnation[] = [];
  /** By machine. */
  readonly #running = new Map<string, Incarnation>();
  readonly #waking = new Map<string, NodeJS.Timeout>();
  readonly #forwarders = new Map<string, EventProcess>();
  readonly #network: Network;
  readonly #domain = freshDomain();
  readonly #keyFile: string;
  /** For the processes, so that a restart more or less changes no later fault. */
  readonly #seeds: SimulationRandom;

  constructor(
    private readonly stage: Stage,
    readonly layout: Layout,
    readonly random: SimulationRandom,
  ) {
    this.#network = openNetwork(stage, layout.machines);
    this.#seeds = fork(random);
    this.#keyFile = path.join(stage.folder, 'keys');
    writeFileSync(this.#keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    for (const machine of layout.machines) writeFileSync(this.#bootIdOf(machine), `${randomUUID()}\n`);
  }

  /** The file that the machine takes for its boot id. With a common one, each would know of the deaths on all others. */
  #bootIdOf(machine: string): string {
    return path.join(this.stage.folder, `boot-${machine}`);
  }

  get now(): number {
    return monotonic() - this.began;
  }

  get majority(): number {
    return Math.floor(this.layout.machines.length / 2) + 1;
  }

  /** The machines whose process runs, the oldest first. */
  get running(): string[] {
    return [...this.#running.keys()];
  }

  /** The machine with the oldest node, as the process that has run longest has seen it last. */
  get oldest(): string | undefined {
    const [first] = this.#running.values();
    const address = String(first?.process.events.findLast(({ event }) => event === 'oldest')?.['address']);
    return this.#network.hosts.find((host) => address.includes(`${host.address}:`))?.name;
  }

  #do<Kind extends keyof Fields>(kind: Kind, fields: Fields[Kind], at = this.now): void {
    this.#deeds.push({ kind, at, ...fields } as Fact);
  }

  #host(machine: string): Host {
    return this.#network.hosts.find(({ name }) => name === machine) as Host;
  }

  #settings(machine: string, process: string): Settings {
    const { machines, hasDisks, hasFixedNames, transport, groups } = this.layout;
    const addressOf = (each: string): string => `${this.#host(each).address}:${tcpPort}`;
    const options = {
      domain: this.#domain,
      key: { file: this.#keyFile },
      voters: machines.length,
      ...(hasFixedNames && { name: machine }),
      ...(hasDisks && { directory: path.join(this.stage.folder, `disk-${machine}`) }),
    };
    const { began } = this;
    const listen = `${this.#host(machine).address}:${transport === 'TCP' ? tcpPort : innerPort}`;
    return {
      process,
      began,
      seed: draw(this.#seeds),
      ...(transport !== 'UDP' && { mesh: { listen, advertise: addressOf(machine), seeds: machines.map(addressOf) } }),
      durable: groups.some(({ isDurable }) => isDurable),
      options,
    };
  }

  /** Starts a process on each of these machines that has none. Resolves when they have loaded their program. */
  async start(...machines: readonly string[]): Promise<void> {
    await Promise.all(machines.filter((each) => !this.#running.has(each)).map((machine) => this.#start(machine)));
  }

  async #start(machine: string): Promise<void> {
    const name = `${machine}${this.#incarnations.filter((incarnation) => incarnation.process.name.startsWith(machine)).length + 1}`;
    if (this.layout.transport === 'TCP through forwarders') await this.startForwarder(machine);
    const script = 'hostname "$0" && mount --bind "$1" /proc/sys/kernel/random/boot_id && shift && exec "$@"';
    const named = ['unshare', '--uts', '--mount', 'sh', '-c', script, `host-${machine}`, this.#bootIdOf(machine)];
    const node = [process.execPath, program, JSON.stringify(this.#settings(machine, name))];
    const [command = '', ...args] = [...this.#host(machine).prefix, ...named, ...node];
    const incarnation: Incarnation = { process: startEventProcess(this.stage, name, command, args) };
    this.#incarnations.push(incarnation);
    this.#running.set(machine, incarnation);
    // unlike 'exit', this comes after the last line
    incarnation.process.child.once('close', () => this.#ended(machine, incarnation));
    const { time } = await incarnation.process.event(({ event }) => event === 'loaded', 'start');
    const port = this.layout.transport === 'UDP' ? this.#incarnations.indexOf(incarnation) : tcpPort;
    this.#do('started', { process: name, machine, port }, Number(time));
  }

  /** Starts the machine's forwarder, unless it runs. It outlives the machine's processes. */
  async startForwarder(machine: string): Promise<void> {
    if (this.#forwarders.has(machine)) return;
    const { prefix, address } = this.#host(machine);
    const [command = '', ...args] = [...prefix, process.execPath, forwarder, address, `${tcpPort}`, `${innerPort}`];
    const started = startEventProcess(this.stage, `forwarder-${machine}`, command, args);
    this.#forwarders.set(machine, started);
    await started.event(({ event }) => event === 'listens', 'listen');
    this.#do('forwarder', { machine, refuses: false });
  }

  /** Kills the machine's forwarder. To those who connect, its node then looks crashed. */
  async killForwarder(machine: string): Promise<void> {
    const running = this.#forwarders.get(machine);
    this.#forwarders.delete(machine);
    this.#do('forwarder', { machine, refuses: true });
    running?.child.kill('SIGKILL');
    await running?.exited;
  }

  #ended(machine: string, { process, end }: Incarnation): void {
    this.#running.delete(machine);
    // a process may say something between the signal and its death
    const last = Number(process.events.at(-1)?.['time'] ?? 0);
    const failure = process.events.find(({ event }) => event === 'fails')?.['how'] as Failure | undefined;
    this.#do(
      'ended',
      { process: process.name, how: end?.how ?? failure ?? 'failed' },
      Math.max(end?.at ?? this.now, last + 0.001),
    );
  }

  #livesOn(machines: readonly string[]): Incarnation[] {
    return machines.flatMap((machine) => this.#running.get(machine) ?? []);
  }

  /** SIGKILL, to all at once. */
  async kill(...machines: readonly string[]): Promise<void> {
    for (const incarnation of this.#livesOn(machines)) {
      incarnation.end = { how: 'killed', at: this.now };
      incarnation.process.child.kill('SIGKILL');
    }
    await this.wait(Infinity, () => this.#livesOn(machines).length === 0);
  }

  /** SIGTERM, to all at once. */
  async stop(...machines: readonly string[]): Promise<void> {
    for (const incarnation of this.#livesOn(machines)) {
      incarnation.end = { how: 'stopped' };
      this.#do('stopping', { process: incarnation.process.name });
      incarnation.process.child.kill('SIGTERM');
    }
    await this.wait(stopWithin, () => this.#livesOn(machines).length === 0);
    await this.kill(...machines);
  }

  /** Replaces all partitions. The change takes a moment, in which only the partitions that stay are certain. */
  setCuts(cuts: Cuts): void {
    const before = new Set(this.cuts.map(String));
    if (before.size === cuts.length && cuts.every((cut) => before.has(String(cut)))) return;
    this.#do('network', { cuts: cuts.filter((cut) => before.has(String(cut))) });
    const losses = cuts.map(([from, to]) => ({ what: '', from: this.#host(from), to: this.#host(to) }));
    this.#network.lose(losses, { mayBeIdle: true });
    if (this.firewall !== 'drops') this.#reject(losses);
    this.#do('network', { cuts });
    this.cuts = cuts;
  }

  /** Has the machines' firewalls take over the cuts from the bridge. */
  #reject(cuts: readonly { from: Host; to: Host }[]): void {
    for (const host of this.#network.hosts) {
      const senders = cuts.flatMap(({ from, to }) => (to === host ? from : []));
      this.#network.reject(host, senders, this.firewall === 'resets');
    }
    this.#network.lose([]);
  }

  /** Mends the links between two machines until the first's node learns that it is out, for so long at most. */
  async touch(machine: string, other: string, millis: number): Promise<void> {
    const { cuts, now } = this;
    const child = this.#running.get(machine)?.process.child;
    clearInterval(this.#waking.get(machine));
    child?.stdin?.write('halt\n');
    this.setCuts(cuts.filter((link) => !link.includes(machine) || !link.includes(other)));
    await this.wait(millis, () => this.has(machine, 'halts', now));
    child?.stdin?.write('go on\n');
    this.setCuts(cuts);
    // the process may halt until it has read that line, and says so before it halts
    const wake = setInterval(() => child?.kill('SIGCONT'), wakeMillis);
    this.#waking.set(machine, wake);
    this.stage.defer(() => clearInterval(wake));
  }

  /** Lets so many milliseconds pass, or fewer if the condition comes true. */
  async wait(millis: number, isOver = (): boolean => false): Promise<void> {
    const end = this.now + millis;
    while (!isOver() && this.now < end) await sleep(pollMillis);
  }

  /** True if the machine's process has printed a line of this kind, about something that began after that time. */
  has(machine: string, kind: 'wrote' | 'granted' | 'halts' | 'explained', since: number): boolean {
    const last = this.#running.get(machine)?.process.events.findLast(({ event }) => event === kind);
    return last !== undefined && Number(last['asked'] ?? last['time']) > since;
  }

  /** If a majority runs and can talk, waits until its processes have written, or until the checker's bound is over. */
  async dwell(): Promise<void> {
    const conditions = new Conditions(inOrder(this.#deeds), this.layout);
    const present = conditions.stretches.at(-1);
    const majorities = present ? conditions.majorities(present) : [];
    const since = this.now;
    const writes = (machines: readonly string[]) => machines.every((machine) => this.has(machine, 'wrote', since));
    const isOver = (): boolean => majorities.length === 0 || majorities.some(writes);
    await this.wait(this.layout.bound + 100, isOver);
    if (isOver()) return;
    for (const { process } of this.#running.values()) process.child.stdin?.write('explain\n');
    await this.wait(this.layout.notice, () => this.running.every((machine) => this.has(machine, 'explained', since)));
  }

  /** Ends the run, and returns what was done and told in it. */
  async finish(): Promise<{ readonly facts: Fact[]; readonly counts: Count[] }> {
    const end = this.now;
    this.#do('finished', {}, end);
    await this.kill(...this.running);
    const told = this.#incarnations.flatMap(({ process }) =>
      process.events.map(({ event, time, ...fields }) => ({ ...fields, kind: event, at: Number(time) })),
    );
    const facts = told.filter(
      ({ kind }) => !['counted', 'loaded', 'oldest', 'halts', 'fails'].includes(kind),
    ) as Fact[];
    return {
      facts: inOrder([...this.#deeds, ...facts]).filter(({ at }) => at <= end),
      counts: told.filter(({ kind, at }) => kind === 'counted' && at <= end) as unknown as Count[],
    };
  }
}

function inOrder(facts: readonly Fact[]): Fact[] {
  return facts.toSorted((one, other) => one.at - other.at);
}
