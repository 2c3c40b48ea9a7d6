/** Serves the messages of other coordinators' transactions, and keeps the participants that their visits leave. */
import { pack, unpack } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import type { Delay } from '../client/delays.js';
import { encode, type TransactMessage } from '../client/wire.js';
import type { Task, Work } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Deadline } from '../coordinator/shedding.js';
import { assertNever } from '../model/assert.js';
import {
  type Attempt,
  inDoubt,
  type DelayQuestion,
  type Inquiry,
  isSameObject,
  type Message,
  noIntent,
  type Visit,
  type VisitReply,
} from '../replica/records/transactions.js';
import { Readers } from './catching-up.js';
import type { TransactionContext } from './context.js';
import { Participant, type Start } from './participant.js';

function deadlineIn({ callerTime }: Visit, now: number): Deadline | undefined {
  return (
    callerTime && {
      until: now + callerTime.left,
      millis: callerTime.millis,
      isUnderWay: callerTime.isUnderWay === true,
    }
  );
}

/** Serves the visits of other roots, and answers inquiries about its own. At the end of its term it aborts both. */
export class TransactionServer {
  readonly #coordinator: Coordinator;
  readonly #readers: Readers;
  /** By the attempt's id and the key. */
  readonly #participants = new Map<string, Participant>();

  constructor(private readonly context: TransactionContext) {
    this.#coordinator = context.coordinator;
    this.#readers = new Readers(context, this.#participants);
    this.#coordinator.onEnd(() => {
      for (const attempt of context.attempts.values()) attempt.abort();
      for (const participant of this.#participants.values()) participant.leave({ why: 'unlocked' });
    });
  }

  /** Holds the locks of earlier terms, and announces their decisions. Call it before the term takes other work. */
  takeOver(): void {
    const { context } = this;
    const { locks, decisions } = this.#coordinator.rows;
    if (locks.size + decisions.size === 0) return;
    context.messenger.report.noteUse();
    for (const [key, { attempt, intents }] of locks.range()) this.#join(key, attempt, { patience: Infinity, intents });
    for (const [id, { tips }] of decisions.range()) context.messenger.safely(() => void context.announce(id, tips));
  }

  /** Queues work for which the ordinary method of `caller` waits. It may pass a root that waits for that object (rule Y7). */
  enqueueFor(caller: string, key: string, work: Work, options: Omit<Task, 'work'>): void {
    this.#coordinator.enqueue(key, work, { ...options, awaitedBy: caller });
    this.context.locks.get(key)?.advance();
  }

  /** Answers another coordinator. */
  async take(connection: Connection, { number, key, data }: TransactMessage): Promise<void> {
    const { codec } = this.#coordinator.env;
    const message = unpack(codec, data) as Message | DelayQuestion;
    const send = (reply: unknown): void =>
      connection.send(encode({ kind: 'transacted', number, data: pack(codec, reply) }));
    // nothing relies on this answer, and the cause may be that nothing is confirmed
    if (message.kind === 'delay') return send(await this.#delayAt(key, message.id));
    const reply = await this.#serve(key, message);
    if (!this.#coordinator.isOver) this.context.messenger.safely(() => send(reply()));
  }

  async #delayAt(key: string, attempt: string): Promise<Delay> {
    const participant = this.#participants.get(`${attempt} ${key}`);
    const why = (await participant?.inquire()) ?? this.context.causeOfDelayAt(key);
    return { why, queuedAgo: participant?.queuedAgo };
  }

  /** The result gives the reply, once all so far is confirmed. */
  async #serve(key: string, message: Message): Promise<() => unknown> {
    const { attempts } = this.context;
    switch (message.kind) {
      case 'visit': {
        const visited = await this.#visit(key, message);
        return () => visited;
      }
      case 'settle':
        await this.#participants.get(`${message.id} ${key}`)?.settle(message.tip);
        return () => true;
      case 'peek': {
        const isRunning = attempts.has(message.id);
        return () => isRunning;
      }
      case 'catch-up': {
        const obstacle = await this.#readers.serve(message.isForShard ? undefined : key);
        return () => obstacle;
      }
      case 'inquiry': {
        const attempt = attempts.get(message.id);
        if (message.wounds) attempt?.onWound();
        await attempt?.ended;
        return () => this.#decidedTip(message);
      }
      default:
        return assertNever(message);
    }
  }

  #visit(key: string, visit: Visit): Promise<VisitReply> | VisitReply {
    const { attempt, patience, work } = visit;
    const deadline = deadlineIn(visit, this.#coordinator.env.elapsed());
    const start = { patience, deadline, mayPin: work === 'read-rival' };
    if (!isSameObject(attempt.root, { kind: this.#coordinator.type.name, key })) {
      const participant = this.#participants.get(`${attempt.id} ${key}`) ?? this.#join(key, attempt, start);
      return participant.visit(visit, deadline);
    }
    // only a read comes back to the root, since a call would be a cycle
    return this.context.attempts.get(attempt.id)?.readBack?.() ?? { retreat: { why: 'unlocked' }, touched: [] };
  }

  #join(key: string, attempt: Attempt, start: Start): Participant {
    const name = `${attempt.id} ${key}`;
    const participant = new Participant(this.context, key, attempt, start, () => {
      this.#participants.delete(name);
      this.#readers.noteEnd(name);
    });
    this.#participants.set(name, participant);
    participant.acquire(start);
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
