/** How a run reaches other objects and the world outside. A journal and a transaction each do that in their own way. */
import type { Packed } from '../../storage/codec/packed.js';
import type { ShardClient } from '../client/shard-client.js';
import type { Answer } from '../model/answer.js';
import type { ObjectType } from '../model/definition.js';
import type { InnerOrigin } from '../model/origin.js';
import type { Footprint } from '../replica/records/journals.js';
import type { Seen } from '../replica/records/transactions.js';
import type { LooseEnds } from './loose-ends.js';

/** A call that a method makes. */
export interface InnerCall {
  readonly client: ShardClient;
  readonly key: string;
  readonly address: string;
  readonly method: string;
  readonly call: Packed;
  /** What it inherits. The id is still that of its caller. */
  readonly origin: InnerOrigin;
  readonly trace: Uint8Array | undefined;
  /** The id of the user that `callAs` names. An inherited one is the same for all calls of a run, so it tells none apart. */
  readonly namedUser: string | undefined;
}

/** How a step's action has ended. */
export interface StepOutcome {
  readonly answer: Answer;
  /** False if it has thrown an error of its own. */
  readonly hasActed: boolean;
  readonly footprint: Footprint;
}

/** A step that a method asks for. */
export interface InnerStep {
  readonly name: string;
  /** Its footprint until it has an outcome. */
  readonly blank: Footprint;
  /** Runs its action. Rejects only if the run has failed, and then the step has no outcome. */
  readonly act: (id: string) => Promise<StepOutcome>;
  /** Why the run must not go on, given what an earlier run has recorded. The words follow the run's title. */
  readonly objectionTo: (recorded: Footprint | undefined) => string | undefined;
}

/** Makes the inner calls, reads and steps of one run. */
export interface InnerCalls {
  call(call: InnerCall): Promise<unknown>;
  read(type: ObjectType, key: string, read: () => Promise<unknown>): Promise<unknown>;
  step(step: InnerStep): Promise<unknown>;
  /** Called when the method has returned. A journal throws if the run must not commit, and a root adds its decision. */
  beforeReturn(): void;
  /** Asks the targets of its open calls what keeps them. Never rejects. */
  inquire?(): Promise<string | undefined>;
  /** Only in a transaction: locks an object, and gives its state with the transaction's changes. */
  stateOf?(client: ShardClient, key: string): Promise<Seen>;
  /** Only in a transaction, where a run does not return while it has any. */
  readonly looseEnds?: LooseEnds;
  /** Only with a journal: set from its opening until its end is confirmed, or is lost with the term. */
  readonly closing?: Promise<void> | undefined;
}
