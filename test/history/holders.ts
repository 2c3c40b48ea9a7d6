/** Who holds a write. A process holds it once its own replica has shown it, whatever the replica shows later. */
import type { Conditions, Life } from './conditions.js';
import { type Fact, only } from './facts.js';

/** The holders of the writes of one group. */
export class Holders {
  /** By write: when each process first showed it. */
  readonly #shown = new Map<string, Map<Life, number>>();
  /** When each process last had a write confirmed that it asked for. Its disk has all that it showed before. */
  readonly #synced = new Map<Life, number>();

  /** `facts` are those of the group. */
  constructor(
    facts: readonly Fact[],
    private readonly conditions: Conditions,
    private readonly isDurable: boolean,
  ) {
    for (const { process, gained, at } of only(facts, 'shows')) {
      const life = conditions.lifeOf(process);
      for (const write of gained) {
        const shown = this.#shown.get(write) ?? new Map<Life, number>();
        this.#shown.set(write, shown.set(life, shown.get(life) ?? at));
      }
    }
    for (const { process, asked } of only(facts, 'wrote')) this.#synced.set(conditions.lifeOf(process), asked);
  }

  /** The processes that had shown the write by this time. */
  ever(write: string, at: number): Life[] {
    return [...(this.#shown.get(write) ?? [])].filter(([, since]) => since <= at).map(([life]) => life);
  }

  /** Those of them that still run at this time, or whose disk has it. */
  left(wrote: Fact<'wrote'>, at: number): Life[] {
    return this.ever(wrote.write, at).filter((life) => life.leaves > at || this.#isOnDisk(wrote, life, at));
  }

  #isOnDisk({ write, at: confirmed }: Fact<'wrote'>, life: Life, at: number): boolean {
    const since = this.#shown.get(write)?.get(life) ?? Infinity;
    // a process that was killed before the confirmation, or just after a later join, may not have synced
    const wasMember = since <= confirmed && life.leaves > confirmed;
    const isSynced = wasMember || since <= (this.#synced.get(life) ?? -Infinity);
    return this.isDurable && isSynced && !this.conditions.wasWiped(life.machine, since, at);
  }
}
