/** One call at a participant. If the attempt cannot go on, the reply to its visit tells the root why. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Deadline } from '../coordinator/shedding.js';
import { must } from '../model/assert.js';
import type { AttemptOptions, LockedObject, RestartReason, Side, Visit } from '../replica/records/transactions.js';
import type { Run } from '../run/run.js';
import type { ObjectStorage } from '../run/working-copy.js';
import type { AtomicCalls, Branch } from './atomic-calls.js';
import type { Messenger } from './messenger.js';
import { joined } from './sides.js';

/** The branch of one visit. */
export class VisitBranch implements Branch {
  readonly options: AttemptOptions;
  readonly tips: Visit['tips'];
  #run: Run | undefined;
  #calls: AtomicCalls | undefined;
  #restartReason: RestartReason | undefined;
  #sides: readonly Side[] = [];

  constructor(
    { attempt, patience, isSerial, heedsInboxes = false, tips }: Visit,
    readonly deadline: Deadline | undefined,
    readonly messenger: Messenger,
    readonly stored: Packed | undefined,
    readonly storage: ObjectStorage | undefined,
  ) {
    this.options = { attempt, patience, isSerial, heedsInboxes };
    this.tips = tips;
  }

  get isUnderWay(): boolean {
    return this.deadline?.isUnderWay === true;
  }

  get run(): Run {
    return must(this.#run, 'the run of a visit begins at once');
  }

  /** The objects that its own calls may have locked. */
  get touched(): Iterable<LockedObject> {
    return this.#calls?.touched.values() ?? [];
  }

  /** See `LockWaits.queuedUntil`. */
  get queuedUntil(): number {
    return this.#calls?.lockWaits.queuedUntil ?? -Infinity;
  }

  get restartReason(): RestartReason | undefined {
    return this.#restartReason ?? (this.run.phase === 'held' ? { why: 'held' } : undefined);
  }

  /** Those of its own code and of its calls. */
  get sides(): readonly Side[] {
    return this.#sides;
  }

  onSides(sides: readonly Side[]): void {
    this.#sides = joined(this.#sides, sides);
  }

  attach(run: Run, calls: AtomicCalls): void {
    this.#run = run;
    this.#calls = calls;
  }

  abort(reason: RestartReason): void {
    this.#restartReason = reason;
    this.run.rollBack();
  }
}
