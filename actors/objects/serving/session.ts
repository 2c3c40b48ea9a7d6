/**
 * A coordinator's part in the calls of one process (rule B2). A caller sends its open calls again to each new
 * coordinator, so a commit holds its answer until the caller has it. A call that a method has made has a memo instead.
 */
import { unpack } from '../../storage/codec/packed.js';
import type { Cells, Connection } from '../../sharding/layer.js';
import { type CallMessage, encode, notToOverhear, type Reply } from '../client/wire.js';
import type { Activation, Task, Work } from '../coordinator/activation.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Deadline } from '../coordinator/shedding.js';
import type { Executor } from '../executor/executor.js';
import { adoptionOf } from '../journal/ending.js';
import { type Answer, errorAnswer } from '../model/answer.js';
import { forUser, methodOf, titleOfMethod } from '../model/describing.js';
import { CallFailed } from '../model/errors.js';
import { isLasting } from '../model/lasting.js';
import { type InnerOrigin, type KeyedOrigin, type Origin, type OriginFields, originIn } from '../model/origin.js';
import type { Effect } from '../replica/records/shard.js';
import type { Ending, Outcome } from '../run/outcome.js';
import type { Transcript } from '../run/transcript.js';
import type { TransactionServer } from '../transactions/server.js';
import type { KeyedCalls, Try } from './keyed-calls.js';
import type { Memos } from './memos.js';
import { ProgressSender } from './progress-sender.js';

/** A call that goes on from its journal, until its end is confirmed. */
export interface Resumption {
  /** Its caller, once that has asked again. */
  waiter: Pick<Try, 'isWaiting' | 'follow' | 'end'> | undefined;
  answer: Answer | undefined;
  transcript: Transcript | undefined;
}

/** What the sessions of one term share. */
export interface Services {
  readonly coordinator: Coordinator;
  readonly executor: Executor;
  readonly transactions: TransactionServer;
  readonly memos: Memos;
  readonly keyedCalls: KeyedCalls;
  readonly backpressure: Backpressure;
  /** By node and number: the calls that go on from their journals. */
  readonly resumed: Map<string, Resumption>;
}

/** The answer of a call without a commit, and its place among the replies. */
interface Unwritten {
  readonly number: number;
  readonly answer: Answer;
  readonly reply: number;
  readonly hasProgress: boolean;
}

/** Replies that only make sure leave together, at multiples of so many milliseconds. */
const spareMillis = 20;

/** The calls of one connection. */
export class Session {
  readonly #coordinator: Coordinator;
  #isClosed = false;
  #lowest = 0;
  /** True if a commit has held an answer since the caller last paused. */
  #hasWritten = false;
  /** The answers that are sent or wait for their round, and those of them that the caller has. */
  #replies = 0;
  #had = 0;
  /** By key. A later commit holds these answers too, or their calls could run again behind it. */
  readonly #unwritten = new Map<string, Unwritten[]>();
  /** Confirmed replies that the caller should have overheard. */
  readonly #spare: Cells[] = [];
  /** By the number of a reply: what to do when the caller has it. */
  readonly #whenHad = new Map<number, () => void>();
  /** By number: the open calls whose replies must tell of progress. One whose progress is lost has no sender. */
  readonly #progress = new Map<number, ProgressSender | undefined>();
  /** By number: those of the open inner calls. */
  readonly #deadlines = new Map<number, Deadline>();
  /** Where an inner call has expired since the close. The caller's next run repeats it, so those behind it must not run first. */
  readonly #cutKeys = new Set<string>();

  constructor(
    private readonly services: Services,
    private readonly connection: Connection,
  ) {
    this.#coordinator = services.coordinator;
  }

