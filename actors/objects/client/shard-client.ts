/** A process's calls to the objects of one shard. It sends the open ones, in their order, to each new coordinator. */
import { type FullEnvironment, GroupRefused, RequestRefused, ShardLost } from '../../groups/api/index.js';
import { isOfClosedShard } from '../../groups/errors/closed-shards.js';
import { type Packed, unpack } from '../../storage/codec/packed.js';
import type { Connection, LayerPort } from '../../sharding/layer.js';
import { assertNever } from '../model/assert.js';
import type { ObjectType } from '../model/definition.js';
import { cut, forUser, methodOf } from '../model/describing.js';
import { CallFailed } from '../model/errors.js';
import type { OriginFields } from '../model/origin.js';
import type { EffectOf } from '../replica/records/shard.js';
import { type Delay, DelayQuestions } from './delays.js';
import type { FromFeed } from './event-wire.js';
import type { ProgressReader } from './progress-reader.js';
import { QueryClient } from './query-client.js';
import { Subscriptions } from './subscriptions.js';
import { decodeToClient, encode, notToOverhear, type Reply, type ToClient } from './wire.js';

/** The answer to a roll call covers about so many open calls. */
const openToldMax = 100;

/** When this share of a call's time is left, it asks what keeps that call, and so many of those behind it. */
const asking = { share: 1 / 10, callsMax: 16 };

/** A call to make. */
export interface Request {
  readonly key: string;
  readonly call: Packed;
  readonly origin: Packed | undefined;
  readonly trace?: Uint8Array | undefined;
  /** True if an earlier run may have made it. */
  readonly isRepeated?: boolean;
  /** True if `call` is a message of a transaction. */
  readonly isOfTransaction?: boolean;
  readonly reader?: ProgressReader | undefined;
  /** See `CallMessage.timeLeft`. */
  readonly timeLeft?: number | undefined;
}

interface OpenCall {
  readonly request: Request;
  readonly until: number;
  readonly resolve: (reply: Reply) => void;
  readonly reject: (error: CallFailed) => void;
  /** The incarnation of this node that has sent it. */
  sentBy: string | undefined;
  timesSent: number;
  /** That of its request, until it is sent or lifted. A later coordinator may find it begun. */
  timeLeft: number | undefined;
  /** Set while it only waits for this process's watchers. */
  reply: Reply | undefined;
  /** Who waits for its end, beside its caller. */
  followers?: (() => void)[];
  /** Set once the coordinator has been asked what keeps it, and then with its answer. */
  delay?: Partial<Delay> | undefined;
}

/** The number of a system's last call. With the node's id it makes `ctx.id`. */
export interface CallCounter {
  last: number;
}

/** The calls and the subscriptions to events, for one shard. */
export class ShardClient {
  readonly subscriptions: Subscriptions;
  readonly dial: () => void;
  readonly #open = new Map<number, OpenCall>();
  /** The keys whose inboxes are full, as far as the coordinator has said. */
  readonly #full = new Set<string>();
  #lowest = 0;
  /** The answers that have come over the connection. */
  #had = 0;
  #connection: Connection | undefined;
  #queries: QueryClient | undefined;
  #delays: DelayQuestions | undefined;
  #cancelAlarm: (() => void) | undefined;
  #idle: { readonly last: number; readonly resolve: () => void } | undefined;

  constructor(
    readonly env: FullEnvironment,
    readonly type: ObjectType,
    readonly port: LayerPort,
    private readonly shard: number,
    private readonly counter: CallCounter,
  ) {
    this.subscriptions = new Subscriptions(type);
    this.dial = port.dialer(
      shard,
      (connection) => this.#use(connection),
      (error) => this.#failAll(error),
    );
  }

  /** Made at their first use. */
  get queries(): QueryClient {
    this.#queries ??= new QueryClient(this.env, this.dial, this.#connection);
    return this.#queries;
  }

  /** The key of the oldest open call. */
  get oldestKey(): string | undefined {
    return this.#open.get(this.#lowest)?.request.key;
  }

