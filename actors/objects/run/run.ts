/**
 * One run of a method, on a private copy of its object. It ends with an answer and the effects to commit.
 *
 *     open ──► returned ──┐     the method has returned; the library may still abort the run before its commit
 *       ├───► thrown      │     the method has thrown
 *       ├───► aborted ◄───┤     the library has ended it: a limit, a takeover or a rollback
 *       └───► held ◄──────┘     it may only read, and would have written
 *
 * Invariant: a run fails once. Whatever its code does after its end changes neither its answer nor its effects.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { types } from 'node:util';
import { invalidData } from '../../groups/errors/checks.js';
import { pack, type Packed, sizeOf, unpack } from '../../storage/codec/packed.js';
import type { Term } from '../../sharding/layer.js';
import { resultAnswer } from '../model/answer.js';
import { assert, must } from '../model/assert.js';
import type { Code, ObjectType } from '../model/definition.js';
import { forUser, titleOfRun } from '../model/describing.js';
import type { Directory } from '../model/directory.js';
import { CallFailed } from '../model/errors.js';
import { contestOf, type Mode, modeOf, type Origin } from '../model/origin.js';
import { weightOf } from '../replica/records/shard.js';
import type { Later } from '../replica/rows/rows.js';
import { AwaitSampler, type Spender } from './await-sampler.js';
import type { InnerCalls } from './inner-calls.js';
import { tooLate } from './lateness.js';
import { failure, type Outcome } from './outcome.js';
import { isStream, pump } from './pump.js';
import { RejectionGuard } from './rejection-guard.js';
import { Rejections } from './rejections.js';
import { TimeLimit } from './time-limit.js';
import { Transcript } from './transcript.js';
import { type Describe, Waits } from './waits.js';
import { type ObjectStorage, WorkingCopy } from './working-copy.js';

/** What a run needs of its coordinator. */
export interface Runner extends Spender, ObjectStorage, Pick<Term<never, never, never>, 'addressOf' | 'confirmed'> {
  readonly type: ObjectType;
  /** The definition of the version that the shard runs. */
  readonly code: Code;
  readonly directory: Directory;
  /** The target of a send to all gateways. */
  readonly gateways: unknown;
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

/** What a run is made for. */
export interface RunOptions {
  readonly key: string;
  readonly origin: Origin;
  /** The method's name, for errors that come before the run begins. */
  readonly method?: string | undefined;
  /** Given if the earlier calls of a transaction have changed the object. */
  readonly storage?: ObjectStorage | undefined;
  /** Called at the first inner call, read or step. */
  readonly innerCallsOf: (run: Run) => InnerCalls;
  /** Called if the method streams. Without it, the values are dropped. */
  readonly onStream?: ((transcript: Transcript) => void) | undefined;
}

/** A type or a service that a run has not found in its system. */
export interface Dependency {
  readonly why: string;
  readonly isProvided: () => boolean;
}

/** The action of a step, while it runs. */
export interface Step {
  readonly name: string;
  phase: 'open' | 'returned' | 'thrown';
  /** Its own copy of the state. */
  readonly state: () => unknown;
  /** Notes that it depends on the object's collections. */
  readonly readsRows: () => void;
  /** Set if it has tried to change an object. */
  refusal?: Error;
}

/** The steps that one branch of a method has begun, the last first. */
export interface Trail {
  readonly earlier: Trail | undefined;
  /** `Run.resumes` when the step began. */
  readonly resumes: number;
}

/** The run, and the step, that some code belongs to. */
export interface Scope {
  readonly run: Run;
  readonly step?: Step;
  readonly trail?: Trail;
  /** `Run.resumes` at the last `yield` before this code. */
  readonly resumes?: number;
}

/** The scope of the running code. */
export const scopes = new AsyncLocalStorage<Scope | undefined>();

type Phase = 'open' | 'returned' | 'thrown' | 'aborted' | 'held';

const guard = new RejectionGuard(() => scopes.getStore()?.run.rejections.mark);
const sampler = new AwaitSampler(() => {
  const run = scopes.getStore()?.run;
  return run?.isOpen ? run.runner : undefined;
});

/** A run of a method. */
export class Run {
  readonly key: string;
  readonly origin: Origin;
  /** Set if it may only read. */
  readonly mode: Mode | undefined;
  readonly code: Code;
  readonly copy: WorkingCopy;
  readonly timeLimit: TimeLimit;
  readonly rejections: Rejections = new Rejections(this, guard);
  #method: string;
  #phase: Phase = 'open';
  #error: unknown;
  #outcome: Outcome | undefined;
  #missing: Dependency | undefined;
  #inner: InnerCalls | undefined;
  #transcript: Transcript | undefined;
  #activity = 0;
  #resumes = 0;
  #isAsync = false;
  #isTimed = false;
  /** What the method has passed to `ctx.afresh`. */
  #afresh: { readonly error: unknown } | undefined;
  #waits: Waits | undefined;
  /** What the targets of its calls have last said of their delays. */
  #delay: string | undefined;
  #aborting: AbortController | undefined;
  #confirmed: Promise<void> | undefined;
  #resolve: (() => void) | undefined;

