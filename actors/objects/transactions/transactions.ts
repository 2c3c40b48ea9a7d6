/** A coordinator's part in transactions: it runs atomic methods until one attempt ends them, and serves other coordinators. */
import type { Connection } from '../../sharding/index.js';
import { pack, unpack } from '../../common/packing.js';
import { assertNever } from '../model/assert.js';
import { encode, type TransactMessage } from '../client/wire.js';
import type { Activation, Coordinator } from '../coordinator/coordinator.js';
import { CallFailed } from '../model/errors.js';
import type { Invocation, JobRunner } from '../coordinator/invocation.js';
import type { Run } from '../run/run.js';
import { claimValues, type Running, type ClaimResult } from '../indexes/ordinary-claims.js';
import type { Value } from '../indexes/unique-values.js';
import { TransactionCoordinator, type RootCall } from './transaction-coordinator.js';
import { Participant, type Start } from './participant.js';
import { Readers } from './catching-up.js';
import { inDoubt, isSameObject, noIntent } from '../replica/records/transactions.js';
import type { Attempt, Inquiry, Message, ObjectId, Visit, VisitReply } from '../replica/records/transactions.js';
import { TransactionContext } from './context.js';

/** The first wait for a lock behind an ordinary method, in milliseconds. */
const firstPatience = 50;
/** The pause after an attempt that has met a full inbox, in milliseconds. */
const fullMillis = 200;

/** Those of one term. */
export class Transactions {
  readonly #coordinator: Coordinator;
  readonly #workplace: TransactionContext;
  readonly #readers: Readers;
  /** By the attempt's id, and by that and the key. */
  readonly #deciders = new Map<string, Running>();
  readonly #participants = new Map<string, Participant>();

  constructor(executor: JobRunner) {
    this.#coordinator = executor.coordinator;
    this.#workplace = new TransactionContext(executor);
    this.#readers = new Readers(this.#workplace, this.#participants);
    this.#coordinator.term.signal.addEventListener('abort', () => {
      for (const decider of this.#deciders.values()) decider.abort();
      for (const participant of this.#participants.values()) participant.leave({ why: 'unlocked' });
    });
  }

  /** Holds the locks of earlier terms, and announces their decisions. Call it before the term takes other work. */
  takeOver(): void {
    const { locks, decisions } = this.#coordinator.rows;
    const context = this.#workplace;
    for (const [key, { attempt, intents }] of locks.range()) this.#join(key, attempt, { patience: Infinity, intents });
    for (const [id, { tips }] of decisions.range()) context.messenger.safely(() => void context.announce(id, tips));
  }

