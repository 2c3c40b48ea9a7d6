/** What a member has asked others before it leaves, and their answers: see member/composing/draining.ts. */
import type { SendLog } from '../../queues/send-log.js';
import type { View } from '../../types/views.js';

/** How far a target has said that it is, and when to ask again. */
interface Progress {
  applied: number;
  at: number;
}

/** The probes of one membership. Other replicas have none, so the system state cannot hold them. */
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
