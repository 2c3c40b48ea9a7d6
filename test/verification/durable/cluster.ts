/**
 * Whole nodes with durable groups on simulated disks, and an oracle for each group. The first letter of a node's name
 * names its machine. Nodes of the machines x, y and z have no directory, and use the groups from outside.
 */
import assert from 'node:assert/strict';
import type { Ref } from 'nact';
import type { Host } from '../../../actors/groups/host/host.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain, explain, groupRef, multicast, read, spawnReplicated } from '../../../actors/index.js';
import type { GroupRef, MulticastOptions } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { phrases } from '../../harness/phrases.js';
import { Oracle, type Lines } from './oracle.js';

/** How a cluster is set up. */
export interface Setup {
  readonly seed?: number;
  readonly quorum?: 'majority' | 'verified-deaths';
  /** The stated number of voters. Nodes without a directory then have no weight. */
  readonly voters?: number;
  readonly groups?: readonly string[];
  readonly snapshotEvery?: number | undefined;
  /** Bytes that each state has besides its lines. */
  readonly ballast?: number;
  /** True if the state travels as an iterable, and is encoded beside the traffic. */
  readonly isInPieces?: boolean;
  readonly digests?: number | undefined;
}

/** The keys of the parts change now and then, so that the members keep defining structures. */
interface Message {
  readonly id: string;
  readonly parts: readonly object[];
}

interface State {
  readonly lines: Lines;
  readonly ballast: string;
}

const inPieces = {
  *snapshot({ ballast, lines }: State): Iterable<string> {
    yield* [ballast, ...lines];
  },
  async restore(pieces: AsyncIterable<string>): Promise<State> {
    const all: string[] = [];
    for await (const piece of pieces) all.push(piece);
    return { ballast: all[0]!, lines: all.slice(1) };
  },
};

/** True if the node of this name has a directory and members. */
export function isKeeper(name: string): boolean {
  return name < 'x';
}

/** See the head of this file. */
export class Cluster {
  readonly domain: TestDomain<ReadonlyMap<string, GroupRef<Message, State>>>;
  readonly groups: readonly string[];
  readonly oracles: ReadonlyMap<string, Oracle>;
  /** The bytes of each state that a node has got from another. */
  readonly transfers: number[] = [];
  readonly #options: { quorum: Setup['quorum']; directory?: string | undefined; voters?: number; weights?: number };
  /** The state of each message's sender right after the message. */
  readonly #applied = new Map<string, Lines>();
  readonly #hosts = new Map<string, Host>();
  #broken: Error | undefined;
  #sent = 0;

