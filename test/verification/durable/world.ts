/** One random run: its cluster, its chance, and the places for nodes that it keeps filled. */
import assert from 'node:assert/strict';
import { hasFolder } from '../../../lib/membership/configuration.js';
import {
  chance,
  createRandom,
  integer,
  pick,
  shuffled,
  type SimulationRandom,
} from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';
import { excuses } from './excuses.js';
import { Cluster, isKeeper } from './cluster.js';

/** These groups get their messages together, and so share a log (P14). */
const crowded = { groups: ['g', 'h', 'i', 'j', 'k'], snapshotEvery: 40, ballast: 0 };

/** The machine of each node. */
const layouts = 'a aa ab aaa aab abc abc abc aabb abcd abcde aabbc ax axy abx aax abcx abcxy'.split(' ');

/** With stated voters, each has a machine of its own. */
const layoutsOfVoters = 'ab abc abc abc abcd abcde abcx abcxy'.split(' ');

/** See the head of this file. */
export class World {
  readonly random: SimulationRandom;
  readonly cluster: Cluster;
  /** The name that each place has had last. */
  readonly places: string[];
  /** What was done to the cluster, as lines like those of its log. */
  readonly story: string[] = [];
  readonly counts = new Map<string, number>();
  /** Ends the faults that last. */
  readonly repairs: (() => void)[] = [];
  readonly excused: Excused[] = [];
  #names = 0;

  constructor(
    seed: number,
    readonly hasVoters = false,
  ) {
    const random = (this.random = createRandom(seed));
    this.places = pick(random, hasVoters ? layoutsOfVoters : layouts)
      .split('')
      .map((machine) => this.#nameOn(machine));
    const setup = {
      seed,
      quorum: pick(random, ['majority', 'verified-deaths'] as const),
      groups: pick(random, [['g'], ['g'], ['g', 'h']]),
      snapshotEvery: pick(random, [1, 3, 10, undefined]),
      ballast: pick(random, [0, 0, 0, 70_000, 70_000, 70_000, 300_000]),
      isInPieces: chance(random, 0.3),
      digests: pick(random, [undefined, undefined, 5]),
      ...(seed % 8 === 7 && crowded),
      ...(hasVoters && ({ quorum: 'majority', voters: this.places.filter(isKeeper).length } as const)),
    };
    this.cluster = new Cluster(setup);
    this.note('a run', `${this.places.join(' ')} ${JSON.stringify(setup)}`);
  }

  #nameOn(machine: string): string {
    return `${machine}${(this.#names += 1)}`;
  }

  note(what: string, detail: string | readonly string[] = ''): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
    this.story.push(`${this.cluster.domain.now.toFixed(3)} >>> ${what} ${String(detail)}`);
  }

  /** Accepts that the running nodes wait now. */
  excuseWait(name: string): void {
    const { names, domain } = this.cluster;
    this.excused.push({ name, covers: [`the wait of ${names.join(' ')} at ${domain.now.toFixed()} ms`] });
  }

  /** The places in which no node runs. */
  get vacant(): string[] {
    return this.places.filter((name) => !this.cluster.names.includes(name));
  }

  /** Starts nodes in these places, some under new names. */
  restart(places: readonly string[]): void {
    for (const former of shuffled(this.random, places)) {
      const name = chance(this.random, 0.3) ? this.#nameOn(former.charAt(0)) : former;
      this.places[this.places.indexOf(former)] = name;
      this.note('start', name);
      const files = this.cluster.domain.disk(name).files();
      if (files.includes(`data/${former}/shared.wal`)) this.note('a shared log is left');
      this.cluster.start(name);
    }
  }

  /** Sends a few messages from any nodes. */
  talk(): void {
    const { random, cluster } = this;
    const awake = cluster.domain.nodes.filter(({ isPaused }) => !isPaused);
    for (let left = integer(random, 0, 4); left > 0 && awake.length > 0; left--) {
      const { name } = pick(random, awake);
      const order = chance(random, 0.05) ? 'barrier' : 'total';
      for (const group of cluster.groups === crowded.groups ? crowded.groups : [pick(random, cluster.groups)])
        void cluster.send(name, group, isKeeper(name) ? { order, uniform: chance(random, 0.2) } : {});
    }
  }

  repair(): void {
    this.note('repair');
    for (const repair of this.repairs.splice(0)) repair();
  }

  /** Ends all faults and fills all places. The groups have to come back without an operator, and to clear up. */
  async recover(): Promise<void> {
    const { cluster } = this;
    this.repair();
    // a node that hands over a last copy looks like any other until it goes
    const isAnyLeaving = () => cluster.names.some((name) => cluster.host(name).life.isFinishing);
    const isWhole = () => cluster.domain.missing() === undefined && !isAnyLeaving();
    // nodes that were leaving, or that a bad disk has stopped, end only now
    for (let tries = 0; tries < 8 && (this.vacant.length > 0 || !isWhole()); tries++) {
      this.restart(this.vacant);
      if (await cluster.within(12_000, () => this.vacant.length > 0 || isWhole())) continue;
      // a hand-over may stand still for 20 s
      if (isAnyLeaving() && (await cluster.within(12_000, () => !isAnyLeaving()))) continue;
      // stated voters all have folders
      if (this.hasVoters || !cluster.names.some((name) => this.#missesClients(name))) break;
      this.note('a quorum is lost with nodes that had no folders');
      this.excuseWait(excuses.quorum);
      cluster.crash(...cluster.names);
    }
    assert(this.vacant.length === 0, `${this.vacant.join(' ')} stops again and again`);
    await cluster.bringUp();
    await cluster.domain.expectConverged();
    assert(!isAnyLeaving(), 'a leave never ends');
    for (const name of this.places.filter(isKeeper)) {
      const needed = this.places.filter((other) => other[0] === name[0]).length * cluster.groups.length;
      assert(cluster.logs(name).length === needed, `old logs are left: ${cluster.logs(name).join(' ')}`);
    }
    this.note('recovered');
  }

  /** True if a survivor lacks a quorum, and nodes are dead for which no folder can vote. */
  #missesClients(name: string): boolean {
    const { core } = this.cluster.host(name).incarnation;
    const living = this.cluster.domain.nodes.map(({ id }) => id);
    return (
      core?.quorate === false && !!core.domain?.nodes.some((node) => !hasFolder(node) && !living.includes(node.id))
    );
  }
}
