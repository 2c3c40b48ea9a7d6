/**
 * Whether this node runs a member of a shard's group, and whether that member may act.
 *
 * ```text
 * from             event                                                     to
 * idle             the node spawns a member                                  fenced
 * fenced           the placement has recorded the epoch of its state         serving
 * serving          the member has lost its state, or the record has changed  fenced
 * fenced, serving  the member has ended                                      idle
 * idle             the node begins to delete the group's obsolete logs       removing-logs
 * removing-logs    the deletion has ended                                    idle
 * ```
 *
 * Invariant: a member never runs while its logs are being deleted.
 */
import type { LocalMember } from '../../../groups/host/local-member.js';
import { HistoryFlush } from './history-flush.js';

/** `fenced` and `serving` are as of the last reconciliation, and only detect the change. Requests check `isFenced` anew. */
export type HostingPhase =
  /** No member runs. None is spawned before `spawnAt`, by the monotonic clock. */
  | { readonly kind: 'idle'; readonly spawnAt: number }
  | { readonly kind: 'removing-logs' }
  /** The member has no state, or one that may be stale. It admits no request, fires no timer and sends nothing. */
  | { readonly kind: 'fenced'; readonly member: LocalMember }
  | { readonly kind: 'serving'; readonly member: LocalMember };

const idle: HostingPhase = { kind: 'idle', spawnAt: 0 };

/** The phase of one group at this node. */
export class Hosting {
  /** How far the member's history is safe from a crash. */
  readonly flush = new HistoryFlush();
  #phase = idle;

  get phase(): HostingPhase['kind'] {
    return this.#phase.kind;
  }

  /** The member, while one runs. */
  get member(): LocalMember | undefined {
    const phase = this.#phase;
    return phase.kind === 'serving' || phase.kind === 'fenced' ? phase.member : undefined;
  }

  /** The earliest time for the next spawn. Infinity unless the phase is `idle`. */
  get spawnAt(): number {
    return this.#phase.kind === 'idle' ? this.#phase.spawnAt : Infinity;
  }

  /** Takes a member that was just spawned, or that may no longer act. */
  becomeFenced(member: LocalMember): void {
    this.#phase = { kind: 'fenced', member };
  }

  becomeServing(member: LocalMember): void {
    this.#phase = { kind: 'serving', member };
  }

  /** Notes that the member has ended. */
  endMember(): void {
    this.#phase = idle;
    this.flush.forget();
  }

  /** Delays the next spawn. Call it in the phase `idle`. */
  pauseUntil(spawnAt: number): void {
    this.#phase = { kind: 'idle', spawnAt };
  }

  /** Call it in the phase `idle`. */
  beginRemovingLogs(): void {
    this.#phase = { kind: 'removing-logs' };
  }

  endRemovingLogs(): void {
    this.#phase = idle;
  }
}
