/**
 * A domain of whole nodes in one process, with a simulated network and a virtual clock, in which users test their own
 * replicated actors. The nodes run the real library and its protocol; only network, disks, clocks and random numbers
 * are simulated.
 */
import { inspect } from 'node:util';
import { start, stop as stopNact, type Ref } from 'nact';
import type { Logger } from 'winston';
import { gauge } from '../../lib/inspection/inspect.js';
import { check, type Report } from '../operations/checker/check.js';
import type { Traced } from '../../lib/trace/format.js';
import { optionsFault } from '../../transport/options.js';
import { leaveDomain, ready } from '../groups/api/domain.js';
import { hostOf } from '../groups/host/registry.js';
import type { Host } from '../groups/host/host.js';
import type { LocalMember } from '../groups/host/local-member.js';
import { endHost } from '../groups/node/leave-domain.js';
import type { NactActor, NactParent } from '../groups/host/nact/nact-internals.js';
import { groupsIn } from '../groups/node/plugin.js';
import type { GroupsOptions } from '../groups/types/options.js';
import { differenceOf, lostShard, membersByGroup, missing, movingShards, stopped, unconfirmed } from './convergence.js';
import { Blame } from './blame.js';
import { CycleWatch } from './cycles.js';
import { type DeployOptions, rollOut } from './deploy.js';
import type { TestDisk } from './disk.js';
import { MembersStopped, Misused, NotInTime, ReplicasDiffer, show } from './errors.js';
import { IdleSkipper, isLong } from './idle-time.js';
import { Machines } from './machines.js';
import type { TestNode } from './node.js';
import { seedOf } from './seeds.js';
import { checkFakeTimers } from './fake-timers.js';
import { type ActorActivity, Simulation, type NetworkConditions } from './simulation.js';
import { runtimeOf, transportOf, type Apart, type SimulatedProcess } from './station.js';
import { reportDoubtfulRetry } from './retries.js';

/**
 * Options of {@link testDomain}.
 *
 * @example
 * ```ts
 * const options: TestDomainOptions<GroupRef<Change, Stock>> = {
 *   nodes: ['till', 'store', 'office'],
 *   spawn: (each) => spawnReplicated(each, apply, 'stock', { initialState: {} }),
 *   network: { loss: 0.05 },
 *   groups: { voters: 3, directory: 'data' },
 * };
 * const shop = await testDomain(options);
 * ```
 */
export interface TestDomainOptions<Actors> {
  /** Number of nodes at the beginning (`a`, `b`, ...), or their names; default 3. The first bootstraps the domain. */
  readonly nodes?: number | readonly string[] | undefined;
  /** Spawns a node's actors, as its program would. The result becomes the node's `actors`. */
  readonly spawn: (system: Ref<unknown>, name: string) => Actors;
  /**
   * Seed for everything random in the run, such as delays and losses of packets. Default: `NACT_GROUPS_SEED`, else 1.
   */
  readonly seed?: number | undefined;
  readonly network?: Partial<NetworkConditions> | undefined;
  /**
   * Names the machine of a node. The nodes of a machine share its disk, and the replicas of a shard go to different
   * machines. By default each node has its own.
   */
  readonly machine?: ((node: string) => string) | undefined;
  /** Gives a node `metadata` of its own, such as its zone. It is added to that of `groups`. */
  readonly metadata?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Further options for the nodes. */
  readonly groups?:
    | Omit<GroupsOptions, 'domain' | 'name' | 'transport' | 'key' | 'insecure' | 'rekey' | 'logger' | 'trace'>
    | undefined;
}

/** Default limit for waiting, in simulated milliseconds. */
const withinDefault = 60_000;
const nodesMax = 26;
const conditionsDefault: NetworkConditions = { delay: [0.1, 1], loss: 0, duplication: 0 };

let systems = 0;

/** What the open calls of a node reject with when the test makes it crash. */
class Crash extends Error {}

/**
 * Starts a domain. Resolves when all its nodes have joined and every group has all its members.
 *
 * @example
 * const domain = await testDomain({ spawn: (system) => spawnReplicated(system, apply, 'stock', { initialState: {} }) });
 * dispatch(domain.node('b').actors, { sku: 'tea', n: 5 });
 * domain.crash('a');
 * await domain.expectConverged();
 */