  /** Answers a call, now or after its run. */
  take(message: CallMessage): void {
    const { number, key, call, timesSent } = message;
    const { rows, env } = this.#coordinator;
    const { client } = this.connection;
    this.#lowest = message.lowest;
    if (message.had > this.#had) this.#forget(message.had);
    const now = env.elapsed();
    const until = now + message.timeout;
    const origin = this.#originOf(message);
    const resumption = timesSent > 1 ? this.services.resumed.get(`${client}:${number}`) : undefined;
    const known = rows.answers.get(client, number) ?? resumption?.answer;
    if (known) return this.#repeat(message, known, until, origin);
    if (resumption) {
      resumption.waiter = this.#waiterFor(message, until);
      if (resumption.transcript) resumption.waiter.follow(resumption.transcript);
      return;
    }
    if (origin.kind === 'inner') return this.#takeInner(message, origin, now);
    const { keyedCalls, transactions, backpressure } = this.services;
    const deadline = { until, millis: message.timeout };
    const keyed = origin.kind === 'keyed' ? this.#tryOf(message, origin, deadline) : undefined;
    if (keyed && keyedCalls.join(keyed)) return;
    const excess = this.#whyCrowded(key) ?? backpressure.whyRefused(key, call);
    if (excess !== undefined) {
      const busy = this.#busy(message, origin, excess, keyed && keyedCalls.mayHaveRun(keyed.origin));
      return this.#endUnwritten(key, number, errorAnswer(env.codec, busy));
    }
    if (keyed) return keyedCalls.enqueue(key, keyed);
    const work: Work = (activation) => this.#run(activation, message, origin, deadline);
    const refuse: Task['refuse'] = (_, why) =>
      this.#endUnwritten(key, number, errorAnswer(env.codec, this.#shed(message, origin, why)));
    if (origin.kind === 'stray') transactions.enqueueFor('', key, work, { deadline, refuse });
    else this.#coordinator.enqueue(key, work, { deadline, refuse });
  }

  /** The method that has made this call has ended without its answer. So nobody would hear of a refusal. */
  lift(number: number): void {
    const deadline = this.#deadlines.get(number);
    if (deadline) deadline.isLifted = true;
  }

  /** The connection has ended. A later run may ask for the outcome of an inner call, and has a time of its own. */
  close(): void {
    this.#isClosed = true;
    for (const number of this.#deadlines.keys()) this.lift(number);
  }

  /** The caller has `had` so many answers, waits for no number below `lowest`, and has paused. */
  rest(lowest: number, had: number): void {
    const { client } = this.connection;
    this.#forget(had);
    this.#unwritten.clear();
    if (this.#hasWritten || this.#coordinator.rows.sessions.get(client))
      this.#coordinator.stageForShard({ kind: 'forget', client, lowest });
    this.#lowest = lowest;
    this.#hasWritten = false;
  }

  /** A call that brings no id gets one from its node and its number. */
  #originOf({ origin, number, timeout, timesSent, trace }: CallMessage): Origin {
    const given = origin === undefined ? undefined : (unpack(this.#coordinator.env.codec, origin) as OriginFields);
    const isFirst = timesSent === 1;
    const own = { id: `${this.connection.client}:${number}`, keep: 2 * timeout, isFirst, trace };
    if (given?.id === undefined) return originIn(Object.assign(own, given));
    const whole = originIn(Object.assign(own, given, { isFirst: given.isFirst && isFirst, trace }));
    const { type } = this.#coordinator;
    // a caller may not know that the objects are durable
    return isLasting(type, whole) ? { ...whole, keep: Math.max(whole.keep, type.lasting.millis + 2 * timeout) } : whole;
  }

  #run(activation: Activation, message: CallMessage, origin: Origin, deadline: Deadline): Promise<void> | void {
    const { until } = deadline;
    const coordinator = this.#coordinator;
    // its caller has timed out
    if (coordinator.env.elapsed() > until) return;
    const { number, call } = message;
    const { client } = this.connection;
    return this.services.executor.run(activation, {
      call,
      origin,
      deadline,
      source: { kind: 'session', client, number },
      beforeJournal: this.#stageUnwritten,
      hasCaller: () => this.#isWaiting(number, until),
      onStream: (transcript) => this.#follow(message, until, transcript),
      end: (ending) => this.#ended(activation, message, ending),
    });
  }

  #ended(activation: Activation, message: CallMessage, ending: Ending): void {
    if (ending.verdict === 'held') return this.#reply(message.number, ending);
    if (ending.release) this.#whenHad.set(this.#replies, ending.release);
    this.#end(activation, message, ending);
  }

  #repeat(message: CallMessage, answer: Answer, until: number, origin: Origin): void {
    const { key, number } = message;
    const { coordinator, executor } = this.services;
    const { id } = origin;
    const isOwn = origin.kind !== 'keyed' && origin.kind !== 'inner';
    const keep = isOwn ? 0 : origin.keep;
    const adoption = (): Effect[] => adoptionOf(executor.journals.get(id), { id, keep });
    // if the journal has to be fetched, the task takes its place among the key's calls now
    if (coordinator.load(adoption, () => adoption().length > 0) !== false)
      coordinator.enqueue(key, (activation) =>
        coordinator.load(adoption, () => coordinator.stage(activation, adoption())),
      );
    // another try with the same key may have run since, so only this call's own run is sure to fit the answer
    const resumed = this.services.resumed.get(`${this.connection.client}:${number}`);
    this.#follow(message, until, isOwn ? executor.transcripts.get(id) : resumed?.transcript);
    this.#reply(number, { answer });
  }

  #follow(message: CallMessage, until: number, transcript: Transcript | undefined): void {
    if (message.progressAfter === undefined) return;
    // an atomic method may run again
    this.#progress.get(message.number)?.stop();
    const isWaiting = (): boolean => this.#isWaiting(message.number, until);
    const sender =
      transcript && new ProgressSender(this.#coordinator.env, this.connection, message, transcript, isWaiting);
    this.#progress.set(message.number, sender);
  }

  #isWaiting(number: number, until: number): boolean {
    return !this.#isClosed && number >= this.#lowest && this.#coordinator.env.elapsed() <= until;
  }

