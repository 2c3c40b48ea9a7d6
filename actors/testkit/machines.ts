/** Maps the nodes of a test to simulated machines, each with one disk. */
import { schedule } from '../../transport/simulation/event-queue.js';
import type { Medium } from '../../transport/simulation/medium.js';
import { createRandom, fork, type SimulationRandom } from '../../transport/simulation/random.js';
import { entryOf } from '../../lib/lists.js';
import type { Mount } from './disk-mount.js';
import { SimulatedDisk } from './disk.js';
import { Misused, show } from './errors.js';
import type { SimulatedProcess } from './station.js';

/** The disks of a test. They have random numbers of their own, so the network's do not depend on them. */
export class Machines {
  readonly #random: SimulationRandom;
  readonly #disks = new Map<string, SimulatedDisk>();
  readonly #mounts = new Map<string, Mount>();

  constructor(
    seed: number,
    readonly machineOf: (node: string) => string = (node) => node,
  ) {
    if (typeof machineOf !== 'function') {
      throw new Misused(`machine must be a function from a node's name to its machine's name, not ${show(machineOf)}`);
    }
    this.#random = fork(createRandom(seed));
  }

  /** The disk of the node with this name, whether it runs or not. */
  diskOf(node: string): SimulatedDisk {
    return entryOf(this.#disks, this.machineOf(node), () => new SimulatedDisk(fork(this.#random)));
  }

  /** The file system of a new incarnation. It outlasts the transport, which a leaving node may close first. */
  mount(medium: Medium<SimulatedProcess>, process: SimulatedProcess): Mount {
    this.kill(process.name);
    const mount = this.diskOf(process.name).mount(
      (millis, run) => {
        schedule(medium.agenda, medium.now + millis, () => (process.paused ? void process.overdue.push(run) : run()));
      },
      () => medium.now,
    );
    this.#mounts.set(process.name, mount);
    return mount;
  }

  /** Takes the disk away from the node's process. */
  kill(node: string): void {
    this.#mounts.get(node)?.kill();
  }

  /** Cuts the power of these nodes' machines, or of all. Calls `crash` first for each running node there. */
  losePower(nodes: readonly string[], running: readonly string[], crash: (node: string) => void): void {
    const unknown = nodes.find((node) => !this.#mounts.has(node));
    if (unknown !== undefined) {
      throw new Misused(`no node ${show(unknown)} has run; there were ${[...this.#mounts.keys()].join(', ')}`);
    }
    const disks = new Set(nodes.length > 0 ? nodes.map((node) => this.diskOf(node)) : this.#disks.values());
    for (const node of running) if (disks.has(this.diskOf(node))) crash(node);
    for (const disk of disks) disk.losePower();
  }
}
