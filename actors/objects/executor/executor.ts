/**
 * Takes a call, send or timer from its journal, if it has one, through a run to the effects that end it.
 *
 * Invariant: a key has at most one open journal, and its run has the key to itself until the end is staged.
 */
import { inEmptyContext } from '../../common/async-context.js';
import { type Packed, unpack } from '../../common/packing.js';
import { erasedAnswer, errorIn } from '../model/answer.js';
import { assert } from '../model/assert.js';
import { AtomicCalls } from '../transactions/atomic-calls.js';
import { awaitPinnable } from '../transactions/pins.js';
import { Transactions } from '../transactions/transactions.js';
import type { Activation, Coordinator, Task } from '../coordinator/coordinator.js';
import { StagedRows } from '../coordinator/staged-rows.js';
import { tagOf } from '../replica/rows/back-references.js';
import { withheldJournal } from '../replica/withheld.js';
import { CallFailed, failedAfter, listed } from '../model/errors.js';
import type { IndexSet } from '../indexes/index-set.js';
import type { Invocation, JobRunner } from '../coordinator/invocation.js';
import { type Ending, endJournal } from '../journal/ending.js';
import { Journal, Tickets } from '../journal/journal.js';
import { JournaledCalls } from '../journal/journaled-calls.js';
import type { JournalRecord } from '../replica/records/journals.js';
import { recover } from '../journal/recovery.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import { Lacks } from './dependencies.js';
import { isOfEarlierUse, type Origin } from '../model/origin.js';
import { runImport } from './importing.js';
import { RecentTranscripts } from '../run/transcript.js';
import { journalIn } from '../replica/journals.js';
import { RunContext } from '../run/context.js';
import { failure, methodOf, type Outcome, Run } from '../run/run.js';
import { gainedBy, storedBefore } from '../indexes/unique-values.js';

/** A run that waits for room looks again after so many milliseconds. */
const pollMillis = 20;
/** One deploy may move a run so often, so it is resumed so many times even with fewer `attempts`. */
const resumptionsLeast = 3;

/** A run's locks on its unique values, and the indexes by which it has them. It drops them if it cannot commit at once. */
interface Grant {
  readonly set: IndexSet;
  isDropped: boolean;
}

/** Runs the methods of one term. */
export class Executor implements JobRunner {
  readonly journals: StagedRows<JournalRecord>;
  readonly transcripts: RecentTranscripts;
  #transactions: Transactions | undefined;
  #lacks: Lacks | undefined;
  readonly #tickets: Tickets;

  constructor(
    readonly coordinator: Coordinator,
    readonly backpressure: Backpressure,
  ) {
    this.journals = new StagedRows(coordinator, (id) => {
      const journal = journalIn(coordinator.rows, id);
      return journal && (withheldJournal(coordinator.env.codec, coordinator.rows, id, journal) ?? journal);
    });
    this.transcripts = new RecentTranscripts(coordinator.runtime);
    this.#tickets = new Tickets(coordinator.env.now);
  }

  /** Made at their first use. */
  get transactions(): Transactions {
    this.#transactions ??= new Transactions(this);
    return this.#transactions;
  }

  /** Queues a task for which an ordinary method waits. */
  enqueueFor(caller: string, key: string, task: Task): Activation {
    task.awaitedBy = caller;
    const activation = this.coordinator.enqueue(key, task);
    this.#transactions?.noteGuest(key);
    return activation;
  }

