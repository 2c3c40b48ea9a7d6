/** One run of a method, on a private copy of the state. It ends with an answer and the effects to commit. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { InvalidOption } from '../index.js';
import type { Term } from '../sharding/index.js';
import { checkName, checkOptions, invalid } from '../common/checks.js';
import { pack, type Packed, unpack } from '../common/packing.js';
import { thrownOf } from '../common/thrown.js';
import type { Code, Kind } from './definition.js';
import { CallFailed } from './errors.js';
import type { NestedCalls, Origin } from './nesting.js';
import type { Answer, Control, Effect } from './replica.js';
import type { ObjectContext } from './types.js';

/** How a run has ended. One that has failed, or has changed nothing, has no effects. */
export interface Outcome {
  readonly answer: Answer;
  readonly effects: readonly Effect[];
}

/** What a run needs of its coordinator. */
export interface Runner extends Pick<Term<never, never, never>, 'addressOf' | 'confirmed' | 'version'> {
  readonly kind: Kind;
  /** The runs that await something. */
  readonly runs: Set<Run>;
  refOf(key: string): unknown;
  /** The context for the span of a send, if spans are recorded. */
  traceOf?(method: string): Uint8Array | undefined;
}

/** The method by which an object's ref says that its inbox is full. */
export const whyFull = Symbol('whyFull');

type Target = { readonly key?: unknown; readonly [whyFull]?: () => string | undefined };

type Context = ObjectContext<unknown, unknown>;

/** The run that the running code belongs to. */
export const running = new AsyncLocalStorage<Run | undefined>();

/** What effects count towards the size of a commit. */
export function weightOf(effects: readonly unknown[]): number {
  let bytes = 32;
  for (const part of effects) {
    if (typeof part === 'string') bytes += part.length < 32 ? 3 * part.length : Buffer.byteLength(part);
    else if (part instanceof Uint8Array) bytes += part.length;
    else if (typeof part === 'object' && part) bytes += weightOf(Array.isArray(part) ? part : Object.values(part));
  }
  return bytes;
}

/** The outcome of a call that has failed. */
export function failure({ env }: Kind, error: unknown): Outcome {
  return { answer: ['error', pack(env.codec, thrownOf(error))], effects: [] };
}

/** A run of a method. */
export class Run {
  readonly code: Code;
  readonly since: number;
  method = '';
  state: unknown;
  readonly effects: Effect[] = [];
  isRemoved = false;
  /** Why the context refuses all use. */
  end: Error | undefined;
  /** True once the method has succeeded. Work that it leaves behind is no part of the run. */
  hasReturned = false;
  /** The calls of other objects, and the objects to which it sends. */
  calls: NestedCalls | undefined;
  targets: Target[] | undefined;
  #aborting: AbortController | undefined;
  #confirmed: Promise<void> | undefined;
  #settle: ((outcome: Outcome) => void) | undefined;

  constructor(
    readonly runner: Runner,
    readonly key: string,
    readonly origin: Origin,
  ) {
    this.code = runner.kind.versions.find(({ version = 0 }) => version === runner.version) as Code;
    this.since = runner.kind.env.elapsed();
  }

  /** The object and the method, as logs and errors show them. */
  get title(): string {
    return `${this.runner.kind.title(this.key)}.${this.method.slice(0, 80)}`;
  }

