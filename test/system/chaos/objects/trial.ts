/** The workload of objects on a cluster of real processes: faults that aim at coordinators, deploys, and the verdict. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import type { Step } from '../../../actors/sharding/splitting/steps.js';
import type { EventProcess } from '../../../harness/event-process.js';
import { eventually, monotonic } from '../../../harness/waiting.js';
import { faultsIn, figuresOf } from '../../../verification/objects/checker/check.js';
import { versionOf } from '../../../verification/objects/object.js';
import type { ErrandCommits, Evidence, Outage, Told } from '../../../verification/objects/told.js';
import { type Cluster, placementAt } from '../sharding/cluster.js';
import { phrases } from '../../../harness/phrases.js';

/** Between two questions to all processes, in milliseconds. */
const pollMillis = 500;

/** See the head of this file. */
export class Trial {
  protected readonly outages: Outage[] = [];

  /** A method may wait for a shard whose coordinator stalls, so the time limit is far above the detector's timeout. */
  constructor(
    readonly t: ExecutionContext,
    readonly cluster: Cluster,
    private readonly timeLimit = 40_000,
    private readonly script = new URL('./node.js', import.meta.url),
  ) {
    this.#install(0);
  }

  #install(release: number): void {
    this.cluster.program = [fileURLToPath(this.script), String(release), String(this.timeLimit)];
  }

  #processOf(machine: string): EventProcess {
    return this.cluster.running.get(machine)!.process;
  }

  /** Waits until a machine runs a method, and returns it. */
  async coordinator(): Promise<string> {
    const { cluster } = this;
    const from = monotonic();
    const runs = (machine: string): boolean =>
      this.#processOf(machine).events.some(({ event, at }) => event === 'run' && at > from);
    await cluster.until(
      () => cluster.holders.some(runs),
      () => 'a method',
    );
    return cluster.holders.find(runs)!;
  }

  /** Stops a coordinator in the middle of a method, or where the command says, and returns its machine. */
  async #freeze(command = 'stall'): Promise<string> {
    const machine = await this.coordinator();
    const process = this.#processOf(machine);
    process.child.stdin?.write(`${command}\n`);
    await process.event(({ event }) => event === 'stalled', 'stall', process.events.length);
    return machine;
  }

  /** Kills a coordinator in the middle of a method, and starts it again. */
  async kill(): Promise<void> {
    const machine = await this.#freeze();
    await this.cluster.end('SIGKILL', machine);
    this.cluster.start(machine);
    await this.cluster.settle();
  }

  /** Kills a coordinator or all processes at a step of a split, and starts them again. */
  async killInSplit(step: Step, victims: 'a coordinator' | 'all'): Promise<void> {
    const { cluster } = this;
    const machine = await this.#freeze(`split until ${step}`);
    const machines = victims === 'all' ? [...cluster.running.keys()] : [machine];
    await cluster.end('SIGKILL', ...machines);
    cluster.start(...machines);
    await cluster.settle();
  }

  /** A coordinator stalls in the middle of a method, and goes on with it when the others have taken over. */
  async stall(command?: string): Promise<void> {
    const machine = await this.#freeze(command);
    await this.#exclude(machine, () => this.#processOf(machine).child.kill('SIGCONT'));
  }

  /** A coordinator is cut off until the others have taken over. */
  async cut(): Promise<void> {
    const machine = await this.coordinator();
    this.cluster.plug(false, machine);
    await this.#exclude(machine, () => this.cluster.plug(true, machine));
  }

  async #exclude(machine: string, mend: () => void): Promise<void> {
    const { cluster } = this;
    const outage = { processes: [this.#processOf(machine).name], from: monotonic(), until: Infinity };
    const others = [...cluster.running].filter(([each]) => each !== machine);
    this.outages.push(outage);
    await cluster
      .until(
        () => others.every(([, life]) => placementAt(life)?.nodes.includes(machine) === false),
        () => `the exclusion of ${machine}`,
      )
      .finally(mend);
    await cluster.settle();
    outage.until = monotonic();
  }

  /** Replaces the processes one by one, every third by a kill. Waits for the switch, if the shape changes. */
  async deploy(release: number): Promise<void> {
    const { cluster } = this;
    this.#install(release);
    for (const [i, machine] of [...cluster.running.keys()].entries()) {
      await cluster.end(i % 3 === 1 ? 'SIGKILL' : 'SIGTERM', machine);
      cluster.start(machine);
      await cluster.settle();
    }
    const old = versionOf(release - 1);
    if (old === versionOf(release)) return;
    await this.untilNone(async () => {
      const all = await cluster.askAll('versions');
      return all.some(({ unneeded }) => unneeded?.includes(String(old))) ? [] : [`version ${old} is needed`];
    });
    await cluster.expectCalls();
  }

  /** Ends the load, and waits until the memos and the sessions are gone. That takes minutes. */
  async expectSwept(): Promise<void> {
    await this.cluster.askAll('rest');
    await this.untilNone(async () => (await this.cluster.askAll('leftovers')).flatMap(({ all = [] }) => all), 600_000);
  }

  /** Ends the load and the processes. Judges what they have told and their logs, and logs the figures. */
  async conclude(): Promise<void> {
    const { t, cluster } = this;
    await cluster.askAll('rest');
    // calls, sends and timers may be under way; no true violation goes away by waiting
    await this.untilNone(async () => faultsIn(await this.#evidence()));
    t.log(
      [...figuresOf(await this.#evidence())]
        .map(([what, count]) => `${what} ${count}`)
        .sort()
        .join('; '),
    );
    const lines = cluster.lives.flatMap(({ process }) => process.log);
    await cluster.end('SIGKILL', ...cluster.running.keys());
    t.deepEqual(
      lines
        .filter(
          (line) =>
            line.includes('TypeError') ||
            phrases('a bug', 'leads to another state', 'threw', 'differ', 'for good').test(line),
        )
        .slice(0, 20),
      [],
    );
  }

  protected async untilNone(find: () => Promise<readonly string[]>, millis = 90_000): Promise<void> {
    let found: readonly string[] = [];
    await eventually(
      async () => (found = await find()).length === 0 || sleep(pollMillis, false),
      () => `the end of these:\n${found.slice(0, 20).join('\n')}`,
      millis,
    );
  }

  async #evidence(): Promise<Evidence> {
    const { lives, running } = this.cluster;
    const [histories = {}] = await this.cluster.askAll('histories');
    const [errands] = await this.cluster.askAll('errands');
    const told = lives.flatMap(({ process }) => process.events as unknown as Told[]);
    const shutdowns = lives.flatMap(({ process, end, endedAt }) =>
      end === 'with all' ? { processes: [process.name], from: endedAt, until: Infinity } : [],
    );
    return {
      histories,
      errands: errands as unknown as ErrandCommits,
      told: told.sort((one, other) => one.time - other.time),
      outages: [...this.outages, ...shutdowns],
      living: [...running.values()].map(({ process }) => process.name),
    };
  }
}
