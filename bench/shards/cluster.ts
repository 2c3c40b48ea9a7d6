/** The processes of one domain of the benchmark: some hosts, and a caller that holds nothing. */
import { MeasurementFailed } from '../crew.js';
import { privateNetwork } from '../processes.js';
import { type Remote, startRemote } from '../remote.js';
import type { ShardsAssignment, ShardsNode } from './node.js';

/** What every program of a cluster serves. */
export type Basics = Pick<ShardsNode, 'ready' | 'settled' | 'fill' | 'memory'>;

/** A process of the benchmark. */
export type Node<S = ShardsNode> = Remote<Basics> & Remote<S>;

/** A million actors take their time. In milliseconds. */
export const patienceMillis = 600_000;

/** A running domain. */
export class Cluster<S = ShardsNode> {
  readonly hosts: Node<S>[] = [];
  readonly caller: Node<S>;
  readonly #network = privateNetwork();

  private constructor(
    private readonly shards: number,
    private readonly program: URL,
  ) {
    this.caller = this.#start('the caller', false);
  }

  /** Starts a domain with so many hosts, measures in it, and ends it. Each process runs `program`, which serves `S`. */
  static async with<T, S extends Basics = ShardsNode>(
    shards: number,
    hosts: number,
    measure: (cluster: Cluster<S>) => Promise<T>,
    program = new URL('node.js', import.meta.url),
  ): Promise<T> {
    const cluster = new Cluster<S>(shards, program);
    try {
      for (let i = 0; i < hosts; i++) await cluster.add().call('ready', null);
      await cluster.settled();
      return await measure(cluster);
    } finally {
      await Promise.all([cluster.caller, ...cluster.hosts].map((node) => node.kill()));
    }
  }

  /** Starts one more host. */
  add(): Node<S> {
    const node = this.#start(`host ${this.hosts.length}`, true);
    this.hosts.push(node);
    return node;
  }

  /** Resolves when nothing moves any more. */
  async settled(): Promise<void> {
    await this.caller.call('settled', this.hosts.length, patienceMillis);
  }

  /** Makes so many actors. */
  async fill(count: number): Promise<void> {
    const made = await this.caller.call('fill', count, patienceMillis);
    if (made !== count) throw new MeasurementFailed(`the shards have ${made} of ${count} actors`);
  }

  /** The memory of each host, in bytes. */
  async memories(): Promise<number[]> {
    const all = [];
    for (const host of this.hosts) all.push(await host.call('memory', null));
    return all;
  }

  #start(name: string, replica: boolean): Node<S> {
    const assignment: ShardsAssignment = { ...this.#network, shards: this.shards, replica };
    return startRemote<S>(name, this.program, assignment, ['--expose-gc']) as Node<S>;
  }
}