  /** Runs a job as a task of its key. Never throws or rejects. */
  run(activation: Activation, invocation: Invocation): Promise<void> | void {
    const { coordinator } = this;
    const read = (): unknown => {
      this.journals.get(invocation.origin.id);
      return coordinator.type.hasCollections && coordinator.itemsOf(activation.key).revision;
    };
    return coordinator.load(read, () => this.#begin(activation, invocation));
  }

  #begin(activation: Activation, invocation: Invocation): Promise<void> | void {
    if (activation.round === 0) this.coordinator.indexer?.compare(activation);
    this.transcripts.drop(invocation.origin.id);
    const record = this.journals.get(invocation.origin.id);
    if (record) return this.#continue(activation, invocation, record);
    const run = new Run(
      this.coordinator,
      activation.key,
      invocation.origin,
      (own) => new JournaledCalls(own, new Journal(this.coordinator, activation, invocation, this.#tickets)),
      invocation.onStream,
    );
    if (invocation.origin.isImport) return this.#import(activation, invocation, run);
    const { type } = this.coordinator;
    const method = run.code.atomic && type.names.present(methodOf(type.env.codec, invocation.call), run.code);
    if (method && run.code.atomic?.includes(method)) return this.transactions.run(activation, invocation, method);
    return this.execute(activation, invocation, run, activation.stored);
  }

  /** It keeps its key until the replica has its commit, since only that shows the rows of a draft. */
  async #import(activation: Activation, invocation: Invocation, run: Run): Promise<void> {
    await this.#admit(activation, invocation, run, await runImport(this.coordinator, activation, run, invocation.call));
    if (run.effects.length > 0) await this.coordinator.confirmed();
  }

  async #continue(activation: Activation, invocation: Invocation, record: JournalRecord): Promise<void> {
    const { coordinator } = this;
    const { env, type } = coordinator;
    assert(record.key === activation.key || record.key === tagOf(activation.key), 'the id of a call names its object');
    const journal = new Journal(coordinator, activation, invocation, this.#tickets);
    const earlier = unpack(env.codec, record.head.origin) as Origin;
    // an operator's --afresh needs none of the entries that a backup lacks
    const isWaived = (invocation.generation ?? 0) > record.head.generation && record.isErased === true;
    const isVoid =
      isWaived || (invocation.source.kind === 'method' && isOfEarlierUse(earlier.keyUse, invocation.origin));
    if (record.isErased && !isVoid) {
      const unbegun = new Run(
        coordinator,
        activation.key,
        invocation.origin,
        (own) => new JournaledCalls(own, journal),
      );
      return invocation.end({ answer: erasedAnswer, effects: [], verdict: 'partial', isFinal: true }, unbegun);
    }
    if (isVoid) coordinator.stage(activation, [{ kind: 'journal-close', id: invocation.origin.id }]);
    else journal.load(record, earlier);
    if (!record.failure) journal.resumptions = record.head.resumptions + 1;
    const method = methodOf(env.codec, invocation.call);
    const recovery = recover(journal, isVoid ? undefined : record.failure, `${type.title(activation.key)}.${method}`);
    const plan = await this.#awaitPinnable(activation, recovery, (found) => found);
    // a method that ends its process must find this run counted
    journal.stage();
    if (!(await coordinator.confirmed()) || coordinator.isOver) return;
    if (type.isDurable) await journal.readBack();
    if (coordinator.isOver) return;
    const run = new Run(
      coordinator,
      activation.key,
      invocation.origin,
      (own) => new JournaledCalls(own, journal, plan),
      invocation.onStream,
    );
    run.method = type.names.present(method, run.code);
    if (run.code.atomic?.includes(run.method) && this.#dropsJournal(journal, run))
      return this.transactions.run(activation, invocation, run.method);
    run.innerCalls();
    if (journal.resumptions <= Math.max(type.limits.attempts, resumptionsLeast))
      return this.execute(activation, invocation, run, activation.stored ?? journal.initial);
    const why = `${run.title} has lost its coordinator ${journal.resumptions} times: see whether it ends its process`;
    const end: Invocation['end'] = (ending) => invocation.end({ ...ending, isFinal: true }, run);
    return this.#finish(
      activation,
      { ...invocation, end },
      run,
      run.abort(failedAfter('conflict', why, journal.tookEffect)),
    );
  }

  /** A deploy has made the method atomic since the call began. Only its journal can keep earlier effects from doubling. */
  #dropsJournal({ activation, origin: { id }, tookEffect }: Journal, run: Run): boolean {
    if (tookEffect.length > 0) {
      const why = `it began before the method was atomic, and ${listed(tookEffect)} took effect`;
      this.coordinator.warn(`not atomic ${run.method}`, `a call of ${run.title} goes on as an ordinary one: ${why}`);
      return false;
    }
    this.coordinator.stage(activation, [{ kind: 'journal-close', id }]);
    this.journals.set(id, undefined);
    return true;
  }

