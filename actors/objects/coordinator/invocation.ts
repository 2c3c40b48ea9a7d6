/** The work that calls, letters and transactions give to the executor. */
import type { Packed } from '../../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import type { Ending } from '../journal/ending.js';
import type { OuterCall } from '../journal/journal.js';
import type { Backpressure } from './backpressure.js';
import type { Transcript } from '../run/transcript.js';
import type { Run } from '../run/run.js';

/** A method to run. */
export interface Invocation extends OuterCall {
  /** False if nobody would hear of a failure now. Default: somebody would. */
  readonly hasCaller?: () => boolean;
  /** Called while the method has ended, and waits for room. */
  readonly onWait?: (() => void) | undefined;
  /** True if others have cancelled it while it gave way to them. It then neither runs nor ends. */
  readonly isCancelled?: () => boolean;
  /** Called if the method streams. Without it, the values are dropped. */
  readonly onStream?: (transcript: Transcript) => void;
  /** Stages the ending's effects, with whatever keeps the answer. It is not called if the term is over first. */
  readonly end: (ending: Ending, run: Run) => void;
}

/** What transactions need of the executor. */
export interface JobRunner {
  readonly coordinator: Coordinator;
  readonly backpressure: Backpressure;
  /** Takes a new run from this state to the job's end. */
  execute(activation: Activation, invocation: Invocation, run: Run, stored: Packed | undefined): Promise<void> | void;
}
