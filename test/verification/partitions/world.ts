/** One random run of groups that go on at both sides of a partition: its setup, its nodes and what their programs have seen. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { type GroupRef, spawnReplicated, type View, views } from '../../../actors/index.js';
import { TestDomain } from '../../../actors/testkit/domain.js';
import { chance, createRandom, integer, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';

/** Its shape recurs, so that the members define a structure for it. */
export interface Message {
  readonly note: string;
  readonly filling?: string;
}

interface State {
  readonly notes: string[];
  readonly ballast: string;
}

/** One actor in a partitionable group. */
export interface Seat {
  readonly node: string;
  readonly group: string;
  readonly ref: GroupRef<Message, State, number>;
  /** The notes that it has sent, applied or read. Each later read has to show them. */
  readonly known: Set<string>;
  view: View | undefined;
  /** True once it was told to leave, or its node to end. */
  isEnding: boolean;
}

/** A promise that has to settle. */
interface Wait {
  readonly node: string;
  readonly what: string;
}

/** Half the default, since idle time costs processor time. In milliseconds. */
export const timeout = 500;

function setupOf(random: SimulationRandom, seed: number) {
  return {
    /** Long messages and small limits: multicasts wait in queues, or are half sent, when the network is cut. */
    isTight: seed % 4 === 0,
    nodes: pick(random, [2, 3, 3, 4, 4, 5, 5, 6]),
    groups: pick(random, [['g'], ['g'], ['g', 'h']]),
    quorum: pick(random, ['majority', 'majority', 'verified-deaths'] as const),
    delay: pick(random, [1, 10, 40]),
    ballast: pick(random, [0, 0, 0, 70_000]),
    digests: pick(random, [undefined, undefined, 3]),
    isSlow: chance(random, 0.2),
    /** A run has a durable group, or nodes that come and end. With both it would need the operator of test/verification/durable. */
    isDurable: chance(random, 0.15),
  };
}

/** See the head of this file. */
export class World {
  readonly random: SimulationRandom;
  readonly setup: ReturnType<typeof setupOf>;
  /** Each node has a member of an ordinary group. */
  readonly domain: TestDomain<GroupRef<number, number>>;
  readonly story: string[] = [];
  readonly counts = new Map<string, number>();
  /** Ends the faults that last. */
  readonly repairs: (() => void)[] = [];
  readonly excused: Excused[] = [];
  readonly waits = new Set<Wait>();
  readonly complaints: string[] = [];
  /** The nodes that were told to leave. */
  readonly leavers = new Set<string>();
  readonly allSeats: Seat[] = [];
  /** Counts notes. */
  sent = 0;
  #started = 0;

  constructor(
    seed: number,
    readonly hasVoters = false,
  ) {
    this.random = createRandom(seed);
    this.setup = { ...setupOf(this.random, seed), ...(hasVoters && ({ quorum: 'majority' } as const)) };
    const { quorum, delay, isDurable, isTight, nodes } = this.setup;
    this.domain = new TestDomain({
      seed,
      network: { delay: [delay / 10, delay] },
      groups: {
        quorum,
        ...(hasVoters && { voters: nodes }),
        limits: isTight ? { windowBytes: 8192, backlogBytesMax: 65_536 } : {},
        detector: { timeout, heartbeat: quorum === 'majority' ? 100 : 60 },
        directory: isDurable ? 'data' : undefined,
      },
      spawn: (system) =>
        spawnReplicated(system, (sum: number, n: number) => sum + n, 'till', { initialState: 0, durable: isDurable }),
    });
    this.domain.simulation.preemption = 1 / 16;
    this.note('a run', JSON.stringify(this.setup));
  }

  /** The nodes that run and are to stay. */
  get names(): string[] {
    return this.domain.nodes.map(({ name }) => name).filter((name) => !this.leavers.has(name));
  }

  /** Those of them that are not paused. */
  get awake(): string[] {
    return this.names.filter((name) => !this.domain.node(name).isPaused);
  }

  /** The actors that are to stay. */
  get seats(): Seat[] {
    return this.allSeats.filter(({ isEnding }) => !isEnding);
  }

  /** Counts an event, and adds it to the story. */
  note(what: string, detail = ''): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.story.push(`${this.domain.now.toFixed(3)} >>> ${what} ${detail}`);
  }

  /** Starts a node, which is a member of most groups and a client of the others. */
  start(name = String.fromCharCode('a'.charCodeAt(0) + this.#started++)): void {
    this.note('start', name);
    this.domain.start(name);
    for (const group of this.setup.groups) if (chance(this.random, 0.85)) this.seat(name, group);
  }

  /** Spawns a member. */
  seat(node: string, group: string): void {
    const { system } = this.domain.node(node);
    const known = new Set<string>();
    const ref = spawnReplicated<State, Message, number>(
      system,
      (state, { note }, ctx) => {
        // a request that was under way may take effect at two sides
        if (!state.notes.includes(note)) state.notes.push(note);
        else if (!note.startsWith('request')) this.complaints.push(`${node} applies ${note} twice`);
        known.add(note);
        ctx.reply(state.notes.length);
        return this.#later(system, state);
      },
      group,
      {
        initialState: { notes: [], ballast: '.'.repeat(this.setup.ballast) },
        digests: this.setup.digests,
        onDirect: () => undefined,
        whenCut: 'both',
        merge: (state, other) =>
          this.#later(system, { ...state, notes: [...new Set([...state.notes, ...other.notes])] }),
      },
    );
    const seat: Seat = { node, group, ref, known, view: undefined, isEnding: false };
    views(ref).subscribe((view) => (seat.view = view));
    this.allSeats.push(seat);
  }

  #later(system: Ref<unknown>, state: State): State | Promise<State> {
    if (!this.setup.isSlow || chance(this.random, 0.9)) return state;
    return new Promise((resolve) =>
      hostOf(system).runtime.after(integer(this.random, 0, timeout), () => resolve(state)),
    );
  }

  /** Watches a promise of a node. It may reject only if `mayFail` says so then. */
  expect(node: string, what: string, promise: Promise<unknown>, mayFail: () => boolean = () => true): void {
    const wait = { node, what: `${what} of ${node} at ${this.domain.now.toFixed(3)}` };
    this.waits.add(wait);
    void promise
      .catch((error: unknown) => mayFail() || this.complaints.push(`${wait.what} fails: ${String(error)}`))
      .finally(() => this.waits.delete(wait));
  }

  /** Ends the faults that last, except a partition. */
  repair(): void {
    this.note('repair');
    for (const repair of this.repairs.splice(0)) repair();
  }
}
