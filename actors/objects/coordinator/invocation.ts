/** What a call, a letter or a transaction asks the executor to run. */
import type { Packed } from '../../storage/codec/packed.js';
import type { Origin } from '../model/origin.js';
import type { Source } from '../replica/records/journals.js';
import type { Ending } from '../run/outcome.js';
import type { Run } from '../run/run.js';
import type { Transcript } from '../run/transcript.js';
import type { Activation } from './activation.js';
import type { Deadline } from './shedding.js';

/** A method to run, and where its ending goes. */
export interface Invocation {
  /** The method's name and arguments. */
  readonly call: Packed;
  readonly origin: Origin;
  /** Who gets its ending if the next coordinator goes on from its journal. */
  readonly source: Source;
  /** Given if an overloaded lock may refuse its transaction. */
  readonly deadline?: Deadline | undefined;
  /** A journal of a lower generation is void. */
  readonly generation?: number | undefined;
  /** Stages what has to be committed before the first inner call leaves. */
  readonly beforeJournal?: (activation: Activation) => void;
  /** False if nobody would hear of a failure now. Default: somebody would. */
  readonly hasCaller?: () => boolean;
  /** Called while the method has ended, and waits for room in an inbox. */
  readonly onWait?: (() => void) | undefined;
  /** True if others have cancelled it while it gave way to them. It then neither runs nor ends. */
  readonly isCancelled?: () => boolean;
  /** Called if the method streams. Without it, the values are dropped. */
  readonly onStream?: (transcript: Transcript) => void;
  /** Stages the ending's effects, with whatever keeps the answer. It is not called if the term is over first. */
  readonly end: (ending: Ending, run: Run) => void;
}
