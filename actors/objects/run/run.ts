/**
 * One run of a method, on a private copy of the state. It ends with an answer and the effects to commit.
 *
 * Invariant: a run ends once. Whatever its code does afterwards changes neither its answer nor its effects.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { types } from 'node:util';
import type { Codec } from '../../api/index.js';
import type { Term } from '../../sharding/index.js';
import { invalid } from '../../common/checks.js';
import { pack, type Packed, sizeOf, unpack } from '../../common/packing.js';
import { stackOf, thrownOf } from '../../common/thrown.js';
import { type Answer, errorAnswer, resultAnswer } from '../model/answer.js';
import { assert, must } from '../model/assert.js';
import type { LooseEnds } from './loose-ends.js';
import type { ShardClient } from '../client/shard-client.js';
import { lackingIn } from '../model/defaults.js';
import type { ObjectItems } from '../replica/rows/object-items.js';
import type { Code, ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import type { Footprint } from '../replica/records/journals.js';
import type { Directory } from '../model/directory.js';
import type { Origin } from '../model/origin.js';
import { isStream, pump } from './pump.js';
import { Transcript } from './transcript.js';
import { type Effect, weightOf, type Write } from '../replica/records/shard.js';
import type { Later, OrderedTable } from '../replica/rows/rows.js';
import { AwaitSampler, type Spender } from './await-sampler.js';
import { type Guarded, RejectionGuard } from './rejection-guard.js';
import { copyState, leavesObject, stageState, type Staging } from './working-copy.js';
import { TimeLimit } from './time-limit.js';

/** How a run has ended. One that has failed, or has changed nothing, has no effects. */
export interface Outcome {
  readonly answer: Answer;
  readonly effects: readonly Effect[];
}

/** A call that a method makes. */
export interface InnerCall {
  readonly client: ShardClient;
  readonly key: string;
  readonly address: string;
  readonly method: string;
  readonly call: Packed;
  readonly digest: string;
  /** What it inherits. The id is still that of its caller. */
  readonly origin: Origin;
  readonly trace: Uint8Array | undefined;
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
  /** Throws if the run must not commit. */
  checkComplete(): void;
  /** Only in a transaction, where a run does not return while it has any. */
  readonly looseEnds?: LooseEnds;
}

/** What a run needs of its coordinator. */
export interface Runner extends Spender, Pick<Term<never, never, never>, 'addressOf' | 'confirmed' | 'version'> {
  readonly type: ObjectType;
  /** The runs that await something. */
  readonly runs: Set<Run>;
  readonly directory: Directory;
  refOf(key: string): unknown;
  /** Whether an object with a run exists, and its rows. Their `revision` is loaded if its code has collections. */
  isStored(key: string): boolean;
  itemsOf(key: string): ObjectItems;
  /** As `Rows.load`. Gives undefined if the term is over. */
  load<T>(trial: () => unknown, then: () => T): Later<T | undefined>;
  /** Tells the log and `explain` of a doubtful method. */
  warn(topic: string, text: string): void;
  /** Describes the node's recent pauses for checkpoints, if they explain a delay. */
  readonly pauses?: { within(millis: number): string | undefined } | undefined;
  /** The context for the span of a send, if spans are recorded. */
  traceOf?(method: string): Uint8Array | undefined;
}

/** A type or a service that a run has not found in its system. */
export interface Lack {
  readonly why: string;
  readonly isMended: () => boolean;
}

/** Where a run finds its object's rows. */
export type Ground = Pick<Runner, 'isStored' | 'itemsOf'>;

/** The method by which an object's ref says that its inbox is full. */
export const whyFull = Symbol('whyFull');

/** The target of a send. */
export type Target = { readonly key?: unknown; readonly [whyFull]?: () => string | undefined };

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

const guard = new RejectionGuard(() => scopes.getStore()?.run);
const sampler = new AwaitSampler(() => {
  const run = scopes.getStore()?.run;
  return run?.isOpen ? run.runner : undefined;
});

/** The outcome of a call that has failed. */
export function failure({ env, errors }: ObjectType, error: unknown): Outcome {
  return { answer: errorAnswer(env.codec, error, errors), effects: [] };
}

