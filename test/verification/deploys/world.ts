/** A run with replicated and keyed actors, and the load on them. */
import type { Ref } from 'nact';
import { ask } from '../../../actors/index.js';
import { between, pick } from '../../../transport/simulation/random.js';
import { accounts, type Actors, type Program, spawnProgram } from './actor.js';
import { Cluster } from './cluster.js';
import type { Call } from './oracle.js';

/** One run. */
export class World extends Cluster<Program, Actors> {
  readonly calls: Call[] = [];

  protected spawn(system: Ref<never>, program: Program): Actors {
    return spawnProgram(system, this.plan, program, this.faults);
  }

  /** Makes a call from some node. */
  call(account = pick(this.random, accounts)): void {
    const { domain, random, calls } = this;
    const node = pick(random, domain.nodes);
    const call: Call = { id: `c${calls.length}`, account, to: pick(random, accounts) };
    const message = { id: call.id, to: call.to, delay: pick(random, [0, 30, 700, 2500]) };
    calls.push(call);
    ask(node.actors.of(account), message, { replies: 'one', uniform: true }).then(
      (replies) => (call.reply = replies[0]!.value),
      (error: unknown) => this.note('calls that failed', `${call.id} at ${node.id}: ${String(error)}`),
    );
  }

  /** Makes a call to each account, and leaves them under way. */
  async burst(): Promise<void> {
    for (const account of accounts) this.call(account);
    await this.domain.advance(between(this.random, 0, pick(this.random, [2, 20])));
  }
}