  constructor(private readonly setup: Setup = {}) {
    this.groups = setup.groups ?? ['g'];
    this.oracles = new Map(this.groups.map((group) => [group, new Oracle()]));
    this.#options = { quorum: setup.quorum ?? 'majority' };
    this.domain = new TestDomain({
      seed: setup.seed,
      groups: this.#options,
      machine: (name) => name.charAt(0),
      spawn: (system, name) => new Map(this.groups.map((group) => [group, this.#spawn(system, name, group)])),
    });
    this.domain.simulation.preemption = 1 / 16;
  }

  #spawn(system: Ref<unknown>, name: string, group: string): GroupRef<Message, State> {
    if (!isKeeper(name)) return groupRef<Message>(system, group) as GroupRef<Message, State>;
    return spawnReplicated<State, Message>(
      system,
      (state, { id, parts }, ctx) => {
        const lines = [...state.lines, `${id} ${ctx.position} ${ctx.time} ${ctx.random()} ${JSON.stringify(parts[0])}`];
        if (id.startsWith(`${name}:`) && !ctx.recovering) this.#applied.set(id, lines);
        return { ...state, lines };
      },
      group,
      {
        initialState: { lines: [], ballast: '.'.repeat(this.setup.ballast ?? 0) },
        durable: true,
        digests: this.setup.digests,
        ...(this.setup.isInPieces ? inPieces : {}),
        snapshotEvery: this.setup.snapshotEvery,
        onView: (state, view) => ({ ...state, lines: [...state.lines, `view ${view.id} ${view.members.length}`] }),
        onTransfer: ({ done, from, to, bytes }) => void (done && from !== to && this.transfers.push(bytes)),
      },
    );
  }

  /** The names of the running nodes. */
  get names(): string[] {
    return this.domain.nodes.map(({ name }) => name);
  }

  /** The inside of the last node that had this name. */
  host(name: string): Host {
    return this.#hosts.get(name)!;
  }

  ref(name: string, group = 'g'): GroupRef<Message, State> {
    return this.domain.node(name).actors.get(group)!;
  }

  start(...names: readonly string[]): void {
    for (const name of names) {
      this.#options.directory = isKeeper(name) ? 'data' : undefined;
      const { voters } = this.setup;
      if (voters !== undefined) Object.assign(this.#options, { voters, weights: Number(isKeeper(name)) });
      this.#hosts.set(name, hostOf(this.domain.start(name).system));
    }
  }

  /** Kills those of the nodes that run. */
  crash(...names: readonly string[]): void {
    for (const name of names) if (this.names.includes(name)) this.domain.crash(name);
  }

  /** Sends a message. Resolves with true once it is durable, and with false if its receipt fails. */
  async send(name: string, group = 'g', options: MulticastOptions = {}): Promise<boolean> {
    const oracle = this.oracles.get(group)!;
    const before = oracle.confirmed.length;
    const id = `${name}:${(this.#sent += 1)}`;
    const parts = Array.from({ length: 4 }, () => ({ [`key${this.#sent >> 3}`]: 0 }));
    try {
      await multicast(this.ref(name, group), { id, parts }, options).durable;
    } catch {
      return false;
    }
    try {
      oracle.confirm(id, this.#applied.get(id), before);
    } catch (error) {
      this.#broken ??= error as Error;
    }
    return true;
  }

  /** Has a node confirm a message in each group. */
  async put(name: string): Promise<void> {
    for (const group of this.groups) assert(await this.domain.until(this.send(name, group)), `${name} cannot confirm`);
  }

  /** Lets time pass until the condition holds. False if it does not in so many milliseconds. */
  async within(millis: number, holds: () => boolean): Promise<boolean> {
    const end = this.domain.now + millis;
    let hasHeld = false;
    await this.domain.until(() => (hasHeld = holds()) || this.domain.now >= end, millis);
    return hasHeld;
  }

  /** What the members of a node wait for. */
  waits(name: string): string {
    return this.groups.flatMap((group) => explain(this.ref(name, group)).waiting).join('; ');
  }

  /** An operator lets a node go on, with the nodes that it says it can hear. */
  async force(name: string): Promise<void> {
    const forceOn = (names: string[]) => this.domain.until(domain(this.domain.node(name).system).forceOn(names));
    await forceOn(this.names).catch((error: unknown) => {
      const heard = /can be heard are (.*): name these/.exec(String(error))?.[1];
      if (heard === undefined) throw error;
      return forceOn(heard.split(', '));
    });
  }

  /** Starts these nodes, waits until all agree, checks their states, and has one more message confirmed. */
  async bringUp(...names: readonly string[]): Promise<void> {
    this.start(...names);
    const expected = this.names;
    await this.within(60_000, () => this.domain.missing() === undefined);
    this.checkSafety();
    assert(this.names.length === expected.length, `of ${expected.join(' ')} only ${this.names.join(' ')} still run`);
    await this.domain.expectConverged();
    const keeper = expected.find(isKeeper)!;
    for (const [group, oracle] of this.oracles) {
      const { lines } = await this.domain.until(read(this.ref(keeper, group), (state) => state));
      oracle.check(lines, `the state of '${group}' at ${keeper}`);
    }
    await this.put(keeper);
  }

  /** Throws if an oracle has seen a broken promise, or a node a bug of its own. */
  checkSafety(): void {
    if (this.#broken) throw this.#broken;
    const bug = this.domain.log.find(
      (line) =>
        /[Ii]nvariant|TypeError|RangeError/.test(line) ||
        phrases('a bug', 'goes on from position', 'differs', 'cannot be decoded', 'leaves out').test(line),
    );
    assert(bug === undefined, bug);
  }

  /** The logs on a node's machine, without those that were set aside. */
  logs(name: string): string[] {
    return this.domain
      .disk(name)
      .files()
      .filter((file) => file.endsWith('.log'));
  }

  /** Ends all nodes, and checks the run. */
  stop(): void {
    this.domain.stop();
    this.checkSafety();
  }
}