  /** True if a key's inbox is known to be full. From the first call on, the coordinator says so. */
  isFull(key: string): boolean {
    if (!this.#connection) this.dial();
    return this.#full.has(key);
  }

  /** Makes a call, and gives its number. Calls `reject` only if no coordinator has answered. */
  begin(request: Request, resolve: OpenCall['resolve'], reject: OpenCall['reject']): number {
    const until = this.env.elapsed() + this.type.limits.timeout;
    const { timeLeft } = request;
    const open = { request, until, resolve, reject, sentBy: undefined, timesSent: 0, timeLeft, reply: undefined };
    this.counter.last += 1;
    const number = this.counter.last;
    if (this.#open.set(number, open).size === 1) this.#lowest = number;
    this.#setAlarm();
    if (this.#connection) this.#send(this.#connection, number, open);
    else this.dial();
    return number;
  }

  /** As {@link begin}. Never rejects. */
  request(request: Request): Promise<Reply | CallFailed> {
    return new Promise((resolve) => void this.begin(request, resolve, resolve));
  }

  /** Takes back the `timeLeft` of an open call. */
  lift(number: number): void {
    const open = this.#open.get(number);
    if (!open || open.reply) return;
    open.timeLeft = undefined;
    this.#connection?.send(encode({ kind: 'lift', number }));
  }

  /** Asks what keeps the calls of a key waiting, or the visits of this attempt. Never rejects. */
  async delayAt(key: string, attempt = ''): Promise<Delay | undefined> {
    if (!this.#connection) return { why: `the shard of ${this.type.title(key)} has no coordinator` };
    this.#delays ??= new DelayQuestions(this.env.codec);
    return this.#delays.ask(this.#connection, key, attempt);
  }

  /** Lets the coordinator drop the memo of an inner call. If it does not hear this, the memo expires. */
  release(id: string, ticket?: number): void {
    this.#connection?.send(encode({ kind: 'release', id, ticket }));
  }

  /** Takes an answer from a commit that this process's replica applies. That saves the hop of the reply. */
  overhear(effect: EffectOf<'answer'>): void {
    if (effect.lowest === notToOverhear) return;
    const open = this.#open.get(effect.number);
    if (open?.sentBy === effect.client && this.#overhears) this.#answer(effect.number, effect);
  }

  /** A result must not overtake the events of its call. */
  get #overhears(): boolean {
    return this.subscriptions.isEmpty && this.port.appliesSafely(this.shard);
  }

  /** Resolves when the calls so far have ended. Undefined if they have. */
  finished(): Promise<void> | undefined {
    if (this.#open.size === 0) return undefined;
    return new Promise((resolve) => {
      this.#idle = { last: this.counter.last, resolve };
    });
  }

  /** Resolves when the last call so far of one key has ended. Undefined if it has. */
  endOfCallsTo(key: string): Promise<void> | undefined {
    const last = [...this.#open.values()].findLast(({ request }) => request.key === key && !request.isOfTransaction);
    if (!last) return undefined;
    last.followers ??= [];
    return new Promise((resolve) => last.followers?.push(resolve));
  }

  #send(connection: Connection, number: number, open: OpenCall): void {
    const { key, call, origin, trace } = open.request;
    open.sentBy = connection.client;
    open.timesSent += 1;
    if (open.request.isOfTransaction) return connection.send(encode({ kind: 'transact', number, key, data: call }));
    connection.send(
      encode({
        kind: 'call',
        number,
        lowest: this.#lowest,
        had: this.#had,
        key,
        call,
        timeout: this.type.limits.timeout,
        timesSent: open.timesSent,
        overhears: this.#overhears,
        origin,
        trace,
        progressAfter: open.request.reader?.after,
        timeLeft: open.timeLeft,
      }),
    );
    open.timeLeft = undefined;
  }

  #use(connection: Connection): void {
    this.#connection = connection;
    this.#had = 0;
    connection.onClose = () => {
      this.#full.clear();
      this.#delays?.end();
      this.#connection = undefined;
      this.subscriptions.use(undefined);
      this.#queries?.use(undefined);
    };
    connection.onMessage = (cells) => this.#take(decodeToClient(cells));
    this.subscriptions.use(connection);
    this.#queries?.use(connection);
    this.#setAlarm();
    for (const [number, open] of this.#open) {
      if (open.reply) continue;
      const isSameNode = (open.sentBy ?? connection.client) === connection.client;
      if (isSameNode) this.#send(connection, number, open);
      else this.#end(number, open, new Error('this node was excluded'));
    }
  }

  #take(message: ToClient | FromFeed): void {
    switch (message.kind) {
      case 'reply':
        this.#had += 1;
        return this.#answer(message.number, message.reply);
      case 'transacted':
        if (message.number < 0) return this.#delays?.take(message.number, message.data);
        return this.#answer(message.number, { answer: ['result', message.data] });
      case 'progress':
        return this.#open.get(message.number)?.request.reader?.take(message.cursor, message.value);
      case 'index':
        return this.queries.take(message);
      case 'roll-call':
        return this.#tellOpenCalls();
      case 'full':
        return void this.#full.add(message.key);
      case 'free':
        return void this.#full.delete(message.key);
      case 'event':
      case 'gap':
      case 'live':
      case 'all':
      case 'past':
      case 'recalled':
        return this.subscriptions.take(message);
      default:
        return assertNever(message);
    }
  }

  #tellOpenCalls(): void {
    const open: number[] = [];
    for (const [number, { reply }] of this.#open) if (!reply && open.push(number) > openToldMax) break;
    const below = open[openToldMax] ?? this.counter.last + 1;
    this.#connection?.send(encode({ kind: 'awaiting', below, open }));
  }

  #answer(number: number, reply: Reply): void {
    const open = this.#open.get(number);
    if (!open || open.reply) return;
    open.reply = reply;
    // the watchers wait for the transaction
    if (open.request.isOfTransaction) return this.#end(number, open);
    this.port.whenWatched(open.request.key, () => this.#end(number, open));
  }

  #setAlarm(millis = (1 - asking.share) * this.type.limits.timeout): void {
    this.#cancelAlarm ??= this.env.after(millis, () => this.#expire());
  }

  /** Ends the calls that have timed out. If none is left, it tells the coordinator. */
  #expire(): void {
    this.#cancelAlarm = undefined;
    for (const [number, open] of this.#open) {
      const left = open.until - this.env.elapsed();
      const untilAsking = left - asking.share * this.type.limits.timeout;
      if (untilAsking >= 1) return this.#setAlarm(untilAsking);
      if (left > 0 && !open.delay) this.#askForDelays();
      if (left > 0) return this.#setAlarm(left);
      // a result would promise that the watchers have its effect
      this.#end(number, { ...open, reply: undefined });
    }
    if (!this.#connection) return this.dial();
    this.#connection.send(encode({ kind: 'rest', lowest: this.counter.last + 1, had: this.#had }));
  }

  #askForDelays(): void {
    const asked = new Map<string, Promise<Delay | undefined>>();
    const until = this.env.elapsed() + 2 * asking.share * this.type.limits.timeout;
    let calls = 0;
    for (const open of this.#open.values()) {
      const { key, isOfTransaction } = open.request;
      if (open.until > until || ++calls > asking.callsMax) return;
      open.delay = {};
      // its run asks by itself
      if (isOfTransaction || open.reply || !this.#connection) continue;
      const delay = asked.get(key) ?? this.delayAt(key);
      asked.set(key, delay);
      void delay.then((found) => {
        open.delay = found ?? {};
      });
    }
  }

  #failAll(error: Error): void {
    this.#cancelAlarm?.();
    this.#cancelAlarm = undefined;
    for (const [number, open] of this.#open) this.#end(number, open, error);
    this.subscriptions.end(isFault(error) ? error : undefined);
    this.#queries?.end(error, isFault(error));
    // the shard may come back with this node's answers, and keeps them until it hears from it
    if (error instanceof ShardLost || isOfClosedShard(error)) this.#setAlarm();
  }

  #noteOnMethod({ call, origin, isOfTransaction }: Request): string {
    const { codec } = this.env;
    const method = isOfTransaction ? '' : methodOf(codec, call);
    const { user } = (origin === undefined ? {} : unpack(codec, origin)) as OriginFields;
    return method && ` (the method '${cut(this.type.names.present(method), 80)}'${forUser(user)})`;
  }

  /** Without a reply or a cause, the call has timed out. */
  #end(number: number, open: OpenCall, cause?: Error): void {
    const { request, reply, sentBy, resolve, reject, followers, delay } = open;
    if (!this.#open.delete(number)) return;
    if (number === this.#lowest) this.#lowest = this.#open.keys().next().value ?? Infinity;
    if (this.#idle && this.#lowest > this.#idle.last) this.#idle.resolve();
    followers?.forEach((each) => each());
    if (reply) return resolve(reply);
    const late = this.#connection ? 'its coordinator has not answered' : 'its shard has had no coordinator';
    const remedy = request.reader?.after ? 'the whole stream counts, so raise timeout, or see explain' : 'see explain';
    const why =
      cause?.message ?? `${late} within ${this.type.limits.timeout} ms: ${delay?.why ? `${delay.why}; ` : ''}${remedy}`;
    const isUnknown = sentBy !== undefined || request.isRepeated === true;
    const outcome = isUnknown ? 'has an unknown outcome' : 'was not made';
    // a cause is the same for all methods, and may end with a command to copy
    const note = cause ? '' : this.#noteOnMethod(request);
    const text = `a call of ${this.type.title(request.key)} ${outcome}: ${why}${note}`;
    reject(new CallFailed(cause ? 'unavailable' : 'timeout', text, isUnknown, cause && { cause }));
  }
}

/** False for an error that only says that this process has left, or was excluded. */
function isFault(error: unknown): boolean {
  return error instanceof GroupRefused || error instanceof RequestRefused || error instanceof ShardLost;
}

/** True if a call has failed only because this process is going. */
export function isDeparture(reply: Reply | CallFailed): boolean {
  return reply instanceof CallFailed && reply.cause !== undefined && !isFault(reply.cause);
}