  /** See `ObjectContext.signal`. */
  get signal(): AbortSignal {
    return this.end ? AbortSignal.abort(this.end) : (this.#aborting ??= new AbortController()).signal;
  }

  /** Runs the method that `call` names. Never throws or rejects. */
  begin(stored: Packed | undefined, call: Packed): Outcome | Promise<Outcome> {
    const { kind, runs } = this.runner;
    const { methods } = this.code;
    try {
      const given = unpack(kind.env.codec, call);
      if (!Array.isArray(given) || typeof given[0] !== 'string') throw invalid('a message', '[method, ...args]', given);
      this.method = given[0];
      if (!Object.hasOwn(methods, this.method))
        throw new CallFailed(
          'unknown',
          `${this.title} is no method at its coordinator, which has ${Object.keys(methods).join(', ')}`,
        );
      const before = stored ?? kind.stored(this.code, this.code.state({ key: this.key }));
      this.state = kind.stateIn(before, this.key, this.code);
      given[0] = new RunContext(this);
      const result: unknown = running.run(this, Reflect.apply, methods[this.method as never], methods, given);
      if (typeof (result as PromiseLike<unknown> | undefined)?.then !== 'function')
        return this.#returned(before, result);
      return new Promise((resolve) => {
        const cancel = kind.env.after(Math.max(0, this.#timeLeft), () => this.abort(this.#tooLate()));
        const settle = (this.#settle = (outcome) => (cancel(), runs.delete(this), resolve(outcome)));
        runs.add(this);
        void Promise.resolve(result)
          .then((value) => settle(this.#returned(before, value)))
          .catch((error: unknown) => settle(this.#thrown(error)));
      });
    } catch (error) {
      return this.#thrown(error);
    }
  }

  /** Ends the run without a commit. Its method may go on. */
  abort(why: Error): void {
    this.end ??= why;
    this.#settle?.(failure(this.runner.kind, why));
    this.#aborting?.abort(why);
  }

  /** Throws unless the run is open. */
  check(): this {
    if (this.end) throw this.end;
    if (this.hasReturned) throw new CallFailed('ended', `${this.title} has returned: use its context before that`);
    return this;
  }

  /** See `ObjectContext.confirmed`. */
  confirmed(): Promise<void> {
    return (this.#confirmed ??= this.runner.confirmed().then((isSafe) => {
      if (!isSafe || this.end)
        throw this.end ?? new CallFailed('ended', `another coordinator runs ${this.title} again`);
    }));
  }

  get #timeLeft(): number {
    const { limits, env } = this.runner.kind;
    return this.since + limits.timeLimit - env.elapsed();
  }

  #tooLate(): Error {
    const { timeLimit } = this.runner.kind.limits;
    return new CallFailed(
      'time-limit',
      `${this.title} has taken more than ${timeLimit} ms, and commits nothing: raise timeLimit, or use a jobs queue`,
    );
  }

  #thrown(error: unknown): Outcome {
    // its other branches may go on, and their calls would take effect beside those of the next run
    this.end ??= new CallFailed('ended', `${this.title} has failed, and can do nothing more`);
    this.#aborting?.abort(error);
    return failure(this.runner.kind, error);
  }

  #returned(before: Packed, result: unknown): Outcome {
    const { effects, key } = this.check();
    const { kind } = this.runner;
    if (this.#timeLeft < 0) throw this.#tooLate();
    const after = this.isRemoved ? undefined : (kind.stored(this.code, this.state) as string | Uint8Array);
    const isSame =
      typeof after === 'object' && typeof before === 'object' ? Buffer.compare(after, before) === 0 : after === before;
    if (after === undefined) effects.push(['remove']);
    else if (!isSame) {
      kind.checkSize(
        key,
        'the state',
        after.length,
        kind.limits.stateBytesMax,
        'spread it over more keys, or raise stateBytesMax',
      );
      effects.push(['state', after]);
    }
    const answer = ['result', pack(kind.env.codec, result)] as const;
    kind.checkSize(key, 'the state, result and effects', weightOf([effects, answer]));
    this.hasReturned = true;
    return { answer, effects };
  }
}

/** Gives `post` the name and the arguments of whichever method is called. The target may have newer ones than this process. */
function poster(post: (call: unknown[]) => unknown): never {
  const get = (_: object, name: string | symbol) =>
    typeof name === 'string' && name !== 'then' ? (...args: unknown[]) => void post([name, ...args]) : undefined;
  return new Proxy({}, { get }) as never;
}

/** What a method sees of its run. Its functions are getters, so that a method may take them apart. */
class RunContext implements Context {
  readonly #run: Run;

  constructor(run: Run) {
    this.#run = run;
  }

  get state(): unknown {
    return this.#run.check().state;
  }

  set state(state: unknown) {
    this.#run.check().state = state;
  }

  get key(): string {
    return this.#run.key;
  }

  get id(): string {
    return this.#run.origin.id;
  }

  get user(): Context['user'] {
    return this.#run.origin.user;
  }

  get signal(): AbortSignal {
    return this.#run.signal;
  }

  get send(): Context['send'] {
    const run = this.#run;
    const { runner, key, code } = run;
    const send = (to: unknown, given: unknown): void => {
      const { group, message } = runner.addressOf(to, given);
      this.#stage(['send', group, this.#pack(message)]);
    };
    const post = (to: Target, call: unknown[]): void => {
      const [source, trace] = [`${runner.kind.name}/${key}`, runner.traceOf?.(String(call[0]))];
      send(to, { $object: 'send', source, call, ...(trace && { trace }) } satisfies Control);
      (run.targets ??= []).push(to);
    };
    return (given: unknown, ...rest: unknown[]) => {
      const [to, [message]] = [(given === code.methods ? runner.refOf(key) : given) as Target | undefined, rest];
      if (rest.length > 0)
        return (to?.[whyFull] && Array.isArray(message) ? post(to, message) : send(to, message)) as never;
      if (typeof to?.key !== 'string')
        throw invalid('the target of ctx.send without a message', "an object's ref, or this", to);
      return poster((call) => post(to, call));
    };
  }

  get after(): Context['after'] {
    const { runner, code } = this.#run;
    return (millis, self, options = {}) => {
      if (!Number.isFinite(millis)) throw invalid('the delay of ctx.after', 'a finite number of milliseconds', millis);
      if (self !== code.methods)
        throw new InvalidOption(
          "ctx.after sets only an object's own timers: write ctx.after(millis, this).method(), in a method that is no arrow function",
        );
      checkOptions('ctx.after', options, ['name', 'every']);
      const { name, every } = options;
      if (name !== undefined || every !== undefined) checkName("a timer's name", name);
      if (every !== undefined && !(Number.isSafeInteger(every) && every > 0))
        throw invalid('every', 'a whole number of milliseconds above 0', every);
      const period = every ? ([every] as const) : ([] as const);
      return poster((call) =>
        this.#stage(['after', runner.kind.env.now() + millis, this.#pack(call), name, ...period]),
      );
    };
  }

  get cancel(): Context['cancel'] {
    return (name) => {
      checkName("a timer's name", name);
      this.#stage(['take', 'timers', name]);
    };
  }

  get emit(): Context['emit'] {
    return (event) => this.#stage(['emit', this.#pack(event)]);
  }

  get remove(): Context['remove'] {
    return () => void (this.#run.check().isRemoved = true);
  }

  get confirmed(): Context['confirmed'] {
    return async () => this.#run.check().confirmed();
  }

  #pack(value: unknown): Packed {
    return pack(this.#run.runner.kind.env.codec, value);
  }

  #stage(effect: Effect): void {
    this.#run.check().effects.push(effect);
  }
}
