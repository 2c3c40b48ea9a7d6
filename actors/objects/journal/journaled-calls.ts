/**
 * The inner calls, reads and steps of one run. Each is an entry of the journal: it gets its recorded answer, or it passes
 * the gate, is committed, and leaves.
 *
 * Invariants: nothing leaves before its entry is confirmed. The calls of one object leave in the order in which the method
 * has made them. After `seal` the journal does not change.
 */
import { once } from 'node:events';
import { isDeparture } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import { type Answer, errorAnswer, errorIn, resultAnswer, unwrap } from '../model/answer.js';
import { assert } from '../model/assert.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed, failedAfter, listed } from '../model/errors.js';
import { isLasting } from '../model/lasting.js';
import { addressOf, causeOf, isOfLetter, packOrigin } from '../model/origin.js';
import { type Entry, isEffective, type Straggler, type Subject } from '../replica/records/journals.js';
import type { InnerCall, InnerCalls, InnerStep } from '../run/inner-calls.js';
import type { Run } from '../run/run.js';
import { AnswerOrder } from './answer-order.js';
import type { Journal } from './journal.js';
import { Lanes, within } from './lanes.js';
import { OpenCalls } from './open-calls.js';
import type { Plan } from './plan.js';
import { originOf } from './recovery.js';
import { Releases } from './releases.js';
import { ReplayClock } from './replay-clock.js';
import { endStraggler } from './stragglers.js';
import { WriteGate } from './write-gate.js';

/** A later run waits for what it may never ask for: this share of its time limit, and at most so many milliseconds. */
const patience = { share: 1 / 3, most: 5000 };

/** The answer for the method, and the error behind it if this process has made that. */
interface Received {
  readonly answer: Answer;
  readonly error?: Error | undefined;
}

/** The calls of one run. */
export class JournaledCalls implements InnerCalls {
  readonly gate: WriteGate;
  readonly releases = new Releases();
  /** The recorded errors that the method has got, and that every retry will get again. */
  readonly lastingErrors = new Set<unknown>();
  /** True if the method has returned with debts, or a recorded step does not fit it. */
  hasDiverged = false;
  readonly #order: AnswerOrder;
  readonly #clock: ReplayClock;
  /** The calls that have not left yet, and the reads and steps that have no answer yet. */
  readonly #held = new Lanes();
  readonly #reads = new Lanes();
  readonly #steps = new Lanes();
  /** The calls that may write, and have no outcome yet. */
  readonly #underWay = new Map<Entry, Straggler>();
  readonly #open = new OpenCalls();
  /** The entries that no earlier run has had. */
  readonly #fresh = new Set<Entry>();
  #unanswered = 0;
  #isSealed = false;
  #closing: Promise<void> | undefined;
  #endClosing: (() => void) | undefined;

  constructor(
    readonly run: Run,
    readonly journal: Journal,
    plan?: Plan,
  ) {
    const { env, type } = journal.coordinator;
    const millis = Math.min(patience.share * type.limits.timeLimit, patience.most);
    const extend = (waited: number): void => run.timeLimit.extend(waited);
    this.#clock = new ReplayClock(env);
    this.gate = new WriteGate(plan?.debts);
    this.#order = new AnswerOrder(this.#clock, plan?.script ?? [], millis, extend);
    if (journal.isStored) this.#holdLateCalls();
  }

  get closing(): Promise<void> | undefined {
    return this.#closing;
  }

  call(call: InnerCall): Promise<unknown> {
    const { client, key, address, method, origin } = call;
    const place = { kind: client.env === this.journal.coordinator.env ? client.type.name : undefined, key };
    const title = `${client.type.title(key)}.${method}`;
    const subject: Subject = { type: 'call', title, address, method, digest: origin.digest, place };
    const entry = this.#enter(subject, call.namedUser);
    return this.#answer(entry, client.type, () => this.#call(entry, call), call);
  }