export async function testDomain<Actors>(options: TestDomainOptions<Actors>): Promise<TestDomain<Actors>> {
  const known = ['nodes', 'spawn', 'seed', 'network', 'groups', 'machine', 'metadata'];
  const fault = optionsFault('testDomain', options, known);
  if (fault !== null) throw new Misused(fault);
  if (typeof options.spawn !== 'function') {
    throw new Misused(`spawn must be a function that spawns a node's actors, not ${typeof options.spawn}`);
  }
  if (options.metadata !== undefined && typeof options.metadata !== 'function') {
    throw new Misused(`metadata must be a function from a node's name to its metadata, not ${show(options.metadata)}`);
  }
  const checking = checkFakeTimers();
  if (checking) await checking;
  const domain = new TestDomain(options);
  for (const name of namesOf(options.nodes ?? 3)) await domain.join(name);
  await domain.untilAtRest();
  return domain;
}

function namesOf(nodes: number | readonly string[]): readonly string[] {
  if (typeof nodes !== 'number') return nodes;
  if (!Number.isSafeInteger(nodes) || nodes < 1 || nodes > nodesMax) {
    throw new Misused(`nodes must be a number from 1 to ${nodesMax}, or an array of names, not ${nodes}`);
  }
  return Array.from({ length: nodes }, (_, i) => String.fromCharCode('a'.charCodeAt(0) + i));
}

function nameOf(node: string | TestNode<unknown>): string {
  return typeof node === 'string' ? node : node.name;
}

class LivingNode<Actors> implements TestNode<Actors> {
  constructor(
    readonly name: string,
    readonly system: Ref<unknown>,
    readonly actors: Actors,
    readonly host: Host,
    readonly process: SimulatedProcess,
  ) {}

  get id(): string {
    return this.host.incarnation.id;
  }

  [inspect.custom](): string {
    return `TestNode ${this.id}${this.isPaused ? ' (paused)' : ''}`;
  }

  get isPaused(): boolean {
    return this.process.paused;
  }
}

/**
 * A simulated domain. Time passes only in `advance`, `until` and the functions built on them. So wait through `until`
 * for anything that takes time: a delivery, a view, an `ask`. A wait of more than two minutes skips the time in which
 * the nodes are idle, so a test of a day's expiry is as quick as any other.
 *
 * @example
 * ```ts
 * const shop = await testDomain({ spawn: (each) => spawnReplicated(each, apply, 'stock', { initialState: {} }) });
 * shop.partition(['a', 'b'], ['c']);
 * dispatch(shop.node('a').actors, { sku: 'tea', n: 5 });
 * await shop.advance(5000); // c is excluded meanwhile
 * shop.heal();
 * await shop.expectConverged(); // it is back, and has the tea
 * shop.stop();
 * ```
 */
export class TestDomain<Actors> {
  /** The seed of this run. */
  readonly seed: number;
  /** The simulated network; `loss` and `duplication` can be changed at any time. */
  readonly network: NetworkConditions;
  readonly #simulation: Simulation;
  readonly #skipper: IdleSkipper;
  readonly #machines: Machines;
  readonly #living = new Map<string, LivingNode<Actors>>();
  readonly #trace: Traced[] = [];
  readonly #log: string[] = [];
  readonly #blame: Blame;
  /** The program of a node that starts, unless a deploy under way has given it the next. */
  #spawn: TestDomainOptions<Actors>['spawn'];
  readonly #deployed = new Map<string, TestDomainOptions<Actors>['spawn']>();

  /** @internal */
  constructor(private readonly options: TestDomainOptions<Actors>) {
    this.seed = seedOf(options.seed);
    this.#blame = new Blame(this.seed);
    this.#spawn = options.spawn;
    this.#machines = new Machines(this.seed, options.machine);
    this.network = { ...conditionsDefault, ...options.network };
    this.#simulation = new Simulation(this.seed, this.network, () => activityOf(this.#living.values()));
    this.#skipper = new IdleSkipper(this.#simulation, this.network, this.#living);
    this.#simulation.skip = () => this.#skipper.skip();
  }

