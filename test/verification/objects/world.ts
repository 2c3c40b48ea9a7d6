/** A run with the workload of objects in each node, and with payers outside of the domain. */
import type { Ref } from 'nact';
import { read } from '../../../actors/index.js';
import { chance, fork, pick, type SimulationRandom } from '../../../transport/simulation/random.js';
import type { Excused } from '../excusing/tally.js';
import { Conductor, hasMetronomes } from '../ticking/conductor.js';
import { Arena } from './arena.js';
import { metronomeKeys, spawnMetronomes } from './metronomes.js';
import { Patron } from './patron.js';
import { Payers } from './payers.js';
import type { Plan } from './plan.js';
import type { Surroundings } from './surroundings.js';
import type { Word } from './told.js';
import { type Program, Workload } from './workload.js';

/** See the head of this file. */
export class World extends Arena<Workload, Word> {
  readonly aims = ['run', 'run', 'return', 'return', 'confirmed', 'result', 'state', 'event', 'tried', 'pay'] as const;
  readonly payers: Payers = new Payers(this, fork(this.random));
  readonly excused: Excused[] = [];
  readonly patron: Patron | undefined;
  /** Of the metronomes. In half of their runs a few receipts fill it. */
  readonly #rememberBytesMax: number | undefined;

  constructor(seed: number, plan: Plan, random: SimulationRandom) {
    super(seed, plan, random);
    if (!hasMetronomes(seed)) return;
    this.conductor = new Conductor(seed, this);
    this.patron = new Patron(this, this.conductor.random);
    this.#rememberBytesMax = pick(this.conductor.random, [4000, undefined]);
  }

  protected spawn(system: Ref<never>, program: Program, around: Surroundings): Workload {
    const workload = new Workload(system, program, around);
    const props = { ...program.props, shards: 2, rememberBytesMax: this.#rememberBytesMax };
    if (this.conductor) workload.metronomes = spawnMetronomes(system, this.conductor, props);
    return workload;
  }

  /** Also lets the payers and the patron make some tries. */
  override call(): void {
    super.call();
    this.payers.step();
    if (this.conductor && chance(this.conductor.random, 0.4)) this.conduct();
  }

  /** Gives some metronome an order. */
  conduct(): void {
    const { conductor, domain, able } = this;
    if (!conductor || able.length === 0) return;
    const key = pick(conductor.random, metronomeKeys);
    const receivers = domain.nodes.filter(({ actors }) => able.includes(actors));
    this.patron!.give(key, conductor.draw(key, pick(conductor.random, receivers)));
  }

  /** Call it when all orders and ticks have ended. */
  async faultsOfMetronomes(conductor: Conductor): Promise<string[]> {
    const { domain, plan } = this;
    const group = { isDurable: Boolean(plan.props.durable), lostAt: -Infinity };
    const faults: string[] = [];
    for (const key of metronomeKeys) {
      const ref = domain.nodes[0]!.actors.metronomes!.of(key);
      const score = await domain.until(read(ref, (state) => state, { linearizable: true }));
      faults.push(...this.patron!.faultsAt(key, score), ...conductor.faultsOf(key, score, group));
    }
    return faults;
  }
}