  /** Runs the method with a stopwatch, and in a span if its caller has one. */
  execute(activation: Activation, invocation: Invocation, run: Run, stored: Packed | undefined): Promise<void> | void {
    const { env, port } = this.coordinator.runtime;
    const { call, origin } = invocation;
    const span = origin.trace && port.span(methodOf(env.codec, call), origin.trace);
    const begin = (): Outcome | Promise<Outcome> => run.begin(stored, call, new RunContext(run));
    const end = (outcome: Outcome): Promise<void> | void => {
      if (this.coordinator.times(run)) port.timeRun(run, true);
      span?.end(errorIn(env.codec, outcome.answer));
      if (!run.lack) return this.#finish(activation, invocation, run, outcome);
      this.#lacks ??= new Lacks(this.coordinator);
      return this.#lacks
        .untilMended(run.lack)
        .then((isMended) =>
          isMended
            ? this.#runAgain(activation, invocation, run, outcome)
            : this.#finish(activation, invocation, run, outcome),
        );
    };
    const outcome = inEmptyContext(span ? () => span.within(begin) : begin);
    if (!(outcome instanceof Promise)) return end(outcome);
    port.timeRun(run, false);
    return run.isAtomic ? outcome.then(end) : this.#awaitPinnable(activation, outcome, end);
  }