  /** Runs an atomic method as a task of its key. */
  run(activation: Activation, invocation: Invocation, method: string): Promise<void> {
    const lock = this.#workplace.lockOf(activation.key);
    const since = this.#coordinator.env.elapsed();
    const refusal = (): CallFailed | undefined => this.#refusal(activation.key, method, since);
    const call = {
      activation,
      lock,
      invocation,
      refusal,
      caller: invocation.origin.chain?.at(-1)?.[0],
      admits: undefined,
    };
    return lock.host(activation, call, () => this.#attemptAll(call, method));
  }

  /** Claims the unique values of an ordinary run, which keeps its key meanwhile. */
  claim(run: Run, values: readonly Value[], end: (verdict: ClaimResult) => Promise<void> | void): Promise<void> {
    return claimValues(this.#workplace, this.#deciders, run, values, end);
  }

  /** True if a transaction has a key or waits for it. Its runs must then not wait for an inbox (rule B6). */
  isWanted(key: string): boolean {
    return this.#workplace.locks.has(key);
  }

  /** Call it when a task with a caller has joined a key's queue. */
  noteGuest(key: string): void {
    this.#workplace.locks.get(key)?.advance();
  }

  /** Call it when a key's ordinary method has become pinnable. */
  notePinnable(key: string): void {
    this.#workplace.locks.get(key)?.offerPin();
  }

  /** Answers another coordinator. */
  async take(connection: Connection, { number, key, data }: TransactMessage): Promise<void> {
    const { codec } = this.#coordinator.env;
    const reply = await this.#serve(key, unpack(codec, data) as Message);
    if (this.#coordinator.isOver) return;
    this.#workplace.messenger.safely(() =>
      connection.send(encode({ kind: 'transacted', number, data: pack(codec, reply()) })),
    );
  }

  async #attemptAll(call: RootCall, method: string): Promise<void> {
    const { env, type } = this.#coordinator;
    const root = { kind: type.name, key: call.activation.key };
    const since = env.now();
    const epoch = this.#coordinator.term.firstEpoch;
    const { reruns } = this.#coordinator.runtime.report;
    let order: readonly ObjectId[] = [root];
    let patience = firstPatience;
    let isSerial = false;
    while (!this.#coordinator.isOver) {
      const attempt = { id: this.#workplace.freshId(), since, call: call.invocation.origin.id, root, method, epoch };
      const heedsInboxes = this.#mayWait(call, env.now() - since);
      const decider = new TransactionCoordinator(this.#workplace, call, { attempt, patience, isSerial, heedsInboxes });
      this.#deciders.set(attempt.id, decider);
      void decider.begin(call.refusal() ? [root] : order);
      const retreat: Awaited<TransactionCoordinator['ended']> = await decider.ended;
      this.#deciders.delete(attempt.id);
      if (!retreat) return;
      reruns[retreat.why] = (reruns[retreat.why] ?? 0) + 1;
      if (retreat.why === 'full') {
        call.invocation.onWait?.();
        await new Promise<void>((resolve) => env.after(fullMillis, resolve));
      }
      isSerial ||= retreat.why === 'overlap';
      if (retreat.why !== 'blocked') continue;
      const { at } = retreat;
      if (at) order = [at, ...order.filter((place) => !isSameObject(place, at))];
      patience *= 2;
    }
  }

  /** As in rule B6: a key that others may be waiting for does not wait for an inbox, and a letter not for long. */
  #mayWait({ activation, invocation }: RootCall, waited: number): boolean {
    if (activation.awaited > 0 || this.#workplace.executor.backpressure.holdsBackFor(activation.key)) return false;
    return !invocation.origin.root || waited < this.#coordinator.type.limits.timeLimit / 2;
  }

  #refusal(key: string, method: string, since: number): CallFailed | undefined {
    const { env, type } = this.#coordinator;
    const { timeout, timeLimit } = type.limits;
    const millis = Math.max(timeLimit, timeout - timeLimit);
    if (env.elapsed() - since <= millis) return undefined;
    const why = `has waited ${millis} ms for locks or full inboxes, and commits nothing: explain names them`;
    return new CallFailed('busy', `${type.title(key)}.${method} ${why}`);
  }

  /** The result gives the reply, once all so far is confirmed. */
  async #serve(key: string, message: Message): Promise<() => unknown> {
    switch (message.kind) {
      case 'visit': {
        const visited = await this.#visit(key, message);
        return () => visited;
      }
      case 'settle':
        await this.#participants.get(`${message.id} ${key}`)?.settle(message.tip);
        return () => true;
      case 'peek': {
        const isRunning = this.#deciders.has(message.id);
        return () => isRunning;
      }
      case 'catch-up': {
        const obstacle = await this.#readers.serve(message.isForShard ? undefined : key);
        return () => obstacle;
      }
      case 'inquiry': {
        const decider = this.#deciders.get(message.id);
        if (message.wounds) decider?.onWound();
        await decider?.ended;
        return () => this.#decidedTip(message);
      }
      default:
        return assertNever(message);
    }
  }

  #visit(key: string, visit: Visit): Promise<VisitReply> | VisitReply {
    const { attempt, patience, work } = visit;
    const start = { patience, mayPin: work === 'read-rival' };
    const { type } = this.#coordinator;
    if (!isSameObject(attempt.root, { kind: type.name, key }))
      return (this.#participants.get(`${attempt.id} ${key}`) ?? this.#join(key, attempt, start)).visit(visit);
    // only a read comes back to the root, since a call would be a cycle
    const decider = this.#deciders.get(attempt.id);
    return decider instanceof TransactionCoordinator
      ? decider.readBack()
      : { retreat: { why: 'unlocked' }, touched: [] };
  }

  #join(key: string, attempt: Attempt, start: Start): Participant {
    const name = `${attempt.id} ${key}`;
    const participant = new Participant(this.#workplace, key, attempt, start, () => {
      this.#participants.delete(name);
      this.#readers.noteEnd(name);
    });
    this.#participants.set(name, participant);
    return participant;
  }

  /** An attempt that has ended without a decision is aborted (rule Y5). */
  #decidedTip({ id, epoch, about }: Inquiry): string {
    const { rows, term } = this.#coordinator;
    const tips = rows.decisions.get(id)?.tips;
    if (!tips && epoch !== term.firstEpoch) return inDoubt;
    return tips?.find(({ place }) => isSameObject(place, about))?.tip ?? noIntent;
  }
}
