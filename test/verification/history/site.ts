/** Machines in virtual time for the scenarios of `rules.test.ts`. Each process has a list, and some have a second one. */
import type { Ref } from 'nact';
import { domain as domainOf, explain, leaveDomain, multicast, read, spawnReplicated } from '../../../actors/index.js';
import type { GroupRef, ReplicatedProps } from '../../../actors/index.js';
import { NotInTime, testDomain, type TestDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { cutOnly } from '../../harness/simulated-faults.js';

/** Options of a node. */
export type Options = NonNullable<TestDomainOptions<unknown>['groups']>;
type List = readonly string[];

/** What the program of a process has. */
interface Program {
  readonly lists: Map<string, GroupRef<string, List>>;
  /** The names in its latest view of the domain, sorted. */
  nodes: string;
}

/** A caller takes a write for refused after so many milliseconds: longer than any wait of the protocol that ends. */
const patience = 12_000;

/** Messages that begin with `?` only read. */
const append = (list: List, write: string): List => (write.startsWith('?') ? list : [...list, write]);

function programOf(system: Ref<unknown>): Program {
  const program: Program = { lists: new Map(), nodes: '' };
  domainOf(system).views.subscribe({
    next: ({ nodes }) => (program.nodes = [...nodes.map(({ name }) => name)].sort().join('')),
    error: () => undefined,
  });
  return program;
}

/** Each machine is named by a letter, and `'ab'` names two. */
export class Site {
  #ports = 1;

  private constructor(
    readonly domain: TestDomain<Program>,
    /** For the processes that start from now on. */
    readonly options: Options,
    private readonly props: Partial<ReplicatedProps<List, string>>,
  ) {}

  /** Starts these machines together, and waits until all have the list `all`. With a directory that list is durable. */
  static async open(machines: string, options: Options, props: Site['props'] = {}, seed?: number): Promise<Site> {
    const groups = { ...options };
    const site = new Site(await testDomain({ nodes: [], seed, groups, spawn: programOf }), groups, props);
    site.start(machines);
    await site.domain.expectConverged();
    return site;
  }

  /** The same as {@link open} for fewer machines than `voters`. The other seats have never had a voter. */
  static async forced(machines: string, options: Options, seed?: number): Promise<Site> {
    const site = await Site.open('', options, {}, seed);
    site.start(machines);
    await site.found(machines);
    await site.domain.expectConverged();
    return site;
  }

  /** Machines that have confirmed the write `first`. */
  static async written(machines: string, options: Options): Promise<Site> {
    const site = await Site.open(machines, options);
    await site.write(machines.charAt(0), 'first');
    await site.domain.advance(3000);
    return site;
  }

  /** Starts processes, and does not wait for them. Where deaths are verified, they share one machine. */
  start(machines: string, options: Options = {}): void {
    const usual = { ...this.options };
    Object.assign(this.options, options);
    for (const machine of machines) {
      if (this.options.quorum === 'verified-deaths') this.domain.start(machine);
      else this.domain.startApart(machine, machine);
      this.spawn(machine, 'all');
    }
    for (const key of Object.keys(options)) Object.assign(this.options, { [key]: usual[key as keyof Options] });
  }

  /** Starts a process at a new port. With `isSameSystem` its system knows the earlier processes of the machine. */
  startAtNewPort(machine: string, isSameSystem: boolean, name = machine): void {
    this.domain.startApart(machine, name, { port: ++this.#ports, isSameSystem });
    this.spawn(machine, 'all');
  }

  spawn(machines: string, group: string, durable = this.#isDurable(group)): void {
    for (const machine of machines) {
      const { system, actors } = this.domain.node(machine);
      actors.lists.set(
        group,
        spawnReplicated(system, append, group, { ...this.props, initialState: [], durable, whileWedged: 'queue' }),
      );
    }
  }

  kill(machines: string): void {
    for (const machine of machines) this.domain.crash(machine);
  }

  /** Kills processes and starts them again, as a supervisor does. */
  async restart(machines: string): Promise<void> {
    this.kill(machines);
    await this.domain.advance(200);
    this.start(machines);
  }

  /** Stops processes in good order, all at once. */
  async stop(machines: string): Promise<void> {
    const leaving = [...machines].map((machine) => leaveDomain(this.domain.node(machine).system));
    await this.domain.until(Promise.all(leaving));
  }

  /** Lets only the machines of one side talk, also those that start later. Without sides, all talk. */
  split(...sides: readonly string[]): void {
    const all = [...sides.join('')];
    const isApart = (from: string, to: string) => !sides.some((side) => side.includes(from) && side.includes(to));
    cutOnly(
      this.domain,
      all.flatMap((from) => all.filter((to) => isApart(from, to)).map((to) => [from, to] as const)),
    );
  }

  /** Waits until these machines see a domain of exactly themselves. */
  async form(machines: string): Promise<void> {
    await this.domain.until(() => [...machines].every((one) => this.domain.node(one).actors.nodes === machines));
  }

  /** Acts as an operator who founds a domain of these machines, without the voters that they wait for. */
  async found(machines: string): Promise<void> {
    await this.form(machines);
    await this.domain.until(domainOf(this.domain.node(machines.charAt(0)).system).forceOn([...machines]));
  }

  /** Begins a write. The promise is its confirmation. */
  send(machine: string, write: string, group = 'all'): Promise<unknown> {
    const receipt = multicast(this.#ref(machine, group), write);
    return this.#isDurable(group) ? receipt.durable : receipt.stable;
  }

  /** Writes, and waits for the confirmation. */
  async write(machine: string, write: string, group = 'all'): Promise<void> {
    await this.list(machine, group);
    await this.domain.until(this.send(machine, write, group), patience);
  }

  /** True if a message is confirmed in time. */
  async confirms(machine: string, group = 'all'): Promise<boolean> {
    try {
      await this.write(machine, '?', group);
      return true;
    } catch (error) {
      if (error instanceof NotInTime) return false;
      throw error;
    }
  }

  /** The list as a linearizable read gives it. */
  list(machine: string, group = 'all'): Promise<List> {
    return this.domain.until(
      read(this.#ref(machine, group), (list) => list, { linearizable: true }),
      patience,
    );
  }

  /** Heals the network and waits for all nodes. Returns the list, which is then the same at all that have it. */
  async settle(machine: string, group = 'all'): Promise<List> {
    this.split();
    await this.domain.expectConverged();
    return this.list(machine, group);
  }

  /** What `explain` names first among the waits of a machine, without the time. */
  waits(machine: string, group = 'all'): string {
    const { waiting } = explain(this.#ref(machine, group));
    return (waiting[0] ?? '').replace(/, for [\d.]+ s$/, '');
  }

  /** The warnings and errors that a machine has logged. */
  complaints(machine: string): string {
    return this.domain.log.filter((line) => new RegExp(`^\\S+ ${machine} (warn|error) `).test(line)).join('\n');
  }

  #isDurable(group: string): boolean {
    return group === 'all' && this.options.directory !== undefined && this.props.durable !== false;
  }

  #ref(machine: string, group: string): GroupRef<string, List> {
    const ref = this.domain.node(machine).actors.lists.get(group);
    if (ref === undefined) throw new Error(`${machine} has no list '${group}'`);
    return ref;
  }
}
