/** A process's calls to the objects of one shard. It sends the open ones, in their order, to each new coordinator. */
import { type Environment, GroupRefused, InvalidOption, RequestRefused, ShardLost } from '../index.js';
import type { Connection, LayerPort } from '../sharding/index.js';
import { pack, type Packed, sizeOf, unpack } from '../common/packing.js';
import type { Thrown } from '../common/thrown.js';
import type { Kind } from './definition.js';
import { CallFailed, errorOf } from './errors.js';
import { type FromFeed, Listening } from './events.js';
import { digestOf, NestedCalls, type NestedCall, type Origin } from './nesting.js';
import type { Answer, Effect } from './replica.js';
import { type Run, running } from './run.js';
import type { CallMessage, ReplyMessage } from './sessions.js';
import type { Caller } from './types.js';

interface OpenCall {
  readonly key: string;
  readonly call: Packed;
  /** Only a method's call has this. */
  readonly nested: NestedCall | undefined;
  readonly origin: Packed | undefined;
  readonly trace: Uint8Array | undefined;
  /** The run that has made it. */
  readonly run: Run | undefined;
  readonly until: number;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** The incarnation of this node that has sent it. */
  sentBy?: string;
  timesSent: number;
  /** Set while it only waits for this process's watchers. */
  answer?: Answer | undefined;
}

/** The number of each system's last call. With the node's id it makes `ctx.id`. */
const numbers = new WeakMap<Environment, number>();

/** The calls and the subscriptions to events, for one shard. */
export class Calls {
  readonly listening: Listening;
  readonly dial: () => void;
  readonly #open = new Map<number, OpenCall>();
  /** The keys whose inboxes are full, as far as the coordinator has said. */
  readonly #full = new Set<string>();
  #lowest = 0;
  /** The answers that have come over the connection. */
  #had = 0;
  #connection: Connection | undefined;
  #cancelAlarm: (() => void) | undefined;
  #idle: { readonly last: number; readonly resolve: () => void } | undefined;

  constructor(
    private readonly env: Environment,
    private readonly kind: Kind,
    private readonly port: LayerPort,
    private readonly shard: number,
  ) {
    this.listening = new Listening(env.codec);
    this.dial = port.dialer(
      shard,
      (connection) => this.#use(connection),
      (error) => this.#failAll(error),
    );
  }

  /** The key of the oldest open call. */
  get oldestKey(): string | undefined {
    return this.#open.get(this.#lowest)?.key;
  }