  #awaitPinnable<Value, Result>(
    activation: Activation,
    promise: Promise<Value>,
    then: (value: Value) => Promise<Result> | Result,
  ): Promise<Result> {
    const ended = awaitPinnable(activation, promise, then);
    this.#transactions?.notePinnable(activation.key);
    return ended;
  }

  /** Goes on from an aborted run as the next coordinator would (rule NM2). */
  #runAgain(activation: Activation, invocation: Invocation, run: Run, outcome: Outcome): Promise<void> | void {
    const { inner } = run;
    if (inner instanceof AtomicCalls) {
      inner.branch.onRetreat({ why: 'unlocked' });
      return this.#end(invocation, run, outcome);
    }
    if (inner instanceof JournaledCalls) {
      void inner.drain();
      inner.seal();
      if (inner.journal.isStored) this.journals.set(invocation.origin.id, inner.journal.stage());
      inner.closed(false);
    }
    return this.run(activation, { ...invocation, origin: { ...invocation.origin, isFirst: false } });
  }

  #finish(activation: Activation, invocation: Invocation, run: Run, outcome: Outcome): Promise<void> | void {
    if (!(run.inner instanceof JournaledCalls)) return this.#admit(activation, invocation, run, outcome);
    const drained = run.inner.drain();
    // a call that the method has left behind may have failed the run since it returned
    const admit = (): Promise<void> | void =>
      this.#admit(activation, invocation, run, run.hasFailed ? failure(run.runner.type, run.error) : outcome);
    return drained ? this.#awaitPinnable(activation, drained, admit) : admit();
  }

  /** Ends a run when there is room for its effects. */
  #admit(
    activation: Activation,
    invocation: Invocation,
    run: Run,
    outcome: Outcome,
    waited = 0,
    grant?: Grant,
  ): Promise<void> | void {
    return this.coordinator.rows.load(
      () => this.backpressure.hasTooManyTimers(run),
      () => this.#endOrWait(activation, invocation, run, outcome, waited, grant),
    );
  }

  #endOrWait(
    activation: Activation,
    invocation: Invocation,
    run: Run,
    outcome: Outcome,
    waited: number,
    grant?: Grant,
  ): Promise<void> | void {
    const { coordinator } = this;
    const { env, type } = coordinator;
    if (coordinator.isOver) return this.#end(invocation, run, outcome);
    const branch = run.inner instanceof AtomicCalls ? run.inner.branch : undefined;
    const set = coordinator.indexer?.refresh();
    const begunWith = run.inner instanceof AtomicCalls ? run.inner.indexes : set;
    if (branch && begunWith !== set && !run.hasFailed && [set, begunWith].some((each) => each?.unique.length)) {
      // it has not claimed the values that it would commit
      branch.onRetreat({ why: 'unlocked' });
      return this.#end(invocation, run, failure(type, run.error));
    }
    if (outcome.effects.length === 0) return this.#end(invocation, run, outcome);
    const preparing = this.#prepare(run, outcome);
    if (preparing)
      return preparing.then((error) =>
        error
          ? this.#end(invocation, run, run.abort(error))
          : this.#admit(activation, invocation, run, outcome, waited, grant),
      );
    if (coordinator.isCongested)
      return coordinator.confirmed().then(() => this.#admit(activation, invocation, run, outcome, waited, grant));
    const isAwaited = branch
      ? !branch.terms.heedsInboxes
      : activation.awaited > 0 || this.#transactions?.isWanted(run.key) === true;
    const obstacle = this.backpressure.obstacleTo(run, waited < type.limits.timeLimit, isAwaited);
    if (grant) grant.isDropped = obstacle?.waits === true || grant.set !== set;
    if (grant?.isDropped) return;
    if (!obstacle)
      return set?.unique.length && !branch && !grant
        ? this.#claim(activation, invocation, run, outcome, waited, set)
        : this.#end(invocation, run, outcome);
    if (!obstacle.waits)
      return this.#end(
        invocation,
        run,
        run.abort(new CallFailed('busy', `${type.title(run.key)} is busy: ${obstacle.why}`)),
      );
    if (branch) {
      // a transaction waits without its locks
      branch.onRetreat({ why: 'full' });
      return this.#end(invocation, run, failure(type, run.error));
    }
    invocation.onWait?.();
    const pause = new Promise<void>((resolve) => env.after(pollMillis, resolve));
    return pause.then(() => this.#admit(activation, invocation, run, outcome, waited + pollMillis));
  }

  /** Undefined if the indexes in force can take the run's state now (rule IX11). */
  #prepare(run: Run, { effects }: Outcome): Promise<Error | undefined> | undefined {
    const { indexer, type } = this.coordinator;
    if (!indexer || (!indexer.catalog && type.offer.size === 0)) return undefined;
    const state = effects.findLast((effect) => effect.kind === 'state');
    const states = [state?.data, storedBefore(run)];
    return !state || indexer.canList(run.key, states) ? undefined : indexer.prepare(run.key, states);
  }

  /** Ends an ordinary run when it has the unique values that it gains (rule UQ3). */
  #claim(
    activation: Activation,
    invocation: Invocation,
    run: Run,
    outcome: Outcome,
    waited: number,
    set: IndexSet,
  ): Promise<void> | void {
    const { answer, effects } = outcome;
    const state = effects.findLast((effect) => effect.kind === 'state');
    const values = state ? gainedBy(set, run, state.data) : [];
    if (values.length === 0) return this.#end(invocation, run, outcome);
    const grant: Grant = { set, isDropped: false };
    const claimed = this.transactions.claim(run, values, (verdict) => {
      if (!(verdict instanceof Error))
        return this.#admit(activation, invocation, run, { answer, effects: [...effects, ...verdict] }, waited, grant);
      grant.isDropped = this.coordinator.indexer?.refresh() !== set;
      return grant.isDropped ? undefined : this.#end(invocation, run, run.abort(verdict));
    });
    return claimed.then(() =>
      grant.isDropped ? this.#admit(activation, invocation, run, outcome, waited + pollMillis) : undefined,
    );
  }

  #end(invocation: Invocation, run: Run, outcome: Outcome): void {
    const { coordinator } = this;
    const journaled = run.inner instanceof JournaledCalls ? run.inner : undefined;
    journaled?.seal();
    if (coordinator.isOver) return journaled?.closed(false);
    // only a call with a key, or one that goes on from its journal, can be asked for after its end in this term
    if (run.transcript && !run.hasFailed && !invocation.origin.isFirst)
      this.transcripts.keep(invocation.origin.id, run.transcript);
    if (!journaled?.journal.isStored) return invocation.end(endingWithoutJournal(run, outcome), run);
    const ending = endJournal(journaled, outcome, invocation.hasCaller?.() ?? true);
    invocation.end(ending, run);
    this.journals.set(invocation.origin.id, ending.kept);
    void coordinator.confirmed().then((isSafe) => journaled.closed(isSafe));
  }
}

function endingWithoutJournal({ phase }: Run, { answer, effects }: Outcome): Ending {
  if (phase === 'held') return { answer, effects, verdict: 'held' };
  return { answer, effects, verdict: effects.length > 0 ? 'done' : 'none' };
}
