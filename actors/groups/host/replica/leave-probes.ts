/**
 * A member that leaves first drains its sends. It probes the targets for their progress, and the other replicas for one
 * that stays. This file holds the answers: see member/composing/draining.ts.
 */
import type { View } from '../../types/views.js';
import type { SendLog } from '../../queues/send-log.js';

/** The last send that a target has reported as applied, and the time of the next probe. */
interface Progress {
  applied: number;
  at: number;
}

/** The probes of one membership. They are local, so they are no part of the replicated system state. */
export class LeaveProbes {
  /** By view: false while the question is open, and true once another replica has said that it stays. */
  readonly stayers = new WeakMap<View, boolean>();
  readonly #progress = new WeakMap<SendLog, Progress>();

  /** The progress of a log's target. If the log is new here, its first probe is due at `firstAt`. */
  progressOf(log: SendLog, firstAt: number): Progress {
    const progress = this.#progress.get(log) ?? { applied: 0, at: firstAt };
    this.#progress.set(log, progress);
    return progress;
  }
}
