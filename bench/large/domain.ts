/** Hosts with documents, and one process that calls them. This keeps track of what the objects must count. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Deployment } from '../app/deployment.js';
import type { DocumentsSetup } from '../app/work.js';
import { MeasurementFailed } from '../crew.js';
import type { Remote } from '../remote.js';
import type { DocumentsNode } from './node.js';
import { diskOf, memoryOf, peakOf, type Usage } from './usage.js';
import { patienceFor, shards } from './work.js';

const callerIndex = 0;
const replicas = 3;
/** A still, idle group begins a due split within this time. */
const splitDelayMillis = 3000;
const sampleMillis = 250;
/** A larger group in memory would split by itself, in the middle of some other measurement. */
const groupBytesMax = 32e6;

/** One filled domain. */
export class Domain {
  readonly deployment: Deployment;
  /** The indices of the servers that may hold shards. */
  readonly hosts: number[] = [];
  /** The most that any host took at each moment. */
  readonly samples: Usage[] = [];
  readonly #writes: number[] = [];

  private constructor(readonly setup: DocumentsSetup) {
    this.deployment = new Deployment({ ...setup, caller: callerIndex });
  }

  /** Starts so many hosts, makes the objects, measures, and ends all processes. */
  static async with<T>(setup: DocumentsSetup, hosts: number, measure: (domain: Domain) => Promise<T>): Promise<T> {
    if (memoryOf(process.pid) === 0) throw new MeasurementFailed("this needs Linux, for a process's children in /proc");
    const domain = new Domain(setup);
    const timer = setInterval(() => domain.sample(), sampleMillis);
    try {
      await domain.#fill(hosts);
      return await measure(domain);
    } finally {
      clearInterval(timer);
      await domain.deployment.dismiss();
    }
  }

  async #fill(hosts: number): Promise<void> {
    const { durable, keys, textBytes } = this.setup;
    while (this.hosts.length < hosts) this.hosts.push(this.hosts.length + 1);
    await this.#launchAll();
    await this.settled();
    const groups = durable ? 1 : Math.min(shards, (keys * textBytes) / groupBytesMax);
    for (let count = 1; count < groups; count *= 2) await this.at().call('split', null);
    await this.write();
  }

  /** A server, by default the caller. Its calls have time for all objects. */
  at(index = callerIndex): Pick<Remote<DocumentsNode>, 'call'> {
    const server = this.deployment.server<DocumentsNode>(index);
    return { call: (method, argument, millis = patienceFor(this.setup)) => server.call(method, argument, millis) };
  }

  /** Overwrites the first objects, by default all. */
  write(count = this.setup.keys): Promise<void> {
    this.#writes.push(count);
    return this.at().call('write', this.#writes);
  }

  /** Rejects unless all objects are right. */
  check(): Promise<void> {
    return this.at().call('check', this.#writes);
  }

  /** Resolves when all copies are in place. */
  async settled(): Promise<void> {
    await Promise.all([callerIndex, ...this.hosts].map((index) => this.at(index).call('settled', this.hosts.length)));
  }

  /** Resolves when, moreover, nothing is going to move. */
  async still(): Promise<void> {
    await this.settled();
    await this.at().call('still', null);
  }

  /** Starts a new host, and resolves when it has its share. */
  async addHost(): Promise<void> {
    const index = Math.max(...this.hosts) + 1;
    this.hosts.push(index);
    await this.deployment.launch(index);
    await this.still();
    if (this.setup.durable && this.hosts.length > replicas) await this.#spread();
  }

  /** Written groups split for a spare host, and the placement counts as settled until they begin. */
  async #spread(): Promise<void> {
    const groups = async (): Promise<number> => (await this.at().call('layout', null)).groups.length;
    for (let before = 0; before !== (await groups());) {
      before = await groups();
      await this.write(Math.min(this.setup.keys, shards));
      await sleep(splitDelayMillis);
      await this.still();
    }
  }

  /** Kills all processes, and starts them. Resolves with the seconds from then until the first answers. */
  async restartAll(): Promise<number> {
    await this.deployment.kill([callerIndex, ...this.hosts]);
    const from = performance.now();
    await this.#launchAll();
    await this.at().call('sample', this.#writes);
    const seconds = (performance.now() - from) / 1000;
    await this.settled();
    return seconds;
  }

  /** Adds a sample now. */
  sample(): void {
    const all = this.deployment.places
      .filter(({ index }) => index !== callerIndex)
      .map(({ pid = 0, directory }) => ({ memory: memoryOf(pid), disk: diskOf(directory) }));
    this.samples.push({ memory: peakOf(all, 'memory'), disk: peakOf(all, 'disk') });
  }

  async #launchAll(): Promise<void> {
    await Promise.all([callerIndex, ...this.hosts].map((index) => this.deployment.launch(index)));
  }
}
