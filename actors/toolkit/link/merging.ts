/**
 * The link of a replica that goes on at every side of a partition. Its calls wait where those of other links are
 * refused.
 *
 * The process names each session itself, since two sides use the same view ids. The message that begins the session
 * follows the merge of the process's side. Until then the process reads its old state, so it never misses its own
 * writes.
 */
import { type Environment, InvalidOption, type View } from '../../index.js';
import { nextNumber } from '../base/numbers.js';
import type { ToolStatus } from '../base/types.js';
import type { PartitionableMachine } from './machine.js';
import { ReplicaLink } from './replica.js';
import type { ToolState, ToolReducer } from './sessions.js';

/** The link of a map with `whenCut: 'both'`. */
export class MergingLink<M extends PartitionableMachine> extends ReplicaLink<M> {
  #view: View | undefined;
  /** The session that this process has asked for. */
  #wanted: string | undefined;
  /** The last session, and how many of its operations have their results. */
  #former: { readonly session: string; readonly applied: number; readonly uncertain: Error } | undefined;

  constructor(
    env: Environment,
    group: string,
    create: () => M,
    private readonly rule: string,
  ) {
    super(env, group, create, false, (state, other, step) => mergeStates(env, state, other, step));
  }

  override get status(): ToolStatus {
    const { primary = false, missing = [] } = this.#view ?? {};
    return { ...super.status, isCurrent: this.isCurrent && primary, missing };
  }

  protected override get needsQuorum(): boolean {
    return false;
  }

  protected override enter(view: View): void {
    this.#view = view;
    if (this.session !== undefined || (this.#wanted !== undefined && view.previous !== null)) return;
    this.#wanted = `${view.members[view.rank]?.id ?? ''}@r${nextNumber(this.env)}`;
    this.#begin(this.#wanted);
  }

  protected override stepped({ machine, sessions }: ToolState<M>): void {
    const [session, former] = [this.#wanted, this.#former];
    if (session === undefined || !sessions.has(session)) return;
    if (machine.rule !== this.rule) {
      const fault = `'${this.group}' has ${machine.rule}, but this process gives ${this.rule}`;
      return this.abandon(new InvalidOption(`${fault}; give all replicas the same options`));
    }
    this.#wanted = this.#former = undefined;
    this.machine = machine;
    // the former session is over, so what the group has not applied by now it never will
    const isUncertain = former && machine.applied(former.session) !== former.applied;
    this.calls.endSession(isUncertain ? former.uncertain : undefined);
    this.open(session);
  }

  protected override close(why: string): void {
    super.close(why);
    if (this.over && this.#former) this.calls.endSession(this.#former.uncertain);
  }

  protected override endCalls(session: string, uncertain: Error): void {
    this.#former = { session, applied: this.machine?.applied(session) ?? 0, uncertain };
  }

  #begin(session: string): void {
    if (session === this.#wanted) this.announce(['begin', session], () => this.#begin(session));
  }
}

/** Merges in steps, between which the process does its other work. */
async function mergeStates<M extends PartitionableMachine>(
  { soon }: Environment,
  { machine, clients }: ToolState<M>,
  other: M,
  step: () => ToolReducer,
): Promise<void> {
  // a batch that the other side has applied may still be on its way to this one
  const ahead = [...clients].filter(([session]) => other.applied(session) > machine.applied(session));
  for (const [session, { ref }] of ahead) step().dismiss(session, ref);
  const steps = machine.merge(other, step)[Symbol.iterator]();
  while (!steps.next().done) await new Promise<void>(soon);
}
