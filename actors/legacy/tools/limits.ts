/** Rate limits under the rules of release 0.2.0. A window had no known length, and never moved. */
import type { LimitOp, LimitState } from '../../toolkit/limits/state.js';
import type { Steps, MachineContext } from '../../toolkit/link/machine.js';

/** See rules.ts. */
export class OldLimits implements Steps<LimitOp, never> {
  constructor(private readonly state: LimitState) {}

  /** The group dropped the lengths of its windows when a replica of that release joined. */
  begin(): void {
    for (const counters of this.state.limits.values()) for (const counter of counters.values()) counter.window = 0;
  }

  end(): void {}

  apply(op: LimitOp, session: string, turn: MachineContext<never>): unknown {
    if (op[0] === 'take') return this.state.takeAsStored(op, turn.time);
    const isUnknown = op[0] === 'lower' || op[0] === 'prolong';
    return this.state.apply(isUnknown ? ['refund', op[1], op[2], op[3]] : op, session, turn);
  }

  advance(turn: MachineContext<never>): void {
    this.state.advance(turn);
  }
}
