/** Voters that keep their directories, and get a new name and address at each start: see `seat-node.ts`. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import type { ExecutionContext } from 'ava';
import type { Roster } from '../../../lib/membership/configuration.js';
import { runCli } from '../../harness/commands.js';
import { startEventProcess, type Event, type EventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { root, stageOf, type Stage } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';
import type { Setup } from './upgrading-node.js';

const program = path.join(root, 'dist/test/system/processes/seat-node.js');
const isConfig = ({ event }: Event): boolean => event === 'config';
const isWrite = ({ event }: Event): boolean => event === 'wrote';

/** One domain. Each machine is a letter, with which the names of its processes begin. */
export class Voters {
  readonly #running = new Map<string, EventProcess>();
  readonly #silent = new Map<string, EventProcess>();
  readonly #all: EventProcess[] = [];
  readonly #addresses = new Map<string, string>();
  readonly #used = new Set<string>();
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');
  readonly #stage: Stage;

  constructor(
    private readonly t: ExecutionContext,
    private readonly voters: number,
    private readonly durable: boolean,
  ) {
    this.#stage = stageOf(t);
  }

  /** Starts a process on each of these machines, and waits until all that run have every confirmed write. */
  async start(machines: string): Promise<void> {
    for (const machine of machines) this.#addresses.set(machine, await this.#newAddress());
    for (const machine of machines) this.#launch(machine);
    await this.#expectWrites();
  }

  /** Ends processes. None of them may have ended by itself. */
  async end(signal: 'SIGKILL' | 'SIGTERM', machines: string): Promise<void> {
    const ending = machines.split('').map((machine) => this.#take(machine));
    for (const { child } of ending) child.kill(signal);
    for (const { name, exited } of ending) this.t.is(await exited, signal === 'SIGTERM' ? 0 : signal, name);
  }

  /** Kills processes, and starts their successors. */
  async restart(machines: string): Promise<void> {
    await this.end('SIGKILL', machines);
    await this.start(machines);
  }

  /** Freezes a process. */
  silence(machine: string): void {
    const frozen = this.#take(machine);
    frozen.child.kill('SIGSTOP');
    this.#silent.set(machine, frozen);
  }

  /** Freezes a process, and waits until the others go on without it. */
  async exclude(machine: string): Promise<void> {
    this.silence(machine);
    await this.#expectWrites();
  }

  /** Lets a frozen process go on. */
  async wake(machine: string): Promise<void> {
    const frozen = this.#take(machine);
    frozen.child.kill('SIGCONT');
    this.#running.set(machine, frozen);
    await this.#expectWrites();
  }

  /** The machines whose seats are vacant, as a running process knows them. */
  vacantAt(machine: string): string {
    const { vacant } = this.#running.get(machine)!.events.findLast(isConfig)!['roster'] as Roster;
    return vacant.map(({ id }) => id[0]).join('');
  }

  /** True if a running process has had a change with a named seat in its log. */
  knowsOfSeat(machine: string): boolean {
    return this.#running.get(machine)!.events.some(({ knowsOfSeat }) => knowsOfSeat);
  }

  /** Ends all processes. They have had one lineage, one roster in each configuration, and sound traces. */
  async finish(): Promise<void> {
    await this.end('SIGKILL', [...this.#running.keys(), ...this.#silent.keys()].join(''));
    const configs = this.#all
      .flatMap(({ events }) => events.filter(isConfig))
      .filter(({ roster }) => roster !== undefined)
      .map(({ id, number, names, roster }) => ({ id, number, names, roster }));
    const byNumber = new Map(configs.map((config) => [config.number, config]));
    for (const config of configs) this.t.deepEqual(config, byNumber.get(config.number));
    const { code, stdout } = await runCli('check', ...this.#stage.traces());
    this.t.is(code, 0, stdout);
  }

  #take(machine: string): EventProcess {
    const taken = this.#running.get(machine) ?? this.#silent.get(machine)!;
    this.#running.delete(machine);
    this.#silent.delete(machine);
    return taken;
  }

  async #newAddress(): Promise<string> {
    const address = `127.0.0.1:${await freePort()}`;
    if (this.#used.has(address)) return this.#newAddress();
    this.#used.add(address);
    return address;
  }

  #launch(machine: string): void {
    const name = `${machine}${this.#all.length}`;
    const { folder } = this.#stage;
    const setup: Omit<Setup, 'release'> = {
      label: name,
      options: {
        domain: this.#domain,
        name,
        key: this.#key,
        voters: this.voters,
        directory: path.join(folder, `data-${machine}`),
        trace: path.join(folder, `${name}.jsonl`),
        // a busy machine must not add exclusions
        detector: { timeout: 3000 },
      },
      durable: this.durable,
      listen: this.#addresses.get(machine)!,
      seeds: [...this.#addresses.values()],
    };
    const started = startEventProcess(this.#stage, name, process.execPath, [program, JSON.stringify(setup)]);
    this.#running.set(machine, started);
    this.#all.push(started);
  }

  /** Each running process is in a configuration of just those, writes, and has every confirmed write once. */
  async #expectWrites(): Promise<void> {
    const running = [...this.#running.values()];
    const names = running.map(({ name }) => name).sort();
    const isComplete = (event: Event) =>
      isConfig(event) && String((event['names'] as string[]).toSorted()) === String(names);
    for (const each of running) {
      await each.event(
        isComplete,
        `configuration of ${names.join()}`,
        Math.max(0, each.events.findLastIndex(isConfig)),
      );
    }
    const next = (each: EventProcess) => each.event(isWrite, 'write', each.events.length);
    await Promise.all(running.map((each) => next(each).then(() => next(each))));
    const confirmed = this.#all.flatMap(({ events }) => events.filter(isWrite)).map(({ name }) => name as string);
    for (const each of running) {
      each.child.stdin?.write('\n');
      const list = (await each.event(({ event }) => event === 'list', 'list', each.events.length))['list'] as string[];
      const lost = confirmed.filter((name) => !list.includes(name));
      this.t.deepEqual(lost, [], each.name);
      this.t.is(new Set(list).size, list.length);
    }
  }
}
