/** Three machines as the manual sets them up, whose processes may run different releases: see `upgrading-node.ts`. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { startEventProcess, type Event, type EventProcess } from '../../harness/event-process.js';
import { freePort } from '../../harness/ports.js';
import { root, type Stage } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';
import type { Setup, Shown } from './upgrading-node.js';

/** What a process runs. */
export interface Version {
  readonly release: string;
  readonly voters?: number;
  readonly disk: Disk;
}

/** What the machines keep on disk. With `votes` they have a `directory`, and their groups are in memory. */
type Disk = 'nothing' | 'votes' | 'states';

export const machines = ['a', 'b', 'c'];
const program = path.join(root, 'dist/test/system/processes/upgrading-node.js');

/** One domain. */
export class Deployment {
  readonly running = new Map<string, EventProcess>();
  readonly #all: EventProcess[] = [];
  readonly #domain = freshDomain();
  readonly #key = randomBytes(32).toString('hex');

  private constructor(
    private readonly stage: Stage,
    private readonly seeds: readonly string[],
  ) {}

  /** A deployment in which nothing runs yet. */
  static async open(stage: Stage): Promise<Deployment> {
    const seeds = await Promise.all(machines.map(async () => `127.0.0.1:${await freePort()}`));
    return new Deployment(stage, seeds);
  }

  directoryOf(name: string): string {
    return path.join(this.stage.folder, `data-${name}`);
  }

  /** Starts a process, and does not wait for it. */
  launch(name: string, { release, voters, disk }: Version): EventProcess {
    const label = `${name}${this.#all.length}`;
    const options: Setup['options'] = {
      domain: this.#domain,
      name,
      key: this.#key,
      trace: path.join(this.stage.folder, `${label}.jsonl`),
      // on one machine the default is another
      quorum: 'majority',
      ...(voters && { voters }),
      ...(disk !== 'nothing' && { directory: this.directoryOf(name) }),
    };
    const { seeds } = this;
    const setup: Setup = {
      release,
      label,
      options,
      seeds,
      durable: disk === 'states',
      listen: seeds[machines.indexOf(name)] ?? '',
    };
    const started = startEventProcess(this.stage, name, process.execPath, [program, JSON.stringify(setup)]);
    this.running.set(name, started);
    this.#all.push(started);
    return started;
  }

  /** Starts processes that write, and waits until all that run have written. If all run, the new ones must allow the next restart. */
  async start(version: Version, ...names: readonly string[]): Promise<void> {
    for (const name of names) this.launch(name, version).child.stdin?.write('write\n');
    await this.expectWrites();
    if (this.running.size === machines.length) await this.command('settle', names);
  }

  /** Ends processes: with SIGKILL, or in good order. */
  async end(how: 'kill' | 'leave', ...names: readonly string[]): Promise<void> {
    const ending = names.flatMap((name) => this.running.get(name) ?? []);
    for (const { name, child } of ending) {
      this.running.delete(name);
      if (how === 'kill') child.kill('SIGKILL');
      else child.stdin?.write('leave\n');
    }
    await Promise.all(ending.map(({ exited }) => exited));
  }

  async restart(how: 'kill' | 'leave', version: Version, ...names: readonly string[]): Promise<void> {
    await this.end(how, ...names);
    await this.start(version, ...names);
  }

  /** Restarts one machine after the other in good order. */
  async roll(version: Version): Promise<void> {
    for (const name of machines) await this.restart('leave', version, name);
  }

  /** Freezes a process until the others have excluded it. */
  async exclude(name: string): Promise<void> {
    const lacks = ({ event, names }: Event) => event === 'view' && !(names as string[]).includes(name);
    const others = [...this.running.values()].filter((each) => each.name !== name);
    const excluded = Promise.all(others.map((each) => each.event(lacks, `view without ${name}`, each.events.length)));
    this.running.get(name)?.child.kill('SIGSTOP');
    await excluded;
    this.running.get(name)?.child.kill('SIGCONT');
    await this.expectWrites();
  }

  /** Waits until each process has had a write confirmed that it began after this call. */
  async expectWrites(): Promise<void> {
    const next = (each: EventProcess) => each.event(({ event }) => event === 'wrote', 'write', each.events.length);
    await Promise.all([...this.running.values()].map((each) => next(each).then(() => next(each))));
  }

  /** Gives the running processes a command, and waits for their answers. */
  command(command: 'write' | 'rest' | 'settle' | 'show', names: readonly string[] = machines): Promise<Event[]> {
    const chosen = names.flatMap((name) => this.running.get(name) ?? []);
    return Promise.all(
      chosen.map((each) => {
        each.child.stdin?.write(`${command}\n`);
        return each.event(({ event }) => event === command, command, each.events.length);
      }),
    );
  }

  /** The states of all processes, while nobody writes. */
  async states(): Promise<Shown[]> {
    await this.command('rest');
    const shown = await this.command('show');
    await this.command('write');
    return shown.map(({ state }) => state as Shown);
  }

  /** All writes that any process has had confirmed, each with the fence of a lock. */
  get confirmed(): readonly (readonly [string, number])[] {
    const writes = this.#all.flatMap(({ events }) => events.filter(({ event }) => event === 'wrote'));
    return writes.map(({ name, fence }) => [name as string, fence as number]);
  }
}