  /** True if a key's inbox is known to be full. From the first call on, the coordinator says so. */
  isFull(key: string): boolean {
    if (!this.#connection) this.dial();
    return this.#full.has(key);
  }

  /** Calls a method. */
  call(key: string, method: string, args: readonly unknown[], caller?: Caller): Promise<unknown> {
    const [span, run] = [this.port.span(method), running.getStore()];
    const result = this.#call(key, method, args, span?.context, run?.hasReturned ? undefined : run, caller);
    if (!span && !run) return result;
    const observed: Promise<unknown> = result.then(
      (value) => (span?.end(), value),
      (error: unknown) => {
        span?.end(error);
        // a move ends all calls of a run at once, also those that its method has not awaited yet
        if (run?.end || (error instanceof CallFailed && error.code === 'ended')) observed.catch(() => undefined);
        throw error;
      },
    );
    return observed;
  }

  #call(
    key: string,
    method: string,
    args: readonly unknown[],
    trace: Uint8Array | undefined,
    run: Run | undefined,
    caller: Caller | undefined,
  ): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const { env, kind } = this;
      if (env.isApplying())
        throw new CallFailed(
          'unavailable',
          `each replica would call ${kind.title(key)}: write ctx.send(ref, ['${method}', ...args])`,
        );
      const call = pack(env.codec, [method, ...args]);
      kind.checkSize(key, 'the arguments', sizeOf(call));
      if (run && caller?.idempotencyKey !== undefined)
        throw new InvalidOption(`the calls of ${run.title} take effect once already: leave out idempotencyKey`);
      const nested = run && nestedIn(run.check(), kind, key, method, call);
      const given = nested ? { ...nested.origin, user: caller?.user } : caller && originFor(caller, kind, key);
      const origin = given && pack(env.codec, given);
      if (origin !== undefined) kind.checkSize(key, 'the arguments and the user', sizeOf(call) + sizeOf(origin));
      const begin = (): void => {
        const until = env.elapsed() + kind.limits.timeout;
        this.#begin({ key, call, nested, origin, trace, run, until, timesSent: 0, resolve, reject });
      };
      if (!run) begin();
      else run.confirmed().then(() => running.run(undefined, begin), reject);
    });
  }

  /** Takes an answer from a commit that this process's replica applies. That saves the hop of the reply. */
  overhear([, client, number, , ...answer]: Extract<Effect, { 0: 'answer' }>): void {
    const open = this.#open.get(number);
    if (open?.sentBy === client && this.#overhears) this.#answer(number, open, answer);
  }

  /** A result must not overtake the events of its call. */
  get #overhears(): boolean {
    return this.listening.isEmpty && this.port.appliesSafely(this.shard);
  }

  /** Resolves when the calls so far have ended. Undefined if they have. */
  finished(): Promise<void> | undefined {
    if (this.#open.size === 0 || this.env.isCutOff()) return undefined;
    return new Promise((resolve) => (this.#idle = { last: numbers.get(this.env) ?? 0, resolve }));
  }

  #begin(open: OpenCall): void {
    const number = (numbers.get(this.env) ?? 0) + 1;
    numbers.set(this.env, number);
    if (this.#open.set(number, open).size === 1) this.#lowest = number;
    this.#setAlarm();
    if (this.#connection) this.#send(this.#connection, number, open);
    else this.dial();
  }

  #send(connection: Connection, number: number, open: OpenCall): void {
    open.sentBy = connection.client;
    connection.send([
      number,
      this.#lowest,
      this.#had,
      open.key,
      open.call,
      this.kind.limits.timeout,
      ++open.timesSent,
      Number(this.#overhears),
      open.origin,
      open.trace,
    ] satisfies CallMessage);
  }

  #use(connection: Connection): void {
    this.#connection = connection;
    this.#had = 0;
    connection.onClose = () => {
      this.#full.clear();
      this.listening.use((this.#connection = undefined));
    };
    connection.onMessage = (cells) => {
      const [kind] = cells;
      if (kind === 'result' || kind === 'error') this.#take(cells as ReplyMessage);
      else if (kind === 'full' || kind === 'free') this.#full[kind === 'full' ? 'add' : 'delete'](cells[1] as string);
      else this.listening.take(cells as FromFeed);
    };
    this.listening.use(connection);
    this.#setAlarm();
    for (const [number, open] of this.#open) {
      if (open.answer) continue;
      if ((open.sentBy ?? connection.client) !== connection.client)
        this.#end(number, open, new Error('this node was excluded'));
      else this.#send(connection, number, open);
    }
  }

  #take([kind, number, data, hasEffects]: ReplyMessage): void {
    this.#had += 1;
    const open = this.#open.get(number);
    if (!open) return;
    open.nested?.answered(hasEffects !== 0, this.#release.bind(this, open.nested.origin.id));
    this.#answer(number, open, [kind, data]);
  }

  #release(id: string): void {
    this.#connection?.send(['release', id]);
  }

  #answer(number: number, open: OpenCall, answer: Answer): void {
    if (open.answer) return;
    open.answer = answer;
    this.port.whenWatched(open.key, () => this.#end(number, open));
  }

  #setAlarm(): void {
    this.#cancelAlarm ??= this.env.after(this.kind.limits.timeout, () => this.#expire());
  }

  /** Ends the calls that have timed out. If none is left, it tells the coordinator. */
  #expire(): void {
    this.#cancelAlarm = undefined;
    for (const [number, open] of this.#open) {
      const left = open.until - this.env.elapsed();
      if (left > 0) return void (this.#cancelAlarm = this.env.after(left, () => this.#expire()));
      // a result would promise that the watchers have its effect
      this.#end(number, { ...open, answer: undefined });
    }
    if (this.#connection) this.#connection.send(['rest', (numbers.get(this.env) ?? 0) + 1, this.#had]);
    else this.dial();
  }

  #failAll(error: Error): void {
    this.#cancelAlarm = void this.#cancelAlarm?.();
    for (const [number, open] of this.#open) this.#end(number, open, error);
    this.listening.end(isFault(error) ? error : undefined);
    // the shard may come back with this node's answers, and keeps them until it hears from it
    if (error instanceof ShardLost) this.#setAlarm();
  }

  /** Without an answer or a cause, the call has timed out. */
  #end(number: number, { key, run, nested, answer, sentBy, resolve, reject }: OpenCall, cause?: Error): void {
    if (!this.#open.delete(number)) return;
    nested?.ended();
    if (number === this.#lowest) this.#lowest = this.#open.keys().next().value ?? Infinity;
    if (this.#idle && this.#lowest > this.#idle.last) this.#idle.resolve();
    if (answer?.[0] === 'result') return resolve(unpack(this.env.codec, answer[1]));
    if (answer) return reject(errorOf(unpack(this.env.codec, answer[1]) as Thrown));
    // this process is going, and the next coordinator runs the calling method again
    if (run && !run.end && !run.hasReturned && cause && !isFault(cause))
      return run.signal.addEventListener('abort', () => reject(run.signal.reason));
    const late = this.#connection ? 'its coordinator has not answered' : 'its shard has had no coordinator';
    const why = cause?.message ?? `${late} within ${this.kind.limits.timeout} ms: see explain`;
    // an earlier run may have made it
    const isUnknown = sentBy !== undefined || (nested !== undefined && !nested.origin.isFirst);
    const text = `a call of ${this.kind.title(key)} ${isUnknown ? 'has an unknown outcome' : 'was not made'}: ${why}`;
    reject(new CallFailed(cause ? 'unavailable' : 'timeout', text, isUnknown, cause && { cause }));
  }
}

/** False for an error that only says that this process has left, or was excluded. */
function isFault(error: Error): boolean {
  return error instanceof GroupRefused || error instanceof RequestRefused || error instanceof ShardLost;
}

/** Each repetition is a new attempt, so that the calls of its method that changed nothing run anew. */
function originFor(
  { user, idempotencyKey, fingerprint, isRepetition }: Caller,
  { name, env, limits }: Kind,
  key: string,
): Partial<Origin> {
  if (idempotencyKey === undefined) return { user };
  const id = digestOf(JSON.stringify([name, key, user?.id, idempotencyKey]));
  const digest = typeof fingerprint === 'string' && { digest: digestOf(fingerprint, 12) };
  const [attempt, keep] = [Math.floor(env.now()), limits.rememberFor + 2 * limits.timeout];
  return { user, id, ...digest, attempt, keep, owner: user?.id ?? '', isRepetition };
}

/** A call that a method makes. Throws if its target waits for that method. */
function nestedIn(run: Run, target: Kind, key: string, method: string, call: Packed): NestedCall {
  return (run.calls ??= new NestedCalls(run.runner.kind, run.key, run.title, run.origin)).next(
    target,
    key,
    method,
    call,
  );
}