  read(type: ObjectType, key: string, read: () => Promise<unknown>): Promise<unknown> {
    // the next call or step fails the run, so nothing can come to depend on this answer
    if (this.#isTooLarge && this.gate.debts.size === 0) return read();
    const { codec } = type.env;
    const title = `a read of ${type.title(key)}`;
    const address = addressOf(type.name, key);
    const entry = this.#enter({ type: 'read', title, address, method: '', digest: '' });
    return this.#answer(entry, type, () => {
      const delivery = read().then(
        (state) => this.#record(entry, { answer: resultAnswer(codec, state) }),
        (error: Error) => this.#recordLocal(entry, error),
      );
      return this.#reads.add(address, delivery);
    });
  }

  step(step: InnerStep): Promise<unknown> {
    const { journal, run } = this;
    const { name } = step;
    const entry = this.#enter({ type: 'step', title: `the step '${name}'`, address: '', method: name, digest: '' });
    const objection = step.objectionTo(isEffective(entry) ? entry.footprint : undefined);
    if (objection !== undefined) {
      this.hasDiverged = true;
      run.abort(failedAfter('conflict', `${run.title} ${objection}`, journal.tookEffect));
      throw run.refusal();
    }
    return this.#answer(entry, journal.coordinator.type, () => this.#steps.add('', this.#step(entry, step)));
  }

  inquire(): Promise<string | undefined> {
    return this.#open.inquire();
  }

  beforeReturn(): void {
    this.hasDiverged = this.gate.debts.size > 0;
    if (this.hasDiverged) throw this.conflict();
  }

  /** The error of a run that has gone another way than an earlier one. */
  conflict(): CallFailed {
    const titles = listed([...this.gate.debts].map(({ title }) => title));
    const instead = this.gate.stopped ? `, so ${this.gate.stopped.title} was not made` : '';
    const remedy =
      'put clocks, random numbers and outside answers into ctx.step, and throw ctx.afresh(error) after undoing';
    const why = `${this.run.title} has run again, and has not repeated ${titles} with the same arguments${instead}`;
    return failedAfter('conflict', `${why}: ${remedy}`, this.journal.tookEffect);
  }

  /** Call it when the run has ended. Resolves when each call that it has made has left, or its time is up. */
  drain(): Promise<unknown> | undefined {
    assert(!this.run.isOpen, 'a run is drained after its end');
    if (this.run.phase !== 'aborted') this.#open.liftDeadlines();
    this.gate.close();
    this.#order.abandon();
    this.#reads.clear();
    // the retry of a letter comes at once, and would run a step beside its first run
    const steps = this.run.hasFailed && isOfLetter(this.run.origin) ? this.#steps.all() : undefined;
    const calls = this.#held.all();
    if (!this.#mayGoOn || (!steps && !calls)) return undefined;
    return within(this.journal.coordinator.env, this.run.timeLimit.left, Promise.all([steps, calls]));
  }

  /** Ends the changes to the journal, and hands the calls that are under way to the shard. */
  seal(): void {
    const { coordinator, activation } = this.journal;
    this.#isSealed = true;
    for (const [{ id }, straggler] of this.#underWay)
      if (straggler.place.kind !== undefined) coordinator.stage(activation, [{ kind: 'straggler', id, straggler }]);
  }

  /** Call it when the end of the run is confirmed, or never will be. */
  closed(isSafe: boolean): void {
    if (!isSafe) {
      this.run.replace();
      // the next run has a time of its own
      this.#open.liftDeadlines();
    }
    this.#closing = undefined;
    this.#endClosing?.();
  }

  /** What a method leaves behind must not call before its end is safe, or the next run would do the same again. */
  #holdLateCalls(): void {
    this.#closing ??= new Promise((resolve) => {
      this.#endClosing = resolve;
    });
  }

  /** What the method has asked for takes place even if it returns or throws meanwhile, but not once the library has ended it. */
  get #mayGoOn(): boolean {
    return !this.#isSealed && this.run.phase !== 'aborted' && this.run.phase !== 'held';
  }

  get #isTooLarge(): boolean {
    return this.journal.bytes > this.journal.coordinator.type.limits.journalBytesMax;
  }

  #enter(subject: Subject, user?: string): Entry {
    const { journal, gate } = this;
    assert(this.run.isOpen, 'only an open run adds to its journal');
    const { entry, isNew } = journal.entryFor(subject, user);
    if (isNew) this.#fresh.add(entry);
    // what continues an earlier run keeps its time; all else happens now
    const keepsItsPlace = isNew || gate.debts.has(entry) || entry.answer !== undefined;
    journal.update(entry, { attempt: journal.attempt, madeAt: keepsItsPlace ? entry.madeAt : journal.tick() });
    gate.made(entry);
    this.#order.made(entry);
    return entry;
  }

  /**
   * Gives the method the recorded answer, or else the one that `perform` gets. The recorded answer of a target waits for
   * this process's watchers, as a new one does.
   */
  #answer(
    entry: Entry,
    { env: { codec }, errors }: ObjectType,
    perform: () => Promise<Received>,
    call?: InnerCall,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const deliver = ({ answer, error = errorIn(codec, answer, errors) }: Received): void => {
        this.#unanswered -= 1;
        const isCause = entry.answeredAt !== undefined;
        if (error && (isCause || entry.isFinal)) this.lastingErrors.add(error);
        if (this.run.isOpen) this.journal.update(entry, { answeredAt: entry.answeredAt ?? this.journal.tick() });
        if (error) reject(error);
        else resolve(unwrap(codec, answer));
      };
      const offer = (delivery: Received): void => {
        // the rest of the script may wait for an answer that the earlier run did not need
        if (!this.#fresh.has(entry)) this.#order.offer(entry, () => deliver(delivery));
        else if (this.#unanswered > 1) this.journal.coordinator.env.soon(() => deliver(delivery));
        else deliver(delivery);
      };
      this.#unanswered += 1;
      const { answer } = entry;
      if (!answer) perform().then(offer, reject);
      else if (call && !entry.isLocal) this.#whenWatched(call, () => offer({ answer }));
      else offer({ answer });
    });
  }

  #whenWatched(call: InnerCall, then: () => void): void {
    // only now, so that a run without recorded answers sets its alarm once
    this.run.timeLimit.follow(this.#clock);
    this.#clock.whenWatched(call, then);
  }

  #record(entry: Entry, outcome: Partial<Entry> & { answer: Answer }): Received {
    if (!this.#isSealed) this.journal.update(entry, outcome);
    return { answer: outcome.answer };
  }

  #recordLocal(entry: Entry, error: Error, verdict = entry.verdict): Received {
    const { env, type } = this.journal.coordinator;
    const answer = errorAnswer(env.codec, error, type.errors);
    return { ...this.#record(entry, { answer, verdict, isLocal: true }), error };
  }

  /** Commits the journal. Rejects if nothing may leave. */
  async #commit(entry: Entry, mayWrite: boolean): Promise<void> {
    const { journal, run } = this;
    const { coordinator, activation } = journal;
    if (this.#mayGoOn) this.#checkRoom();
    if (!this.#mayGoOn) throw run.refusal();
    assert(!mayWrite || run.mode === undefined, 'a probe makes only probes');
    if (mayWrite) journal.update(entry, { verdict: 'open' });
    if (activation.stored === undefined) journal.initial = run.copy.before;
    journal.stage();
    this.#holdLateCalls();
    if (await coordinator.confirmed()) return;
    run.replace();
    throw run.refusal();
  }

  #checkRoom(): void {
    const { journal, run } = this;
    const { type, runtime } = journal.coordinator;
    if (this.#isTooLarge) {
      const size = `${journal.bytes} bytes, and ${type.limits.journalBytesMax} may be`;
      const remedy = 'split the work by ctx.send, or raise journalBytesMax';
      run.abort(new CallFailed('too-large', `the journal of ${run.title}: ${size}; ${remedy}`));
    } else if (
      !journal.isStored &&
      journal.outer.source.kind === 'key' &&
      !isLasting(type, journal.origin) &&
      runtime.quota.isSpentFor(causeOf(run.origin).owner ?? '', journal.coordinator.rows)
    ) {
      const remedy = 'try again later, lower rememberFor, or raise rememberBytesMax and --max-old-space-size';
      const why = `${type.title(run.key)} is busy: its process keeps the journals of too many failed calls; ${remedy}`;
      runtime.notices.warn('failed journals', why);
      run.abort(new CallFailed('busy', why));
    }
  }

  #call(entry: Entry, call: InnerCall): Promise<Received> {
    // a read that is not in the journal before this call would see its effect in a later run
    const ahead = [this.#held.of(entry.address), this.#reads.of(entry.address)].filter((each) => each !== undefined);
    if (ahead.length === 0 && this.#mayWrite) return this.#send(entry, call, true);
    const passed = Promise.all(ahead).then(() => this.#awaitGate(entry, call));
    const answered = passed.then((delivery) => delivery ?? this.#send(entry, call, true));
    void this.#held.add(entry.address, passed);
    return answered;
  }

  get #mayWrite(): boolean {
    return this.run.mode === undefined && this.gate.admits;
  }

  /** Resolves with the answer of a call that only reads, and with undefined when it may write. */
  async #awaitGate(entry: Entry, call: InnerCall): Promise<Received | undefined> {
    const { journal, run, gate } = this;
    if (this.#mayWrite) return undefined;
    if (!isEffective(entry)) {
      const { verdict } = entry;
      const delivery = await this.#send(entry, call, false);
      if (this.#isSealed) throw run.refusal();
      if (entry.verdict !== 'held') return delivery;
      journal.update(entry, { verdict });
    }
    if (run.mode) run.hold();
    else if (await gate.pass(entry)) return undefined;
    throw run.refusal();
  }

  /** Sends a call until its target has judged it, and records the outcome. A probe that is held has no answer to record. */
  async #send(entry: Entry, inner: InnerCall, mayWrite: boolean): Promise<Received> {
    const { journal } = this;
    const earlier = entry.verdict;
    const reply = await this.#transmit(entry, inner, mayWrite);
    if (reply instanceof CallFailed)
      return this.#recordLocal(entry, reply, reply.mayHaveTakenEffect ? entry.verdict : earlier);
    const { answer, verdict = 'none', fence, isFinal } = reply;
    if (this.#isSealed) return { answer };
    const isTicketSpent = fence !== undefined || verdict === 'held';
    if (!isTicketSpent) return this.#record(entry, { answer, verdict, isFinal });
    journal.update(entry, { verdict, ticket: journal.tickets.above(fence ?? entry.ticket) });
    return mayWrite || fence !== undefined ? this.#send(entry, inner, mayWrite) : { answer };
  }

  /** Commits an entry, and sends its call once. */
  async #transmit(entry: Entry, inner: InnerCall, mayWrite: boolean): Promise<Reply | CallFailed> {
    const { journal, run } = this;
    const { client, key, call, trace } = inner;
    const { id, ticket, place = { kind: undefined, key } } = entry;
    const isFirst = inner.origin.isFirst && this.#fresh.has(entry);
    const mode = mayWrite ? undefined : 'probe';
    const origin = packOrigin(client.env.codec, { ...inner.origin, ...originOf(journal, entry), isFirst, mode });
    const committed = this.#commit(entry, mayWrite);
    if (mayWrite && this.#mayGoOn)
      this.#underWay.set(entry, { id, ticket, journal: run.origin.id, place, call, origin });
    const request = { key, call, origin, trace, isRepeated: !isFirst };
    const reply = await this.#open.send(inner, committed, request, run, mayWrite && this.#isSole(entry, inner));
    if (isDeparture(reply) && place.kind !== undefined) {
      // the next coordinator goes on with the run, or with the straggler
      if (run.isOpen) await once(run.signal, 'abort');
      throw run.refusal();
    }
    this.#arrived(entry, inner, reply);
    return reply;
  }

  /** True if no other run can have sent this call. */
  #isSole(entry: Entry, { origin }: InnerCall): boolean {
    const followsNumberedCalls = !origin.isFirst && this.journal.coordinator.rows.derived.totals.hasNumberedCalls;
    return this.#fresh.has(entry) && !followsNumberedCalls;
  }

  /** A memo may go early only if no copy of its call can still be under way (rule B5). */
  #arrived(entry: Entry, inner: InnerCall, reply: Reply | CallFailed): void {
    const { client } = inner;
    const { coordinator } = this.journal;
    const { id, ticket } = entry;
    const isSole = this.#isSole(entry, inner) && !(reply instanceof CallFailed);
    const release = (): void => {
      if (isSole) this.releases.add(() => client.release(id, ticket));
    };
    const straggler = this.#underWay.get(entry);
    this.#underWay.delete(entry);
    if (straggler && this.#isSealed) endStraggler(coordinator, this.run.key, straggler, release);
    else release();
  }

  async #commitStep(entry: Entry, { blank }: InnerStep): Promise<void> {
    const { journal, run, gate } = this;
    if (!gate.admits && !(await gate.pass(entry))) throw run.refusal();
    if (this.#mayGoOn && !isEffective(entry)) journal.update(entry, { footprint: blank });
    await this.#commit(entry, true);
  }

  /** Rule I6. The run does not end before the action has begun, since no other coordinator could begin it afterwards. */
  async #step(entry: Entry, step: InnerStep): Promise<Received> {
    const { journal, run } = this;
    await this.#held.add('', this.#commitStep(entry, step));
    if (run.phase === 'aborted') throw run.refusal();
    const { answer, hasActed, footprint } = await step.act(entry.id);
    if (!this.#mayGoOn) return { answer };
    journal.update(entry, { answer, footprint, verdict: hasActed ? 'done' : 'none' });
    journal.stage();
    return { answer };
  }
}
