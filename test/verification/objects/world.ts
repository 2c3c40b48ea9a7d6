/** A run with the workload of objects in each node, and with payers outside of the domain. */
import type { Ref } from 'nact';
import { fork } from '../../../transport/simulation/random.js';
import { Arena } from './arena.js';
import { Payers } from './payers.js';
import type { Surroundings } from './surroundings.js';
import type { Word } from './told.js';
import { type Program, Workload } from './workload.js';

/** See the head of this file. */
export class World extends Arena<Workload, Word> {
  readonly aims = ['run', 'run', 'return', 'return', 'confirmed', 'result', 'state', 'event', 'tried', 'pay'] as const;
  readonly payers: Payers = new Payers(this, fork(this.random));

  protected spawn(system: Ref<never>, program: Program, around: Surroundings): Workload {
    return new Workload(system, program, around);
  }

  /** Also lets the payers make some tries. */
  override call(): void {
    super.call();
    this.payers.step();
  }
}