/** The name of the method in a call; '' if it has none. */
export function methodOf(codec: Codec, call: Packed): string {
  const message = unpack(codec, call);
  return Array.isArray(message) && typeof message[0] === 'string' ? message[0] : '';
}

/** A run of a method. */
export class Run implements Guarded, Staging {
  readonly code: Code;
  /** A transaction replaces it if its earlier calls have changed the object. */
  ground: Ground;
  method = '';
  /** The library has ended a run that is `aborted`, or `held` as a probe that would write. */
  phase: 'open' | 'returned' | 'thrown' | 'aborted' | 'held' = 'open';
  /** What the method has thrown, or why the library has ended it. */
  error: unknown;
  /** The stored state with which it began, and the method's copy. */
  before: Packed | undefined;
  state: unknown;
  filled: Staging['filled'];
  readonly effects: Effect[] = [];
  /** Its last write of each row. */
  writes: OrderedTable<Write> | undefined;
  /** The objects to which it sends. */
  targets: Target[] | undefined;
  isRemoved = false;
  /** Rises whenever the method gets an answer, or looks at `ctx.state` outside of a step. */
  activity = 0;
  /** True once the method has given a promise. */
  isAsync = false;
  /** True once the method has read `ctx.id`, and so may have acted outside. */
  hasUsedId = false;
  /** What the method has passed to `ctx.afresh`. */
  afresh: { readonly error: unknown } | undefined;
  isStopped = false;
  /** Set if that is why it is aborted. */
  lack: Lack | undefined;
  /** Set from the opening of a journal until its end is confirmed, or is lost with the term. */
  closing: Promise<void> | undefined;
  /** Undefined until {@link innerCalls} is called. */
  inner: InnerCalls | undefined;
  /** What the method has yielded, if it streams and has a caller who may read that. */
  transcript: Transcript | undefined;
  /** How often its generator has been told to go on. */
  resumes = 0;
  /** See `Coordinator.times`. */
  isTimed = false;
  readonly timeLimit: TimeLimit;
  #aborting: AbortController | undefined;
  #confirmed: Promise<void> | undefined;
  #resolve: ((outcome: Outcome) => void) | undefined;

  constructor(
    readonly runner: Runner,
    readonly key: string,
    readonly origin: Origin,
    private readonly innerCallsOf: (run: Run) => InnerCalls,
    private readonly onStream?: (transcript: Transcript) => void,
  ) {
    const code = runner.type.versions.find(({ version = 0 }) => version === runner.version);
    this.code = must(code, 'a coordinator has the version that its shard runs');
    this.ground = runner;
    this.timeLimit = new TimeLimit(runner.type.env, runner.type.limits.timeLimit);
  }

  /** The object and the method, as logs and errors show them. */
  get title(): string {
    return `${this.runner.type.title(this.key)}.${Buffer.from(this.method.slice(0, 80)).toString()}`;
  }

  get since(): number {
    return this.timeLimit.since;
  }

  /** Stands for the rows with which it began. */
  get revision(): string {
    return this.code.collections && this.isOpen ? this.ground.itemsOf(this.key).revision : '';
  }

  /** Whether its object would exist if it returned now. Throws `NotEncodable`. */
  get leavesObject(): boolean {
    return leavesObject(this);
  }

  /** True until the method ends, or the library ends it. */
  get isOpen(): boolean {
    return this.phase === 'open';
  }

  /** True if it is part of a transaction. */
  get isAtomic(): boolean {
    return this.inner?.looseEnds !== undefined;
  }

  /** True if the run can no longer commit. */
  get hasFailed(): boolean {
    return !this.isOpen && this.phase !== 'returned';
  }

  /** True if the method has thrown what it has passed to `ctx.afresh`, or an error with that cause. */
  get isAfresh(): boolean {
    return this.afresh !== undefined && this.hasThrown((error) => error === this.afresh?.error);
  }

  /** See `ObjectContext.signal`. */
  get signal(): AbortSignal {
    if (this.hasFailed) return AbortSignal.abort(this.refusal());
    this.#aborting ??= new AbortController();
    return this.#aborting.signal;
  }

  /** Made at their first use, so that a method without any pays nothing. */
  innerCalls(): InnerCalls {
    this.inner ??= this.innerCallsOf(this);
    return this.inner;
  }