  #waiterFor(message: CallMessage, until: number): Pick<Try, 'isWaiting' | 'follow' | 'end'> {
    return {
      isWaiting: () => this.#isWaiting(message.number, until),
      follow: (transcript) => this.#follow(message, until, transcript),
      end: (activation, outcome) => this.#end(activation, message, outcome),
    };
  }

  #tryOf(message: CallMessage, origin: KeyedOrigin, deadline: Deadline): Try {
    const { call, number } = message;
    const { isWaiting, follow, end } = this.#waiterFor(message, deadline.until);
    return {
      call,
      origin,
      client: this.connection.client,
      number,
      deadline,
      refusal: (why, mayHaveRun) =>
        errorAnswer(this.#coordinator.env.codec, this.#shed(message, origin, why, mayHaveRun)),
      isWaiting,
      follow,
      beforeJournal: this.#stageUnwritten,
      end,
    };
  }

  /** Only a call that tells its time may be refused. Of any other, an earlier run may have sent a copy that commits. */
  #takeInner(message: CallMessage, origin: InnerOrigin, now: number): void {
    const { number, key, call, timeout, timeLeft } = message;
    const { coordinator, transactions, memos } = this.services;
    const millis = Math.min(timeLeft ?? 0, timeout);
    const deadline = timeLeft === undefined ? undefined : { until: now + millis, millis };
    if (deadline) this.#deadlines.set(number, deadline);
    const work = (activation: Activation, whyShed?: string): Promise<void> | void => {
      const leave = (): void => {
        activation.endInnerCall();
        this.#deadlines.delete(number);
      };
      const end = (reply: Reply, effects: readonly Effect[]): void => {
        leave();
        if (effects.length > 0) this.#stageUnwritten(activation);
        coordinator.stage(activation, effects);
        this.#reply(number, reply);
      };
      const isLate = coordinator.env.elapsed() > now + timeout;
      if (isLate && this.#isClosed) this.#cutKeys.add(key);
      if (isLate || this.#cutKeys.has(key)) return leave();
      const refusal = whyShed === undefined ? undefined : this.#shed.bind(this, message, origin, whyShed);
      return memos.take(activation, { call, origin, deadline, refusal, beforeJournal: this.#stageUnwritten, end });
    };
    const options = { deadline, refuse: work, isRefusableNow: () => memos.isCached(origin), isInner: true };
    transactions.enqueueFor(origin.chain.at(-1)?.[0] ?? '', key, work, options);
  }

  /** The error of a call that its queue has shed. */
  #shed(message: CallMessage, origin: Origin, why: string, mayHaveRun = false): CallFailed {
    const { pauses, type } = this.#coordinator;
    const cause = this.services.executor.transactionContext.causeOfDelayAt(message.key);
    const causes = [why, cause, pauses?.within(type.limits.timeLimit)];
    return this.#busy(message, origin, causes.filter(Boolean).join('; '), mayHaveRun);
  }

  #busy({ key, call }: CallMessage, { user }: Origin, why: string, mayHaveRun = false): CallFailed {
    const { env, type } = this.#coordinator;
    const title = `the call of ${titleOfMethod(type, key, methodOf(env.codec, call))}${forUser(user)}`;
    const end = mayHaveRun ? `was not made again, but an earlier try may have had its effect` : 'was not made';
    return new CallFailed('busy', `${type.title(key)} is busy: ${why}. So ${title} ${end}`, mayHaveRun);
  }

  #whyCrowded(key: string): string | undefined {
    const { activations, type } = this.#coordinator;
    const { callsMax } = type.limits;
    const waiting = activations.get(key)?.tasks.length ?? 0;
    return waiting >= callsMax ? `${callsMax} calls wait; try again later, or raise callsMax` : undefined;
  }

  #end(activation: Activation, { key, number, overhears }: CallMessage, { answer, effects }: Outcome): void {
    if (effects.length === 0) return this.#endUnwritten(key, number, answer);
    this.#stageUnwritten(activation);
    const hasProgress = this.#progress.has(number);
    this.#coordinator.stage(activation, [...effects, ...this.#keeping(number, answer, hasProgress)]);
    this.#reply(number, { answer }, overhears && !hasProgress);
  }

  #endUnwritten(key: string, number: number, answer: Answer): void {
    const unwritten = this.#takeUnwritten(key);
    unwritten.push({ number, answer, reply: this.#replies, hasProgress: this.#progress.has(number) });
    this.#unwritten.set(key, unwritten);
    this.#reply(number, { answer });
  }

  /** The effects that keep an answer, unless its caller has timed out. */
  #keeping(number: number, answer: Answer, hasProgress: boolean): Effect[] {
    if (number < this.#lowest) return [];
    this.#hasWritten = true;
    const { client } = this.connection;
    if (!hasProgress) return [{ kind: 'answer', client, number, lowest: this.#lowest, answer }];
    return [
      { kind: 'forget', client, lowest: this.#lowest },
      { kind: 'answer', client, number, lowest: notToOverhear, answer },
    ];
  }

  readonly #stageUnwritten = (activation: Activation): void => {
    if (this.#unwritten.size === 0) return;
    for (const { number, answer, hasProgress } of this.#takeUnwritten(activation.key))
      this.#coordinator.stage(activation, this.#keeping(number, answer, hasProgress));
  };

  #takeUnwritten(key: string): Unwritten[] {
    const unwritten = this.#unwritten.get(key) ?? [];
    while ((unwritten[0]?.reply ?? Infinity) < this.#had) unwritten.shift();
    this.#unwritten.delete(key);
    return unwritten;
  }

  #reply(number: number, reply: Reply, isSpare = false): void {
    const coordinator = this.#coordinator;
    const sender = this.#progress.get(number);
    if (this.#progress.delete(number)) reply = { ...reply, progressEnd: sender?.finish() ?? '' };
    this.#replies += 1;
    coordinator.whenConfirmed(() => {
      const waiting = this.#spare.push(encode({ kind: 'reply', number, reply }));
      if (!isSpare) this.#flush();
      else if (waiting === 1)
        coordinator.env.after(spareMillis - (coordinator.env.elapsed() % spareMillis), this.#flush);
    });
  }

  readonly #flush = (): void => {
    for (const reply of this.#spare.splice(0)) this.connection.send(reply);
  };

  #forget(had: number): void {
    this.#had = had;
    for (const [key, answers] of this.#unwritten) {
      if ((answers.at(-1)?.reply ?? 0) >= had) break;
      this.#unwritten.delete(key);
    }
    for (const [reply, then] of this.#whenHad) {
      if (reply >= had) break;
      this.#whenHad.delete(reply);
      then();
    }
  }
}
