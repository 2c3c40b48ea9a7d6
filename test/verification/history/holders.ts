/** Who holds a write. A process holds it once its own replica has shown it, whatever the replica shows later. */
import type { Conditions, Incarnation } from './conditions.js';
import { type Fact, only } from './facts.js';

/** The holders of the writes of one group. */
export class Holders {
  /** By write: when each process first showed it. */
  readonly #shown = new Map<string, Map<Incarnation, number>>();
  /** When each process last had a write confirmed that it asked for. Its disk has all that it showed before. */
  readonly #synced = new Map<Incarnation, number>();

  /** `facts` are those of the group. */
  constructor(
    facts: readonly Fact[],
    private readonly conditions: Conditions,
    private readonly isDurable: boolean,
  ) {
    for (const { process, gained, at } of only(facts, 'shows')) {
      const incarnation = conditions.incarnationOf(process);
      for (const write of gained) {
        const shown = this.#shown.get(write) ?? new Map<Incarnation, number>();
        this.#shown.set(write, shown.set(incarnation, shown.get(incarnation) ?? at));
      }
    }
    for (const { process, asked } of only(facts, 'wrote')) this.#synced.set(conditions.incarnationOf(process), asked);
  }

  /** The processes that had shown the write by this time. */
  ever(write: string, at: number): Incarnation[] {
    return [...(this.#shown.get(write) ?? [])].filter(([, since]) => since <= at).map(([incarnation]) => incarnation);
  }

  /** Those of them that still run at this time. */
  running(write: string, at: number): Incarnation[] {
    return this.ever(write, at).filter(({ leaves }) => leaves > at);
  }

  /** Those of them that still run at this time, or whose disk has it. The domain cannot get rid of one by refusing it. */
  left(wrote: Fact<'wrote'>, at: number): Incarnation[] {
    return this.ever(wrote.write, at).filter(
      (incarnation) => incarnation.leaves > at || incarnation.isRefused || this.#isOnDisk(wrote, incarnation, at),
    );
  }

  #isOnDisk({ write, at: confirmed }: Fact<'wrote'>, incarnation: Incarnation, at: number): boolean {
    const since = this.#shown.get(write)?.get(incarnation) ?? Infinity;
    // a process that was killed before the confirmation, or just after a later join, may not have synced
    const wasMember = since <= confirmed && incarnation.leaves > confirmed;
    const isSynced = wasMember || since <= (this.#synced.get(incarnation) ?? -Infinity);
    return this.isDurable && isSynced && !this.conditions.wasWiped(incarnation.machine, since, at);
  }
}
