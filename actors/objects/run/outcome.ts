/** What a run leaves: an answer for its caller, and effects for the replicas. */
import { type Answer, errorAnswer } from '../model/answer.js';
import type { ObjectType } from '../model/definition.js';
import type { JournalRecord, Verdict } from '../replica/records/journals.js';
import type { Effect } from '../replica/records/shard.js';

/** How a run has ended. One that has failed, or has changed nothing, has no effects. */
export interface Outcome {
  readonly answer: Answer;
  readonly effects: readonly Effect[];
}

/** An outcome, with what its inner calls add. Its effects include those on the journal. */
export interface Ending extends Outcome {
  readonly verdict: Verdict;
  /** True if a retry would fail in the same way. */
  readonly isFinal?: boolean;
  /** After a failure: the inner calls and steps whose effects stay. */
  readonly tookEffect?: readonly string[];
  /** Drops the memos of the inner calls. Call it when no further run can come. */
  readonly release?: (() => void) | undefined;
  /** The journal, if it stays. */
  readonly kept?: JournalRecord;
  /** True if the call has failed after some of its effects, and its journal is gone. A retry would repeat them. */
  readonly isSpent?: boolean;
  /** True if its object was removed after the call had begun. */
  readonly hasOutlived?: boolean;
  /** True if its letter is erased when it fails for good. */
  readonly isUnlisted?: boolean;
}

/** The outcome of a call that has failed. */
export function failure({ env, errors }: ObjectType, error: unknown): Outcome {
  return { answer: errorAnswer(env.codec, error, errors), effects: [] };
}