  constructor(
    readonly runner: Runner,
    private readonly options: RunOptions,
  ) {
    const { type, code } = runner;
    const { key, origin, method = '', storage = runner } = options;
    this.key = key;
    this.origin = origin;
    this.mode = modeOf(origin);
    this.code = code;
    this.copy = new WorkingCopy(type, code, key, storage);
    this.timeLimit = new TimeLimit(type.env, type.limits.timeLimit);
    this.#method = method;
  }

  get method(): string {
    return this.#method;
  }

  /** The object and the method, as logs and errors show them. */
  get title(): string {
    return titleOfRun(this.runner.type, this.key, this.#method);
  }

  get titleWithUser(): string {
    return this.title + forUser(this.origin.user);
  }

  /** Says for how long it has run, and what it waits for. */
  get progress(): string {
    const wait = this.#waits?.oldest;
    const millis = Math.round(this.runner.type.env.elapsed() - this.since);
    return `${this.title} has run for ${millis} ms${wait ? ` and waits for ${wait.describe()}` : ''}`;
  }

  get since(): number {
    return this.timeLimit.since;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** True until the method ends, or the library ends it. */
  get isOpen(): boolean {
    return this.#phase === 'open';
  }

  /** True if the run can no longer commit. */
  get hasFailed(): boolean {
    return !this.isOpen && this.#phase !== 'returned';
  }

  /** What the method has thrown, or why the library has ended it. */
  get error(): unknown {
    return this.#error;
  }

  /** Only after its end. */
  get outcome(): Outcome {
    return must(this.#outcome, 'only a run that has ended has an outcome');
  }

  /** Set if that is why it is aborted. */
  get missing(): Dependency | undefined {
    return this.#missing;
  }

  /** Undefined until {@link innerCalls} is called. */
  get inner(): InnerCalls | undefined {
    return this.#inner;
  }

  /** True if it is part of a transaction. */
  get isAtomic(): boolean {
    return this.#inner?.looseEnds !== undefined;
  }

  /** True once the method has given a promise. */
  get isAsync(): boolean {
    return this.#isAsync;
  }

  /** What the method has yielded, if it streams and has a caller who may read that. */
  get transcript(): Transcript | undefined {
    return this.#transcript;
  }

  /** How often its generator has been told to go on. */
  get resumes(): number {
    return this.#resumes;
  }

  /** Rises whenever the method gets an answer, or looks at `ctx.state` outside of a step. */
  get activity(): number {
    return this.#activity;
  }

  /** Stands for the rows with which it began. */
  get revision(): string {
    return this.code.collections && this.isOpen ? this.copy.items.revision : '';
  }

  /** True if the method has thrown what it has passed to `ctx.afresh`, or an error with that cause. */
  get isAfresh(): boolean {
    return this.#afresh !== undefined && this.hasThrown((error) => error === this.#afresh?.error);
  }

  /** See `ObjectContext.signal`. */
  get signal(): AbortSignal {
    if (this.hasFailed) return AbortSignal.abort(this.refusal());
    this.#aborting ??= new AbortController();
    return this.#aborting.signal;
  }

  /** Runs the method that `call` names. Gives a promise unless the run has ended at once. Never throws or rejects. */
  begin(stored: Packed | undefined, call: Packed, context: object): Promise<void> | void {
    const { type } = this.runner;
    assert(this.isOpen, 'a run begins once');
    this.rejections.noteStart();
    this.timeLimit.start();
    if (this.origin.kind === 'removal') return this.#remove(stored);
    try {
      const args = unpack(type.env.codec, call) as unknown[];
      const method = this.#methodIn(args);
      this.copy.load(stored);
      args[0] = context;
      const result: unknown = scopes.run({ run: this }, Reflect.apply, method, this.code.methods, args);
      this.runner.spend?.(type.env.elapsed() - this.since);
      this.#isAsync = typeof (result as PromiseLike<unknown> | undefined)?.then === 'function' || isStream(result);
      this.#isAsync ||= this.#inner?.looseEnds?.isEmpty === false;
      return this.#isAsync ? this.#await(result) : this.#returned(result);
    } catch (error) {
      return this.#fail('thrown', error);
    }
  }

  /** Runs the library's own `work` in place of a method. That adds its effects to the copy. Never rejects. */
  async perform(stored: Packed | undefined, work: () => Promise<unknown>): Promise<void> {
    this.timeLimit.start();
    this.copy.loadUndecoded(stored);
    try {
      this.#succeed({ answer: resultAnswer(this.runner.type.env.codec, await work()), effects: this.copy.effects });
    } catch (error) {
      this.#fail('aborted', error);
    }
  }

  /** Made at their first use, so that a method without any pays nothing. */
  innerCalls(): InnerCalls {
    this.#inner ??= this.options.innerCallsOf(this);
    return this.#inner;
  }

  /** Makes a promise of the library fit for the method, which may await it late or never. */
  give<Result>(promise: Promise<Result>, describe: Describe): Promise<Result> {
    const ends = this.#inner?.looseEnds;
    ends?.add(promise);
    const guarded = this.#guarded(promise, describe);
    return ends && this.isOpen ? this.rejections.watch(guarded) : guarded;
  }

  /** Ends the run without a commit, also one whose method has returned. Its code may go on. */
  abort(why: Error): void {
    this.#fail('aborted', why);
  }

  /** Ends the run, and gives the error for its code. A method that caught it would commit what no other process would. */
  abortFor(missing: Dependency): CallFailed {
    const error = new CallFailed('unavailable', `${this.title} cannot go on, since ${missing.why}`);
    if (this.isOpen) {
      this.#missing = missing;
      this.abort(error);
    }
    return this.guard(error);
  }

  /** Ends a probe that would have an effect. */
  hold(): void {
    const why = `${this.title} may only read: a step calls it, or a run that owes earlier effects`;
    this.#fail('held', new CallFailed('ended', why));
  }

  /** Ends the run because its term is over. */
  replace(): void {
    this.abort(new CallFailed('ended', `another coordinator runs ${this.title} again`));
  }

  /** Ends the run because its transaction is aborted. */
  rollBack(): void {
    if (!this.hasFailed) this.abort(new CallFailed('ended', `the transaction of ${this.title} has rolled back`));
  }

  /** See {@link activity}. */
  noteActivity(): void {
    this.#activity += 1;
  }

  /** Gives the method its `ctx.id`. Throws if the run may only read, and no callback can be the one who asks. */
  useId(): string {
    // a probe that wants its id is about to act outside
    if (this.mode && this.isOpen) {
      this.hold();
      if (!this.#isAsync) throw this.refusal();
    }
    return this.origin.id;
  }

  /** See `ObjectContext.afresh`. */
  markAfresh(error: unknown): void {
    if (this.isOpen) this.#afresh = { error };
  }

  /** True if it may count as slow, and then until its end. A stream is meant to take long, unless work waits for its key. */
  mayBeSlow(hasWorkWaiting: boolean): boolean {
    this.#isTimed ||= this.#resumes === 0 || hasWorkWaiting;
    return this.#isTimed;
  }

  /** Calls a generator's code, which goes on in the async context of its caller. */
  resume<Result>(code: () => Result): Result {
    this.#resumes += 1;
    return scopes.run({ run: this, resumes: this.#resumes }, code);
  }

  /** Undefined if the run has ended. A value that cannot travel ends it: a callback has nobody to catch an error. */
  packProgress(value: unknown): Packed | undefined {
    const { type } = this.runner;
    if (!this.isOpen) return undefined;
    try {
      const packed = pack(type.env.codec, value);
      type.checkSize(this.key, 'a streamed value', sizeOf(packed));
      return packed;
    } catch (error) {
      this.#fail('aborted', error);
      return undefined;
    }
  }

  /** Gives the caller a value, or with undefined a gap. */
  report(value: Packed | undefined): void {
    if (this.isOpen) this.#transcript?.add(value);
  }

  /** The error for code that has outlived the run. It ends no process if nothing catches it. */
  refusal(detail = ''): CallFailed {
    assert(!this.isOpen, 'only a run that has ended refuses');
    const cause = this.#phase === 'aborted' && this.#error instanceof CallFailed ? this.#error : undefined;
    const why =
      cause?.message ?? `${this.title} has ${this.hasFailed ? 'failed' : 'returned'}, and can do nothing more`;
    return this.guard(new CallFailed(cause?.code === 'time-limit' ? cause.code : 'ended', why + detail));
  }

  /** Call it before the run's code gets an error from the library. */
  guard<Thrown>(error: Thrown): Thrown {
    this.rejections.cover(error);
    return error;
  }

  /** True if the method has thrown such an error, or one with such a cause. */
  hasThrown(isSuch: (error: unknown) => boolean): boolean {
    if (this.#phase !== 'thrown') return false;
    const error = this.#error;
    const cause = Error.isError(error) ? Object.getOwnPropertyDescriptor(error, 'cause') : undefined;
    return isSuch(error) || (cause !== undefined && isSuch(cause.value));
  }

  /** See `ObjectContext.confirmed`. */
  confirmed(): Promise<void> {
    this.#confirmed ??= this.runner.confirmed().then((isSafe) => {
      if (!isSafe) this.replace();
      if (this.hasFailed) throw this.refusal();
    });
    return this.#confirmed;
  }

  async #guarded<Result>(promise: Promise<Result>, describe: Describe): Promise<Result> {
    this.#waits ??= new Waits(this.runner.type.env);
    const wait = this.#waits.begin(describe);
    try {
      return await promise;
    } catch (error) {
      throw this.guard(error);
    } finally {
      this.#waits.end(wait);
      this.#activity += 1;
    }
  }

  #remove(stored: Packed | undefined): void {
    this.copy.loadUndecoded(stored);
    this.copy.remove();
    this.#returned(stored !== undefined);
  }

  #methodIn(call: unknown): () => unknown {
    const { methods } = this.code;
    // its claims are all that it has to do
    if (contestOf(this.origin) !== undefined) return () => undefined;
    if (!Array.isArray(call) || typeof call[0] !== 'string') throw invalidData('a message', '[method, ...args]', call);
    this.#method = this.runner.type.names.present(call[0], this.code);
    if (!Object.hasOwn(methods, this.#method)) {
      const known = Object.keys(methods).join(', ');
      const remedy = "if it was renamed, list all its old names, as in formerly: { newName: ['first', 'second'] }";
      throw new CallFailed('unknown', `${this.title} is no method at its coordinator, which has ${known}; ${remedy}`);
    }
    const method = methods[this.#method as never] as () => unknown;
    // it might act outside, under another id than the next run will give it
    if (this.mode === 'stray' && types.isAsyncFunction(method)) this.hold();
    if (!this.isOpen) throw this.#error;
    return method;
  }

  #await(result: unknown): Promise<void> {
    sampler.poll();
    return new Promise((resolve) => {
      this.#resolve = resolve;
      this.#follow(result);
      if (!this.isOpen) return resolve();
      this.runner.noteRun?.(this, false);
      this.timeLimit.setAlarm({ remind: () => void this.#inquire(), ring: () => this.abort(this.#tooLate()) });
    });
  }

  #follow(result: unknown): void {
    Promise.resolve(result).then(
      (value) => (isStream(value) ? this.#stream(value) : this.#finish(value)),
      (error: unknown) => this.#fail('thrown', error),
    );
  }

  #finish(result: unknown): void {
    const ends = this.#inner?.looseEnds;
    const objection = this.rejections.objectionToReturn(this.#waits?.oldest);
    if (objection) this.abort(objection);
    if (this.isOpen && ends && !ends.isEmpty) this.#follow(ends.tieUp().then(() => result));
    else this.#returned(result);
  }

  #stream(stream: AsyncIterable<unknown>): void {
    const { onStream } = this.options;
    // a wrapper has hidden that the method is async
    if (this.mode === 'stray') this.hold();
    if (this.isOpen && onStream && !this.#transcript) {
      this.#transcript = new Transcript();
      onStream(this.#transcript);
    }
    this.#follow(pump(this.runner.type.env, this, stream));
  }

  async #inquire(): Promise<void> {
    this.#delay = (await this.#inner?.inquire?.()) ?? this.#delay;
  }

  #tooLate(): Error {
    const { type, pauses, commitDelay } = this.runner;
    const { timeLimit } = type.limits;
    return tooLate({
      title: this.titleWithUser,
      timeLimit,
      millis: type.env.elapsed() - this.since,
      waits: this.#waits,
      isStream: this.#resumes > 0,
      causes: [this.#delay, commitDelay],
      pauses: pauses?.within(timeLimit),
    });
  }

  #returned(result: unknown): void {
    if (!this.isOpen) return;
    try {
      this.#inner?.beforeReturn();
      if (this.timeLimit.left < 0) throw this.#tooLate();
      const outcome = this.#outcomeOf(result);
      if (this.mode && outcome.effects.length > 0) this.hold();
      else this.#succeed(outcome);
    } catch (error) {
      this.#fail('aborted', error);
    }
  }

  /** Throws if the state or the result cannot be committed. No stack leads to the method then, so the message names it. */
  #outcomeOf(result: unknown): Outcome {
    const { type } = this.runner;
    const { effects } = this.copy;
    try {
      this.copy.finish(this.origin.id);
      const answer = resultAnswer(type.env.codec, result);
      type.checkSize(this.key, 'the state, result and effects', weightOf(effects) + weightOf(answer));
      return { answer, effects };
    } catch (error) {
      if (error instanceof Error)
        Reflect.set(error, 'message', `${error.message}; at the end of ${this.titleWithUser}`);
      throw error;
    }
  }

  #succeed(outcome: Outcome): void {
    if (!this.isOpen) return;
    this.#phase = 'returned';
    this.#settle(outcome);
  }

  #fail(phase: 'thrown' | 'aborted' | 'held', error: unknown): void {
    if (this.hasFailed) return;
    this.#phase = phase;
    this.#error = error;
    this.rejections.noteFailure();
    // the listeners of the signal belong to this run, whoever ends it
    scopes.run({ run: this }, () => this.#aborting?.abort(phase === 'thrown' ? error : this.guard(error)));
    this.#settle(failure(this.runner.type, error));
  }

  #settle(outcome: Outcome): void {
    this.#outcome = outcome;
    this.rejections.noteEnd();
    if (!this.#resolve) return;
    this.timeLimit.cancelAlarm();
    this.runner.noteRun?.(this, true);
    this.#resolve();
  }
}
