/**
 * A node reports its replica's history only after a flush of the group has shown that all members have it, on disk if the
 * group is durable. Otherwise a crash could leave the placement with a record that no surviving replica matches.
 *
 * ```text
 * from                event                              to
 * unflushed, flushed  a newer history is to be reported  flushing
 * flushing            the flush has succeeded            flushed
 * flushing            the flush has failed               unflushed
 * flushed             the member has ended               unflushed
 * ```
 */
import type { History } from '../../history.js';

type FlushPhase =
  | { readonly kind: 'unflushed' }
  | { readonly kind: 'flushing' }
  | { readonly kind: 'flushed'; readonly history: History };

/** The flushes of one group at this node, one at a time. */
export class HistoryFlush {
  #phase: FlushPhase = { kind: 'unflushed' };

  /** The phase with regard to this history. Each change of a history makes a new object, so identity tells them apart. */
  phaseOf(history: History): FlushPhase['kind'] {
    const phase = this.#phase;
    return phase.kind === 'flushed' && phase.history !== history ? 'unflushed' : phase.kind;
  }

  begin(): void {
    this.#phase = { kind: 'flushing' };
  }

  succeed(history: History): void {
    this.#phase = { kind: 'flushed', history };
  }

  fail(): void {
    this.#phase = { kind: 'unflushed' };
  }

  /** Drops the result when the member has ended. A flush that is under way still ends by itself. */
  forget(): void {
    if (this.#phase.kind === 'flushed') this.#phase = { kind: 'unflushed' };
  }
}