  get #hosts(): Host[] {
    return [...this.#living.values()].map(({ host }) => host);
  }

  /** @internal */
  get simulation(): Simulation {
    return this.#simulation;
  }

  /** Simulated milliseconds since the beginning. */
  get now(): number {
    return this.#simulation.elapsed;
  }

  /** The running nodes, in the order of their start. */
  get nodes(): readonly TestNode<Actors>[] {
    return [...this.#living.values()];
  }

  /** The trace of all nodes, including those that have ended. */
  get trace(): readonly Traced[] {
    return this.#trace;
  }

  /** The log of all nodes, as lines `milliseconds node level message`. */
  get log(): readonly string[] {
    return this.#log;
  }

  /** The running node with this name. Throws {@link Misused}. */
  node(name: string): TestNode<Actors> {
    return this.#find(name);
  }

  #find(node: string | TestNode<Actors>): LivingNode<Actors> {
    const name = nameOf(node);
    const found = this.#living.get(name);
    if (found) return found;
    throw new Misused(`there is no running node '${name}'; there are ${[...this.#living.keys()].join(', ') || 'none'}`);
  }

  /** Starts a node: a new one, or one that crashed or left. Resolves when it is in the domain. */
  async join(name: string): Promise<TestNode<Actors>> {
    const node = this.start(name);
    await this.until(ready(node.system));
    return node;
  }

  /**
   * Starts a node: a new one, or one that crashed or left. Does not wait until it is in the domain, as {@link join}
   * does.
   */
  start(name: string): TestNode<Actors> {
    return this.#start(name, name);
  }

  /**
   * Starts a node on a machine of its own, which keeps its disk. The test calls the node `machine`, and
   * the domain calls it `nodeName`.
   *
   * @internal
   */
  startApart(machine: string, nodeName: string, apart: Apart = {}): TestNode<Actors> {
    return this.#start(machine, nodeName, apart);
  }

