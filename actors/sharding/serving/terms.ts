/**
 * The terms of a group's shards, while this node is the group's coordinator (its *tenure*). A shard without work is
 * *dormant*: its term begins lazily, with its first connection or message.
 *
 * Invariant: a dormant shard has applied nothing since it was found to have no work.
 */
import { partAt, partsOf } from '../shard/state.js';
import type { Tenure } from './tenure.js';
import { OwnTerm } from './term.js';

/** Make it when the tenure has begun. Shards are given by their offsets in the group. */
export class Terms {
  readonly #begun = new Map<number, OwnTerm>();
  /** The shards that have had a message, and whose terms are about to begin. */
  readonly #waking = new Set<number>();

  constructor(
    private readonly tenure: Tenure,
    private readonly first: number,
  ) {
    const { layer } = tenure.sharding.settings;
    tenure.signal.addEventListener('abort', () => this.check());
    const readsStates = layer?.readsIdleStates?.() === true;
    partsOf(tenure.state).forEach(({ shared, actors }, offset) => {
      if (!layer?.isBlank?.(shared) || (readsStates && actors.size > 0)) this.#begin(offset, false);
    });
  }

  /** The numbers of the shards whose terms run. */
  get shards(): number[] {
    return Array.from(this.#begun.values(), ({ shard }) => shard);
  }

  /** Ends the terms that may not go on. */
  check(): void {
    for (const [offset, term] of this.#begun) if (!term.check()) this.#begun.delete(offset);
  }

  isDormant(offset: number): boolean {
    return !this.tenure.signal.aborted && !this.#begun.has(offset) && !this.#waking.has(offset);
  }

  /** A shard's term, which may begin now. Undefined if the tenure is over, or lacks the shard. */
  wake(offset: number): OwnTerm | undefined {
    this.#waking.delete(offset);
    const term = this.#begun.get(offset) ?? this.#begin(offset, true);
    return term?.check() ? term : undefined;
  }

  /**
   * Tells a shard's term that a message is being applied, or wakes the shard afterwards: no term begins inside the
   * replica's function.
   */
  touch(offset: number, key: string): void {
    const term = this.#begun.get(offset);
    if (term?.signal.aborted === false) return term.onApply?.(key);
    if (!this.isDormant(offset)) return;
    this.#waking.add(offset);
    this.tenure.member.host.loop.beforeSend(() => void this.wake(offset));
  }

  #begin(offset: number, wasBlank: boolean): OwnTerm | undefined {
    const { tenure } = this;
    if (!tenure.check() || !partAt(tenure.state, offset)) return undefined;
    const term = new OwnTerm(tenure, this.first + offset, offset, wasBlank);
    this.#begun.set(offset, term);
    tenure.sharding.settings.layer?.coordinate(term);
    return term;
  }
}
