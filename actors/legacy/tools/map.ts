/** A map under the rules of release 0.2.0. The last process to give a limit set it, and no entry had an exact end. */
import type { Steps } from '../../toolkit/link/machine.js';
import { claims, type KeyChange, type MapOp, type MapState, type MapMachineContext } from '../../toolkit/map/state.js';

/** See rules.ts. */
export class OldMap implements Steps<MapOp, KeyChange> {
  constructor(private readonly map: MapState) {}

  begin(): void {}

  /** A session without a claim may have set the present limits, so it claims them. */
  end(sessions: readonly string[]): void {
    this.map.setBounds(claims.grant(this.map.bounds, sessions));
  }

  apply(op: MapOp, session: string, turn: MapMachineContext): unknown {
    const { map } = this;
    if (op[0] === 'bound') return map.setBounds({ ...map.bounds, ...op[1] });
    return map.apply(op[0] === 'set' ? ['set', op[1], op[2], op[3]] : op, session, turn);
  }

  advance(turn: MapMachineContext): void {
    this.map.advance(turn);
  }

  /** Limits outlasted the session that gave them. */
  drop(sessions: ReadonlySet<string>, turn: MapMachineContext): void {
    const { bounds } = this.map;
    this.map.drop(sessions, turn);
    this.map.setBounds(bounds);
  }
}
