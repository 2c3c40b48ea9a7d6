/** Maps the nodes of a test to simulated machines, each with one disk. */
import { schedule } from '../../transport/simulation/event-queue.js';
import { createRandom, fork, type SimulationRandom } from '../../transport/simulation/random.js';
import type { Traced } from '../../lib/trace/format.js';
import { type Mount, SimulatedDisk } from './disk.js';
import { Misused, show } from './errors.js';
import type { SimulatedProcess } from './station.js';

/** The disks of a test. They have random numbers of their own, so the network's do not depend on them. */
export class Machines {
  readonly #random: SimulationRandom;
  readonly #disks = new Map<string, SimulatedDisk>();
  readonly #mounts = new Map<string, Mount>();
  /** Each start after all nodes were down: its place in the trace, and the disks on which they came back. */
  readonly #boots: { readonly at: number; readonly disks: Map<SimulatedDisk, 'restored' | 'empty' | 'kept'> }[] = [];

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
    return this.#disks.getOrInsertComputed(this.machineOf(node), () => new SimulatedDisk(fork(this.#random)));
  }

  /** Call it before the first node starts, and before each that starts after all were down. */
  noteBoot({ length }: readonly Traced[]): void {
    this.#boots.push({ at: length, disks: new Map() });
  }

  /**
   * The trace, cut at each restore: all nodes were down, and each has come back on a backup or on an empty disk. A
   * restore gives up what came after its backup. So the checker takes what follows it for a run of its own.
   */
  runsOf(trace: readonly Traced[]): Traced[][] {
    const cuts = this.#boots.flatMap(({ at, disks }) => {
      const kinds = new Set(disks.values());
      return kinds.has('restored') && !kinds.has('kept') ? at : [];
    });
    return [0, ...cuts].map((from, i) => trace.slice(from, cuts[i]));
  }

  /** The file system of a new incarnation. It outlasts the transport, which a leaving node may close first. */
  mount(process: SimulatedProcess): Mount {
    const disk = this.diskOf(process.name);
    const { disks } = this.#boots.at(-1)!;
    if (!disks.has(disk)) disks.set(disk, disk.isRestored ? 'restored' : disk.files().length > 0 ? 'kept' : 'empty');
    disk.isRestored = false;
    this.kill(process.name);
    const { world } = process;
    const mount = disk.mount(
      (millis, run) => schedule(world.agenda, world.now + millis, () => process.whenRunning(run)),
      () => world.now,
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
