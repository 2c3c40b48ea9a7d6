/**
 * Takes a call, a send or a timer from the head of its key's queue to its commit, and a transaction's visit to its
 * intent. That is one loop over the steps below. Each step answers `go`, `wait`, `restart` or `fail`. The task keeps its
 * key through every wait.
 *
 *              step                   waits for                                           may also
 *   ┌─► prepare  loadRows             the disk: the journal, the revision of the rows
 *   │            noteStart
 *   │            recoverJournal       the targets of an earlier run's open calls (*)      fail
 *   │            reopenJournal        the replicas, and then the disk
 *   │            takeLocks            the root's lock, and those that have blocked it;
 *   │                                 before that a pause, if an inbox was full
 *   │            admitAttempt                                                             restart, fail
 *   │   run      limitResumptions                  ◄── a visit begins here                fail
 *   │            runMethod            the method: its inner calls, steps and rows (*)
 *   │            awaitDependency      a type or a service that this process lacks         restart
 *   │            drainInnerCalls      the calls that the method has not awaited (*)
 *   │         ┌► loadTimers           the disk: the object's timers
 *   │   check │  checkAborted                                                             restart, fail
 *   │         │  checkIndexesInForce                                                      restart
 *   │         ├─ awaitIndexKeys       a process that has the function of an index         fail
 *   │         ├─ awaitReplicas        the replicas, while much is unconfirmed
 *   │         ├─ awaitInboxes         room in a full inbox                                restart, fail
 *   restart   └─ claimUniqueValues    the locks of the values, and a lookup of each       fail
 *       end      endCall                           ◄── fail                                restart
 *                releaseLocks         the transactions that have queued for a root
 *                awaitImport          the replicas, after an import
 *
 *   (*) An ordinary method may be pinned meanwhile, and then also waits for the end of the pin (rule UQ8).
 *
 * The answer leaves when the round of the commit is confirmed. No step waits for that.
 * docs/internals/objects.md has the path before and behind this file, and says where the rules such as UQ8 are.
 *
 * Invariant: a key has at most one open journal, and its run has the key to itself until the end is staged.
 */
import type { Activation } from '../coordinator/activation.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Invocation } from '../coordinator/invocation.js';
import { StagedRows } from '../coordinator/staged-rows.js';
import type { Indexer } from '../indexes/indexer.js';
import { Tickets } from '../journal/journal.js';
import { assertNever } from '../model/assert.js';
import { journalIn } from '../replica/journals.js';
import type { JournalRecord } from '../replica/records/journals.js';
import { withheldJournal } from '../replica/withheld.js';
import type { RecentTranscripts } from '../run/transcript.js';
import { TransactionContext } from '../transactions/context.js';
import type { Messenger } from '../transactions/messenger.js';
import * as check from './checking.js';
import { Dependencies } from './dependencies.js';
import * as end from './ending.js';
import { Execution, go, type Next, type ExecutorServices } from './execution.js';
import * as prepare from './preparing.js';
import * as run from './running.js';

const steps: readonly ((execution: Execution) => Next)[] = [
  prepare.loadRows,
  prepare.noteStart,
  prepare.recoverJournal,
  prepare.reopenJournal,
  prepare.takeLocks,
  prepare.admitAttempt,
  run.limitResumptions,
  run.runMethod,
  run.awaitDependency,
  run.drainInnerCalls,
  run.loadTimers,
  check.checkAborted,
  check.checkIndexesInForce,
  check.awaitIndexKeys,
  check.awaitReplicas,
  check.awaitInboxes,
  check.claimUniqueValues,
  end.endCall,
  end.releaseLocks,
  end.awaitImport,
];
const firstOfRun = steps.indexOf(run.limitResumptions);
const firstCheck = steps.indexOf(check.checkAborted);
/** Where the checks begin again. A load holds only what its dry run has read, and rows may have moved during a wait. */
const beforeChecks = steps.indexOf(run.loadTimers);
const firstOfEnd = steps.indexOf(end.endCall);

/** Acts on the answer of a step, and takes the following steps. After `go`, that is the one at `place`. */
function proceed(execution: Execution, place: number, next: Next = go): Promise<void> | void {
  for (;;) {
    switch (next.kind) {
      case 'go':
        break;
      case 'wait': {
        const afterWait = place > firstCheck && place <= firstOfEnd ? beforeChecks : place;
        execution.activation.noteActivity(next.what);
        return next.until((answer) => proceed(execution, afterWait, answer));
      }
      case 'restart':
        execution.reset();
        place = 0;
        break;
      case 'fail':
        execution.failure = next;
        place = firstOfEnd;
        break;
      default:
        return assertNever(next);
    }
    const step = steps[place++];
    if (!step) return;
    next = step(execution);
  }
}

/** Runs the methods of one term. */
export class Executor implements ExecutorServices {
  readonly coordinator: Coordinator;
  readonly transactionContext: TransactionContext;
  readonly journals: StagedRows<JournalRecord>;
  readonly tickets: Tickets;
  readonly dependencies: Dependencies;

  constructor(
    messenger: Messenger,
    readonly backpressure: Backpressure,
    readonly indexer: Indexer,
    readonly transcripts: RecentTranscripts,
  ) {
    const { coordinator } = messenger;
    const { env, rows } = coordinator;
    this.coordinator = coordinator;
    this.transactionContext = new TransactionContext(messenger, backpressure, {
      runVisit: (activation, invocation, branch) =>
        void proceed(new Execution(this, activation, invocation, branch), firstOfRun),
      prepareEntries: (key, state) => (indexer.canList(key, [state]) ? undefined : indexer.prepare(key, [state])),
    });
    this.journals = new StagedRows(coordinator, (id) => {
      const journal = journalIn(rows, id);
      return journal && (withheldJournal(env.codec, rows, id, journal) ?? journal);
    });
    this.tickets = new Tickets(env.now);
    this.dependencies = new Dependencies(coordinator);
  }

  /** Runs an invocation as a task of its key. Never throws or rejects. */
  run(activation: Activation, invocation: Invocation): Promise<void> | void {
    return proceed(new Execution(this, activation, invocation), 0);
  }
}
