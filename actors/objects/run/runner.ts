/** The interface between a run and the layer above it. */
import type { Term } from '../../sharding/index.js';
import type { Code, ObjectType } from '../model/definition.js';
import type { Directory } from '../model/directory.js';
import type { Later } from '../replica/rows/rows.js';
import type { Spender } from './await-sampler.js';
import type { Run } from './run.js';
import type { ObjectStorage } from './working-copy.js';

/** What a run needs of its coordinator. */
export interface Runner extends Spender, ObjectStorage, Pick<Term<never, never, never>, 'addressOf' | 'confirmed'> {
  readonly type: ObjectType;
  /** The definition of the version that the shard runs. */
  readonly code: Code;
  readonly directory: Directory;
  refOf(key: string): unknown;
  /** Notes a run that awaits something, and later its end. */
  noteRun?(run: Run, isOver: boolean): void;
  /** As `Rows.load`. Gives undefined if the term is over. */
  load<T>(dryRun: () => unknown, then: () => T): Later<T | undefined>;
  /** Tells the log and `explain` of a doubtful method. */
  warn(topic: string, text: string): void;
  /** Describes the node's recent pauses for checkpoints, if they explain a delay. */
  readonly pauses?: { within(millis: number): string | undefined } | undefined;
  /** Says so if a commit has waited long for its confirmation. */
  readonly commitDelay?: string | undefined;
  /** The context for the span of a send, if spans are recorded. */
  traceOf?(method: string): Uint8Array | undefined;
}
