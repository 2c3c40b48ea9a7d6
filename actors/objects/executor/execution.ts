/** What the executor's steps know of one invocation, and how they answer. */
import type { Activation } from '../coordinator/activation.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Invocation } from '../coordinator/invocation.js';
import type { StagedRows } from '../coordinator/staged-rows.js';
import { AtomicClaims } from '../indexes/atomic-claims.js';
import type { IndexSet } from '../indexes/index-set.js';
import type { Indexer } from '../indexes/indexer.js';
import type { Claim } from '../indexes/ordinary-claims.js';
import { Journal, type Tickets } from '../journal/journal.js';
import { JournaledCalls } from '../journal/journaled-calls.js';
import type { Plan } from '../journal/plan.js';
import { must } from '../model/assert.js';
import type { JournalRecord } from '../replica/records/journals.js';
import type { RestartReason } from '../replica/records/transactions.js';
import type { InnerCalls } from '../run/inner-calls.js';
import type { Ending } from '../run/outcome.js';
import { Run } from '../run/run.js';
import type { RecentTranscripts } from '../run/transcript.js';
import { AtomicCalls, type Branch } from '../transactions/atomic-calls.js';
import type { TransactionContext } from '../transactions/context.js';
import type { Transaction } from '../transactions/transaction.js';
import type { Dependencies } from './dependencies.js';

/** What the executions of one term share. */
export interface ExecutorServices {
  readonly coordinator: Coordinator;
  readonly backpressure: Backpressure;
  readonly indexer: Indexer;
  readonly transactionContext: TransactionContext;
  readonly journals: StagedRows<JournalRecord>;
  readonly tickets: Tickets;
  readonly transcripts: RecentTranscripts;
  readonly dependencies: Dependencies;
}

/** Goes on after a wait, with the step's final word. Default: go. The key stays taken until the result has settled. */
export type Resume = (next?: Next) => Promise<void> | void;

/** How a call ends early. */
interface Failure {
  /** Aborts the run, unless that has failed already. */
  readonly error?: Error;
  /** Overrides what the caller learns. */
  readonly ending?: Partial<Ending> | undefined;
  /** True if nobody is told. */
  readonly isSilent?: boolean;
}

/** What a step answers. */
export type Next =
  | { readonly kind: 'go' }
  | { readonly kind: 'wait'; readonly what: Run | string; readonly until: (resume: Resume) => Promise<void> | void }
  | { readonly kind: 'restart' }
  | ({ readonly kind: 'fail' } & Failure);

/** Go on with the next step. */
export const go: Next = { kind: 'go' };

/** Drop the run, and begin with the first step. */
export const restart: Next = { kind: 'restart' };

/** Skip to the end, and commit none of the method's effects. */
export function fail(error: Error, ending?: Partial<Ending>): Next {
  return { kind: 'fail', error, ending };
}

/** As {@link fail}, where nobody is to be told: the term is over, or the call has been cancelled. */
export const drop: Next = { kind: 'fail', isSilent: true };

/**
 * Keep the key, and go on when `until` calls `resume`. It need not do so once the term is over. `what` is awaited, as the
 * errors of the calls behind it will say.
 */
export function wait(what: Run | string, until: (resume: Resume) => Promise<void> | void): Next {
  return { kind: 'wait', what, until };
}

/** As {@link wait}, for a promise of the step's final word. */
export function waitFor(what: string, promise: Promise<Next | void>): Next {
  return wait(what, (resume) => promise.then((next) => resume(next ?? go)));
}

/** One invocation on its way through the steps. Only they use it. */
export class Execution {
  /** Set by `recoverJournal` if an earlier run has left a journal. */
  recovered: { readonly journal: Journal; readonly plan: Plan } | undefined;
  /** Set by `takeLocks` at the root of a transaction. It lasts through all restarts. */
  transaction: Transaction | undefined;
  /** Set once the run of an ordinary method has made an inner call, a read or a step. */
  journaled: JournaledCalls | undefined;
  /** In a transaction: the indexes by which the run claims its unique values. */
  indexesAtStart: IndexSet | undefined;
  /** Set by `claimUniqueValues`, while an ordinary run has the locks of its values. */
  claim: Claim | undefined;
  /** The milliseconds for which it has waited for inboxes. */
  waited = 0;
  /** Set if a step has answered `fail`. */
  failure: Failure | undefined;
  #run: Run | undefined;

  /** `visit` is given for a call within another object's transaction, which has its lock already. */
  constructor(
    readonly services: ExecutorServices,
    readonly activation: Activation,
    public invocation: Invocation,
    readonly visit?: Branch,
  ) {}

  /** Only from `runMethod` on. */
  get run(): Run {
    return must(this.#run, 'this step comes after the method');
  }

  get hasRun(): boolean {
    return this.#run !== undefined;
  }

  /** The run's part in a transaction. Undefined for an ordinary method. */
  get branch(): Branch | undefined {
    return this.visit ?? this.transaction?.current;
  }

  /** A run picks its code when it is made. So a root makes it under its lock: until then the state may get a new version. */
  makeRun(method = this.transaction?.method): Run {
    const { branch, recovered, invocation } = this;
    const run = new Run(this.services.coordinator, {
      key: this.activation.key,
      origin: invocation.origin,
      method,
      storage: branch?.storage,
      onStream: invocation.onStream,
      innerCallsOf: (own) => (branch ? this.#atomicCallsOf(own, branch) : this.#journaledCallsOf(own)),
    });
    this.#run = run;
    // the run has to know from its start that it is atomic, or that it has debts
    if (branch || recovered) run.innerCalls();
    return run;
  }

  /** Aborts the attempt of its transaction. Only the root can begin another, so a visit tells it the reason. */
  giveWay(reason: RestartReason): Next {
    must(this.branch, 'only a transaction gives way').abort(reason);
    return this.visit ? { kind: 'fail' } : restart;
  }

  /** Forgets the run, before the next. */
  reset(): void {
    this.#run = undefined;
    this.recovered = undefined;
    this.journaled = undefined;
    this.failure = undefined;
    this.waited = 0;
  }

  /** Unlocks its unique values, as soon as all that is staged is safe. */
  releaseClaim(): void {
    this.claim?.release();
    this.claim = undefined;
  }

  #journaledCallsOf(run: Run): InnerCalls {
    const { coordinator, tickets } = this.services;
    const journal = this.recovered?.journal ?? new Journal(coordinator, this.activation, this.invocation, tickets);
    this.journaled = new JournaledCalls(run, journal, this.recovered?.plan);
    return this.journaled;
  }

  #atomicCallsOf(run: Run, branch: Branch): InnerCalls {
    const { indexer } = this.services;
    const indexes = indexer.refresh();
    this.indexesAtStart = indexes;
    return new AtomicCalls(run, branch, (calls) =>
      indexes?.unique.length ? new AtomicClaims(run, calls, indexer, indexes) : undefined,
    );
  }
}