  #start(name: string, nodeName: string, apart?: Apart): TestNode<Actors> {
    if (this.#living.has(name)) throw new Misused(`a node '${name}' is running already`);
    const metadata = this.#metadataOf(name);
    const process = this.#simulation.processOf(name);
    process.begin(apart);
    systems += 1;
    if (this.#living.size === 0) this.#machines.noteBoot(this.#trace);
    const files = this.#machines.mount(process);
    const runtime = runtimeOf(process, files, this.options.groups?.quorum === 'verified-deaths');
    const plugin = groupsIn(
      {
        quorum: 'majority',
        ...this.options.groups,
        ...(metadata && { metadata }),
        domain: 'test',
        name: nodeName,
        transport: transportOf(process),
        logger: this.#logger(name),
        // a failure ends no test, and a crashed process hears of none
        onFailure: (error) => void (error instanceof Crash || this.options.groups?.onFailure?.(error)),
        trace: (record) => {
          this.#trace.push(record.e === 'gauge' ? { ...record, rss: 0 } : record);
          this.#blame.see(record, this.#living.get(name)?.host);
        },
      },
      Object.assign(runtime, { machine: this.#machines.machineOf(name) }),
    );
    const system = start({ name: `testkit-${systems}-${name}` }, plugin);
    const actors = (this.#deployed.get(name) ?? this.#spawn)(system, name);
    const node = new LivingNode(name, system, actors, hostOf(system), process);
    this.#living.set(name, node);
    // the node's own program may call leaveDomain
    void node.host.life.left.promise.then(() => {
      if (this.#living.get(name) === node) this.#living.delete(name);
    });
    return node;
  }

  #metadataOf(node: string): GroupsOptions['metadata'] {
    const { metadata, groups } = this.options;
    if (!metadata) return undefined;
    const own: unknown = metadata(node);
    if (typeof own === 'object' && own !== null) return { ...groups?.metadata, ...own };
    throw new Misused(`metadata must return an object, such as { zone: 'a' }, not ${show(own)} for the node '${node}'`);
  }

  #logger(node: string): Logger {
    const at = (level: string, message: unknown): void => {
      if (level === 'error' || level === 'warn') this.#blame.read(String(message));
      if (level === 'warn') reportDoubtfulRetry(String(message));
      if (level !== 'debug') this.#log.push(`${this.now.toFixed(3)} ${node} ${level} ${String(message)}`);
    };
    const logger = Object.fromEntries(
      ['error', 'warn', 'info', 'debug'].map((level) => [level, (message: unknown) => at(level, message)]),
    );
    return { ...logger, log: at } as unknown as Logger;
  }

  /**
   * Ends a node as `kill -9` does, without a message to the others. Rejects the calls that its program still waits
   * for. A `leave` or `leaveDomain` that the crash cuts short resolves, as these never reject.
   */
  crash(node: string | TestNode<Actors>): void {
    const { name, process, host, system } = this.#find(node);
    this.#living.delete(name);
    // a call of its disk that is paused or held never returns now, so the leave cannot wait for its files to close
    host.life.left.resolve();
    process.end();
    this.#machines.kill(name);
    for (const actor of actorsUnder(host.system)) (actor as { afterStop?: unknown }).afterStop = () => undefined;
    endHost(host, new Crash(`node ${name} has crashed`));
    for (const actor of actorsUnder(host.system)) if (!actor.stopped) actor.stop();
    stopNact(system);
  }

  /**
   * Cuts the power of these nodes' machines; without a node, of all machines. Their nodes crash, and their disks lose
   * any part of what was not synced.
   */
  losePower(...nodes: readonly (string | TestNode<Actors>)[]): void {
    this.#machines.losePower(nodes.map(nameOf), [...this.#living.keys()], (name) => this.crash(name));
  }

  /** The disk of a node, also before its start and after its end. */
  disk(node: string | TestNode<Actors>): TestDisk {
    return this.#machines.diskOf(nameOf(node));
  }

  /** Lets a node leave its groups and the domain. Resolves when it has left. */
  async leave(node: string | TestNode<Actors>): Promise<void> {
    const { name, system } = this.#find(node);
    await this.until(leaveDomain(system));
    this.#living.delete(name);
  }

  /**
   * Rehearses a rolling deploy. One node after the other leaves and starts with this `spawn`, once `readiness` calls
   * that safe. Then it waits for the switch, unless that has to be told, and ends with {@link expectConverged}.
   * Resolves to this domain, with the type of the new actors. Nodes that start later run the new program.
   *
   * Rejects as that call does, or as `during` does.
   */
  async deploy<Next>(
    spawn: TestDomainOptions<Next>['spawn'],
    options: DeployOptions<Actors | Next> = {},
  ): Promise<TestDomain<Next>> {
    if (typeof spawn !== 'function') throw new Misused(`deploy takes the new spawn function, not ${show(spawn)}`);
    if (this.#living.size === 0) throw new Misused('deploy replaces the running nodes, and none runs: join one first');
    const next = this as unknown as TestDomain<Next>;
    this.#blame.isRehearsing = true;
    await rollOut(this, options, {
      install: (name) => next.#deployed.set(name, spawn),
      halt: () => this.#blame.noticed.length > 0 && this.check(),
    });
    next.#spawn = spawn;
    next.#deployed.clear();
    return next;
  }

  /** Stops a process at any point, like `kill -STOP` or a long garbage collection. */
  pause(node: string | TestNode<Actors>): void {
    this.#find(node).process.paused = true;
  }

  /** Lets a paused process continue. */
  resume(node: string | TestNode<Actors>): void {
    const { process } = this.#find(node);
    if (process.paused) process.resume();
  }

  /**
   * Splits the network into sides: `partition(['a'], ['b', 'c'])`. All nodes that are not named form one more side.
   * Replaces an earlier partition.
   */
  partition(...sides: readonly (readonly (string | TestNode<Actors>)[])[]): void {
    if (sides.some((side) => !Array.isArray(side)))
      throw new Misused("partition takes an array for each side: partition(['a'], ['b', 'c'])");
    const names = sides.map((side) => side.map((node) => this.#find(node).name));
    const twice = names.flat().find((name, i, all) => all.indexOf(name) !== i);
    if (twice !== undefined) throw new Misused(`'${twice}' is on two sides of a partition`);
    this.#simulation.separate(names);
  }

  /** Ends the partition. */
  heal(): void {
    this.#simulation.join();
  }

  /** Lets this much simulated time pass, in milliseconds. Timers fire on the way, each at its time. */
  async advance(millis: number): Promise<void> {
    if (!(millis >= 0 && millis < Infinity)) throw new Misused(`advance takes milliseconds, not ${String(millis)}`);
    const until = this.now + millis;
    const endWait = this.#skipper.open(millis);
    try {
      // a step may also stop at the end of a shorter wait
      while ((await this.#simulation.step(this.#skipper.limitOf(until))) || (isLong({ millis }) && this.now < until));
      await this.#simulation.settle();
    } finally {
      endWait();
    }
  }

  /**
   * Lets time pass until a promise has settled or a condition holds. Resolves or rejects as the promise does.
   *
   * Rejects with {@link NotInTime} after `within` simulated milliseconds, by default a minute. To wait for a later
   * timer, give a longer limit.
   */
  async until<T>(what: PromiseLike<T> | (() => boolean), within = withinDefault): Promise<T> {
    if (typeof what !== 'function' && typeof (what as Partial<PromiseLike<T>> | undefined)?.then !== 'function') {
      throw new Misused(`until takes a promise or a function that returns a boolean, not ${show(what)}`);
    }
    const deadline = this.now + within;
    let isOver = false;
    const note = (): boolean => (isOver = true);
    const promise = typeof what === 'function' ? undefined : new Promise<T>((...settle) => void what.then(...settle));
    promise?.then(note, note);
    const hasEnded = (): boolean => (isOver ||= typeof what === 'function' && Boolean(what()));
    const endWait = this.#skipper.open(within, hasEnded);
    try {
      for (;;) {
        await this.#simulation.settle();
        if (hasEnded()) return promise as Promise<T>;
        if (this.now >= deadline) throw this.#late(typeof what === 'function' ? String(what) : 'a promise', within);
        await this.#simulation.step(this.#skipper.limitOf(deadline));
      }
    } finally {
      endWait();
    }
  }

  #late(what: string, within: number): NotInTime {
    // each new attempt to transmit sends keeps something else from resting too
    const lacks = [...new Set([this.missing(), unconfirmed(this.#hosts)])].filter((lack) => lack !== undefined);
    const why = lacks.length === 0 ? what : `${what}\nMissing for convergence: ${lacks.join('; ')}`;
    const warnings = this.#log.filter((line) => / (warn|error) /.test(line));
    return new NotInTime(why, within, this.seed, warnings);
  }

  /**
   * Says what is missing for convergence; undefined if nothing is. The running nodes have converged if they form one
   * domain with one view of each group, every message is delivered everywhere and stable, every target that exists has
   * confirmed its sends, no shard moves or is lost, and nothing waits. Pending timers do not count. Nor does the balance
   * of shards that waits for `rebalanceAfter`.
   */
  missing(): string | undefined {
    return this.#unrest() ?? lostShard(this.#hosts)?.message;
  }

  #unrest(): string | undefined {
    for (const { name, process } of this.#living.values()) if (process.paused) return `${name} is paused`;
    const what = missing(this.#hosts);
    const { sides } = this.#simulation;
    if (what !== undefined || sides.length === 0) return what;
    return `the network is partitioned: ${sides.map((side) => side.join(' ')).join(' | ')}`;
  }

  /**
   * Waits until the running nodes have converged. Then checks that the replicas of each group are equal, and that the
   * traces of all nodes, including ended ones, keep every guarantee. If sends cause further sends without an end, it
   * stops waiting for them after a hundred rounds.
   *
   * Rejects with {@link MembersStopped}, {@link NotInTime}, {@link ReplicasDiffer}, {@link GuaranteeViolated}.
   * If all else is well and a shard is lost, it rejects with `ShardLost`.
   */
  async expectConverged(within = withinDefault): Promise<void> {
    const compare = (group: string, members: readonly LocalMember[]): void => {
      const states = differenceOf(members);
      if (states) this.#check(false, new ReplicasDiffer(group, states, this.seed));
    };
    const isQuiet = await this.#untilAtRest(within, compare);
    const hosts = this.#hosts;
    if (isQuiet) for (const [group, members] of membersByGroup(hosts)) compare(group, members);
    for (const { incarnation } of hosts) {
      if (!incarnation.core) continue;
      const t = Math.round(this.now * 1e6);
      this.#trace.push({ t, p: incarnation.id, e: 'gauge', ...gauge(incarnation.core), rss: 0, lagMs: 0 });
    }
    this.#check(isQuiet);
    // these come last: a test that expects only such an error can rely on everything else
    const members = stopped(hosts);
    if (members.length > 0) throw new MembersStopped(members, this.seed);
    const loss = lostShard(hosts);
    if (loss) throw loss;
  }

  /**
   * Waits for convergence, and checks nothing.
   *
   * @internal
   */
  async untilAtRest(): Promise<void> {
    await this.#untilAtRest(withinDefault);
  }

  /**
   * Waits for convergence, and resolves to true. In an endless cycle of sends the groups never rest at the same time. It
   * then calls `atRest` for each group when that one does, and resolves to false.
   */
  async #untilAtRest(within: number, atRest?: (group: string, members: LocalMember[]) => void): Promise<boolean> {
    const deadline = this.now + within;
    const cycles = new CycleWatch(atRest);
    await this.#simulation.settle();
    while ((movingShards(this.#hosts) ?? this.#unrest()) !== undefined) {
      const isWhole = this.#simulation.sides.length === 0 && this.nodes.every(({ isPaused }) => !isPaused);
      if (isWhole && cycles.hasEachRested(this.#hosts)) return false;
      if (this.now >= deadline)
        throw this.#late(cycles.isEndless ? 'convergence, while sends keep causing sends' : 'convergence', within);
      await this.#simulation.step(deadline);
      await this.#simulation.settle();
    }
    return true;
  }

  /** Checks the trace so far. Throws {@link GuaranteeViolated}, or {@link ReplicasDiffer} if a function is to blame. */
  check(): Report {
    return this.#check(false);
  }

  #check(quiesced: boolean, difference?: ReplicasDiffer): Report {
    const alive = [...this.#living.values()].map(({ id }) => id);
    const runs = this.#machines.runsOf(this.#trace);
    const report = check(runs.pop() ?? [], { quiesced, alive, oneClock: true });
    const earlier = runs.flatMap((run) => check(run, { alive: [], oneClock: true }).violations);
    const error = this.#blame.errorOf([...earlier, ...report.violations], difference);
    if (error) throw error;
    return report;
  }

  /** Ends all nodes and checks the trace once more. Throws as {@link check} does. */
  stop(): void {
    for (const { name } of this.nodes) this.crash(name);
    this.check();
  }
}

function activityOf(nodes: Iterable<LivingNode<unknown>>): ActorActivity {
  let activity: ActorActivity = 'none';
  for (const { host, process } of nodes) {
    if (process.paused) continue;
    if (host.loop.hasBacklog) return 'backlog';
    if (activity === 'none' && isBusy(host)) activity = 'busy';
  }
  return activity;
}

/** True if an actor of the node works or has messages to process. */
function isBusy(host: Host): boolean {
  if (host.life.phase === 'opening' || !host.loop.isIdle) return true;
  for (const {
    batch: { state: batch },
  } of host.members.values())
    if (batch === 'running') return true;
  return hasBusyActor(host.system);
}

/** This runs for each node after each event, so it copies nothing. */
function hasBusyActor({ children }: NactParent): boolean {
  for (const actor of children.values()) {
    if ((actor as { busy?: boolean }).busy === true || (actor.children.size > 0 && hasBusyActor(actor))) return true;
  }
  return false;
}

function actorsUnder({ children }: NactParent): NactActor[] {
  return [...children.values()].flatMap((actor) => [actor, ...actorsUnder(actor)]);
}