  /** Runs the method that `call` names. Never throws or rejects. */
  begin(stored: Packed | undefined, call: Packed, context: object): Outcome | Promise<Outcome> {
    const { type } = this.runner;
    assert(this.isOpen && this.before === undefined, 'a run begins once');
    guard.install();
    this.timeLimit.start();
    if (this.origin.isRemoval) return this.#remove(stored);
    try {
      const args = unpack(type.env.codec, call) as unknown[];
      const method = this.#methodIn(args);
      copyState(this, stored);
      args[0] = context;
      const result: unknown = scopes.run({ run: this }, Reflect.apply, method, this.code.methods, args);
      this.runner.spend?.(type.env.elapsed() - this.since);
      this.isAsync = typeof (result as PromiseLike<unknown> | undefined)?.then === 'function' || isStream(result);
      this.isAsync ||= this.inner?.looseEnds?.isEmpty === false;
      return this.isAsync ? this.#await(result) : this.#returned(result);
    } catch (error) {
      return this.#fail('thrown', error);
    }
  }

  /** Ends the run without a commit, also one whose method has returned. Its code may go on. */
  abort(why: Error): Outcome {
    return this.#fail('aborted', why);
  }

  /** Ends a probe that would have an effect. */
  hold(): Outcome {
    return this.#fail(
      'held',
      new CallFailed('ended', `${this.title} may only read: a step calls it, or a run that owes earlier effects`),
    );
  }

  /** Calls a generator's code, which goes on in the async context of its caller. */
  resume<Result>(code: () => Result): Result {
    this.resumes += 1;
    return scopes.run({ run: this, resumes: this.resumes }, code);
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
    if (this.isOpen) this.transcript?.add(value);
  }

  /** The error for code that has outlived the run. It ends no process if nothing catches it. */
  refusal(detail = ''): CallFailed {
    assert(!this.isOpen, 'only a run that has ended refuses');
    const cause = this.phase === 'aborted' && this.error instanceof CallFailed ? this.error : undefined;
    const why =
      cause?.message ?? `${this.title} has ${this.hasFailed ? 'failed' : 'returned'}, and can do nothing more`;
    return this.guard(new CallFailed(cause?.code === 'time-limit' ? cause.code : 'ended', why + detail));
  }

  /** Call it before the run's code gets an error from the library. */
  guard<Thrown>(error: Thrown): Thrown {
    if (this.hasFailed) this.isStopped = true;
    guard.cover(error, this);
    return error;
  }

  reportHandled(promise: unknown): void {
    this.inner?.looseEnds?.unhandled.delete(promise);
  }

  reportUnhandled(error: unknown, promise: unknown): void {
    const { env, name } = this.runner.type;
    if (this.isAtomic && this.isOpen) return void this.inner?.looseEnds?.unhandled.set(promise, error);
    env.warn(
      `unawaited ${name}`,
      `${this.title} has not awaited something that has failed: ${stackOf(thrownOf(error))}`,
    );
  }

  /** True if the method has thrown such an error, or one with such a cause. */
  hasThrown(isSuch: (error: unknown) => boolean): boolean {
    if (this.phase !== 'thrown') return false;
    const { error } = this;
    const cause = types.isNativeError(error) ? Object.getOwnPropertyDescriptor(error, 'cause') : undefined;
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

  /** Ends the run because its term is over. */
  replace(): void {
    this.abort(new CallFailed('ended', `another coordinator runs ${this.title} again`));
  }

  /** Ends the run because its transaction is aborted. */
  rollBack(): void {
    if (!this.hasFailed) this.abort(new CallFailed('ended', `the transaction of ${this.title} has rolled back`));
  }

  #remove(stored: Packed | undefined): Outcome {
    this.before = stored;
    this.isRemoved = true;
    return this.#returned(stored !== undefined);
  }

  #methodIn(call: unknown): () => unknown {
    const { methods } = this.code;
    if (!Array.isArray(call) || typeof call[0] !== 'string') throw invalid('a message', '[method, ...args]', call);
    this.method = this.runner.type.names.present(call[0], this.code);
    if (!Object.hasOwn(methods, this.method)) {
      const known = Object.keys(methods).join(', ');
      const remedy = "if it was renamed, list all its old names, as in formerly: { newName: ['first', 'second'] }";
      throw new CallFailed('unknown', `${this.title} is no method at its coordinator, which has ${known}; ${remedy}`);
    }
    const method = methods[this.method as never] as () => unknown;
    // it might act outside, under another id than the next run will give it
    if (this.origin.mode === 'stray' && types.isAsyncFunction(method)) this.hold();
    if (!this.isOpen) throw this.error;
    return method;
  }

  #await(result: unknown): Promise<Outcome> {
    sampler.poll();
    return new Promise((resolve) => {
      this.#resolve = resolve;
      this.#follow(result);
      if (!this.isOpen) return resolve(failure(this.runner.type, this.error));
      this.runner.runs.add(this);
      this.timeLimit.setAlarm(() => this.abort(this.#tooLate()));
    });
  }

  #follow(result: unknown): void {
    Promise.resolve(result).then(
      (value) => (isStream(value) ? this.#stream(value) : this.#finish(value)),
      (error: unknown) => this.#fail('thrown', error),
    );
  }

  #finish(result: unknown): void {
    const ends = this.inner?.looseEnds;
    if (this.isOpen && ends && !ends.isEmpty) this.#follow(ends.tieUp().then(() => result));
    else this.#settle(this.#returned(result));
  }

  #stream(stream: AsyncIterable<unknown>): void {
    // a wrapper has hidden that the method is async
    if (this.origin.mode === 'stray') this.hold();
    if (this.isOpen && this.onStream && !this.transcript) {
      this.transcript = new Transcript();
      this.onStream(this.transcript);
    }
    this.#follow(pump(this.runner.type.env, this, stream));
  }

  #tooLate(): Error {
    const { timeLimit } = this.runner.type.limits;
    const usual =
      this.resumes > 0
        ? 'the whole stream counts, so raise timeLimit in the options of spawnObjects'
        : 'raise timeLimit, or use a jobs queue';
    const pauses = this.runner.pauses?.within(timeLimit);
    const remedy = pauses === undefined ? usual : `at its node, ${pauses}; if the method itself is slow, ${usual}`;
    return new CallFailed(
      'time-limit',
      `${this.title} has taken more than ${timeLimit} ms, and commits nothing: ${remedy}`,
    );
  }

  #settle(outcome: Outcome): Outcome {
    this.timeLimit.cancelAlarm();
    this.runner.runs.delete(this);
    this.#resolve?.(outcome);
    return outcome;
  }

  #fail(phase: 'thrown' | 'aborted' | 'held', error: unknown): Outcome {
    if (!this.hasFailed) {
      this.phase = phase;
      this.error = error;
      if (phase === 'thrown' && types.isNativeError(error) && error instanceof TypeError) this.#suspectNewFields();
      // one of them may be why the method has hung
      if (phase === 'aborted' && this.timeLimit.left <= 0)
        this.inner?.looseEnds?.unhandled.forEach((each, promise) => this.reportUnhandled(each, promise));
      // the listeners of the signal belong to this run, whoever ends it
      scopes.run({ run: this }, () => this.#aborting?.abort(phase === 'thrown' ? error : this.guard(error)));
    }
    return this.#settle(failure(this.runner.type, this.error));
  }

  #suspectNewFields(): void {
    const lacking = lackingIn(this.state, () => this.code.state({ key: this.key })).join(', ');
    const remedy = 'state() makes only new objects, so move a new field to defaults';
    if (lacking) this.runner.warn('new field', `${this.title} has thrown, and its state lacks ${lacking}: ${remedy}`);
  }

  #returned(result: unknown): Outcome {
    const { effects, runner } = this;
    if (!this.isOpen) return failure(runner.type, this.error);
    try {
      this.inner?.checkComplete();
      if (this.timeLimit.left < 0) throw this.#tooLate();
      stageState(this);
      const answer = resultAnswer(runner.type.env.codec, result);
      runner.type.checkSize(this.key, 'the state, result and effects', weightOf(effects) + weightOf(answer));
      if (this.origin.mode && effects.length > 0) return this.hold();
      this.phase = 'returned';
      return { answer, effects };
    } catch (error) {
      return this.#fail('aborted', error);
    }
  }
}
