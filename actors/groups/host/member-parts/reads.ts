/** The reads of a member's state that have to wait. member/answering/reads.ts decides when each may run. */
import type { ReadIndex } from '../../../../lib/group/leased-reads.js';
import type { Contents } from '../../../storage/codec/contents.js';
import type { OwnMulticasts } from '../../queues/receipts.js';

/** A read that waits until this member has applied its own earlier multicasts, and all earlier deliveries. */
export interface Waiter {
  /**
   * The own multicasts that must be delivered first, as numbers of `multicasts`. Both change if the node begins a new incarnation and
   * sends these multicasts again.
   */
  mark: readonly number[];
  /** True while backpressure holds back earlier calls, which have no multicast numbers yet. */
  isHeld: boolean;
  multicasts: OwnMulticasts;
  /** The number of the multicast that marks the place of the read in the order; 0 if the read needs none, or it has arrived. */
  marker: number;
  /** The number of mailbox entries that the actor must have handled first. */
  enqueued: number;
  /** Set for a read under a lease: the place that the replica must have reached. */
  index: ReadIndex | null;
  /** True if the read need not see what other members have completed. */
  readonly isLocal: boolean;
  readonly run: () => void;
  readonly reject: (error: Error) => void;
}

/**
 * Detects that a user has mutated the state that `read` has shown, by comparison with a recorded copy: see
 * member/repairing/mutation-guard.ts.
 */
export interface MutationGuard {
  /**
   * The contents of the state when they were last recorded. `isWhole` is false if the state was too large to record all of it. In that case
   * `lent` holds the contents of the objects that reads have returned, which need not be part of the state.
   */
  kept?:
    | {
        readonly state: unknown;
        readonly contents: Map<object, Contents>;
        readonly lent: Map<object, Contents>;
        readonly isWhole: boolean;
        entries: number;
      }
    | undefined;
  /** The objects that reads have returned and that somebody still holds. */
  lent: WeakRef<object>[];
  /** The timer that records the state anew once `credit` is enough. */
  renewal?: object | undefined;
  /** The number of entries that may be recorded or compared now. It is a token bucket, which limits the work. */
  credit: number;
  /** The time when `credit` was last updated. */
  at: number;
}

/** The reads of one member. */
export class Reads {
  /** Set once a read has shown the state to the user. */
  guard: MutationGuard | undefined;
  #waiting: Waiter[] = [];

  /** The oldest first. */
  get waiting(): readonly Waiter[] {
    return this.#waiting;
  }

  /** Queues a read behind the others. */
  add(waiter: Waiter): void {
    this.#waiting.push(waiter);
  }

  /** Removes all reads that wait, and returns them. */
  takeAll(): Waiter[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  /** Removes the reads that are queued behind calls under backpressure. They all fail together. */
  dropHeld(): void {
    this.#waiting = this.#waiting.filter(({ isHeld }) => !isHeld);
  }
}
