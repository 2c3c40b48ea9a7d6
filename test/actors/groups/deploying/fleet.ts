/** Three simulated processes whose program a test can change. */
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { ask, type GroupRef, read, readiness, type ReplicatedFunc, spawnReplicated } from '../../../../actors/index.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { testDomain, type TestDomain } from '../../../../actors/testkit/index.js';

/** What a program has spawned, and the actor of it that tests talk to. */
export interface Spawned {
  readonly all: GroupRef<never>;
  readonly one: GroupRef<unknown>;
}

export type Program = (system: Ref<unknown>) => Spawned;
export const kinds = ['replicated', 'keyed'] as const;

/** A program with the actor 'points'. */
export function programOf(kind: (typeof kinds)[number], given: (...all: never[]) => unknown, props: object): Program {
  const f = given as ReplicatedFunc<unknown, unknown>;
  return (system) => {
    if (kind === 'keyed') {
      const all = spawnSharded(system, f, 'points', { shards: 2, durable: false, ...props });
      return { all, one: all.of('ann') };
    }
    const one = spawnReplicated(system, f, 'points', { durable: false, ...props });
    return { all: one, one };
  };
}

export class Fleet {
  domain!: TestDomain<Spawned>;

  private constructor(public program: Program) {}

  static async open(t: ExecutionContext, program: Program, nodes = 3, groups = {}): Promise<Fleet> {
    const fleet = new Fleet(program);
    fleet.domain = await testDomain({
      nodes,
      groups: { directory: 'data', ...groups },
      spawn: (system) => fleet.program(system),
    });
    t.teardown(() => {
      if (!t.passed) t.log(`seed ${fleet.domain.seed}`, fleet.errors.slice(0, 5).join('\n'));
      for (const node of fleet.domain.nodes) fleet.domain.crash(node);
    });
    return fleet;
  }

  get errors(): string[] {
    return this.domain.log.filter((line) => / error /.test(line));
  }

  /** Restarts these nodes one after the other. */
  async roll(program: Program, names = 'abc'): Promise<void> {
    this.program = program;
    for (const name of names) {
      await this.domain.leave(name);
      this.domain.start(name);
      await this.domain.advance(4000);
    }
  }

  /** Kills all nodes, and starts these. */
  async reboot(program: Program, names = 'abc'): Promise<void> {
    this.program = program;
    for (const node of this.domain.nodes) this.domain.crash(node);
    for (const name of names) this.domain.start(name);
    await this.domain.advance(8000);
  }

  async ask(message: unknown, name = 'b'): Promise<unknown> {
    const [reply] = await this.domain.until(ask(this.domain.node(name).actors.one, message, { replies: 'one' }));
    return reply?.value;
  }

  /** The state at each node. */
  states(): Promise<unknown[]> {
    const reads = this.domain.nodes.map(({ actors }) => read(actors.one, (state) => state, { linearizable: true }));
    return this.domain.until(Promise.all(reads));
  }

  /** The names of the nodes that are ready. */
  ready(): string {
    return this.domain.nodes
      .flatMap(({ name, system }) => (readiness(system).isReady ? name : []))
      .sort()
      .join('');
  }

  /** True if some node takes calls to all keys. */
  get isServing(): boolean {
    return this.domain.nodes.some(({ system }) => readiness(system).isSafe);
  }

  /** The contents of a node's logs. */
  logs(name: string): Uint8Array[] {
    const disk = this.domain.disk(name);
    return disk.files().flatMap((file) => (file.endsWith('.log') ? [disk.read(file).slice()] : []));
  }
}
