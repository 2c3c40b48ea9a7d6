/**
 * A node fetches most of a group's stored rows before it spawns a member, since the group's writes wait for whatever a
 * joiner still lacks.
 *
 * ```text
 * from     event                                                     to
 * due      the node wants to spawn, and another node has the rows    running
 * running  little is left to fetch                                   done
 * running  the node no longer needs the rows                         due
 * done     a member was spawned, or the node is no longer assigned   due
 * ```
 */
import type { RowTransfers } from '../../../storage/store/row-transfers.js';

/** The prefetch for one group's next member. */
export class Prefetch {
  #phase: 'due' | 'running' | 'done' = 'due';

  /** True while the spawn has to wait. */
  get isRunning(): boolean {
    return this.#phase === 'running';
  }

  /** Begins a prefetch if one is due and there is something to fetch. `onEnd` is called when that has ended. */
  beginIfDue(rows: RowTransfers | undefined, onEnd: () => void): void {
    const fetching = this.#phase === 'due' ? rows?.prefetch() : undefined;
    if (!fetching) return;
    this.#phase = 'running';
    void fetching.then((mayJoin) => {
      this.#phase = mayJoin ? 'done' : 'due';
      onEnd();
    });
  }

  /** A finished prefetch serves only one spawn, since the rows keep changing. */
  expire(): void {
    if (this.#phase === 'done') this.#phase = 'due';
  }
}
