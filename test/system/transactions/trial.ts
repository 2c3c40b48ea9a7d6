/** The workload and the checker of `npm run verify -- transactions`, on three real processes. */
import { rmSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { restore } from '../../../actors/index.js';
import { monotonic } from '../../harness/waiting.js';
import { faultsIn, figuresOf } from '../../verification/transactions/checker/check.js';
import { alarming } from '../../verification/transactions/rest.js';
import { type Evidence, heldByBackup, type Told } from '../../verification/transactions/told.js';
import { Trial } from '../chaos/objects/trial.js';
import { Cluster, type Life, placementAt, row } from '../chaos/sharding/cluster.js';

/** A backup, and the processes that have had a part in it. */
export interface Backup {
  readonly folder: string;
  readonly began: number;
  readonly lives: readonly Life[];
}

function toldBy(lives: readonly Life[]): Told[] {
  return lives
    .flatMap(({ process }) => process.events as unknown as Told[])
    .sort((one, other) => one.time - other.time);
}

/** Its stalls and deploys are those of objects. */
export class AtomicTrial extends Trial {
  #backups = 0;

  /** Starts the processes, and waits until their calls succeed. */
  static async start(t: ExecutionContext, isDurable: boolean, rate = 10): Promise<AtomicTrial> {
    const cluster = await Cluster.open(t, { over: 'loopback', isDurable, shards: 4, rate });
    const trial = new AtomicTrial(t, cluster, undefined, new URL('./node.js', import.meta.url));
    cluster.start(...row(1));
    await cluster.settle();
    return trial;
  }

  /** Stops a coordinator just after it has worked in this role. Then kills it or all processes, and starts them again. */
  async killAs(role: 'root' | 'participant', victims: 'it' | 'all' = 'it'): Promise<void> {
    const { cluster } = this;
    const machine = await this.coordinator();
    await this.#ask(machine, `stall as a ${role}`, 'stalled');
    const machines = victims === 'all' ? cluster.holders : [machine];
    await cluster.end('SIGKILL', ...machines);
    cluster.start(...machines);
    await cluster.settle();
  }

  /** Splits the first group of each type. */
  async split(): Promise<void> {
    const { cluster } = this;
    const before = cluster.placement!.groups.length;
    await this.#ask('a1', 'split', 'split');
    this.t.true((await cluster.settle()).groups.length > before);
  }

  /** Takes a backup, by another process than the one that splits. */
  async backUp(): Promise<Backup> {
    const [folder, began] = [this.cluster.directoryOf(`backup-${++this.#backups}`), monotonic()];
    await this.#ask('b1', `backup\t${folder}`, 'backup');
    return { folder, began, lives: [...this.cluster.lives] };
  }

  /** Ends the load and the processes. Judges what they have told and their logs, and logs the figures. */
  override async conclude(): Promise<void> {
    const figures = figuresOf(await this.#judge([], this.cluster.lives));
    this.t.log(
      Array.from(figures, ([what, count]) => `${what} ${count}`)
        .sort()
        .join('; '),
    );
    this.t.true(figures.has('commits that change both types'));
  }

  /** After {@link conclude}: starts new processes from a backup, and judges them as the sequel of its history. */
  async expectRestored({ folder, began, lives }: Backup): Promise<void> {
    const { cluster } = this;
    for (const directory of row(1).map((machine) => cluster.directoryOf(machine))) {
      rmSync(directory, { recursive: true });
      await restore(folder, directory);
    }
    cluster.start(...row(1));
    await this.#judge(heldByBackup(toldBy(lives), began), [...cluster.running.values()]);
  }

  /** No replica shows a send that is between two groups, and it may commit during a check. So a check that fails is repeated. */
  async #judge(past: readonly Told[], lives: readonly Life[]): Promise<Evidence> {
    const { t, cluster } = this;
    const living = [...cluster.running.values()];
    await cluster.askAll('rest');
    await cluster.until(
      () => living.every((life) => placementAt(life)?.isSettled),
      () => 'a settled placement',
    );
    await this.#drain('unfinished');
    await this.#drain('indexes');
    await cluster.askAll('call all');
    await this.#drain('unfinished');
    await this.#drain('lag');
    let evidence!: Evidence;
    await this.untilNone(async () => faultsIn((evidence = await this.#evidence(past, lives))));
    const alarms = lives.flatMap(({ process }) => process.log.filter((line) => alarming.test(line)));
    await cluster.end('SIGKILL', ...cluster.running.keys());
    t.deepEqual(alarms.slice(0, 20), []);
    return evidence;
  }

  async #evidence(past: readonly Told[], lives: readonly Life[]): Promise<Evidence> {
    const [lists = {}] = await this.cluster.askAll('lists');
    const shutdowns = lives.flatMap(({ process, end, endedAt }) =>
      end === 'with all' ? { processes: [process.name], from: endedAt, until: Infinity } : [],
    );
    return {
      lists,
      told: [...past, ...toldBy(lives)],
      outages: [...this.outages, ...shutdowns],
      living: [...this.cluster.running.values()].map(({ process }) => process.name),
    };
  }

  async #ask(machine: string, command: string, answer: string): Promise<void> {
    const { process } = this.cluster.running.get(machine)!;
    process.child.stdin?.write(`${command}\n`);
    await process.event(({ event }) => event === answer, command, process.events.length, 180_000);
  }

  #drain(command: string): Promise<void> {
    return this.untilNone(async () => (await this.cluster.askAll(command)).flatMap(({ faults = [] }) => faults));
  }
}
