/**
 * The calls with an idempotency key (rule B7). The tries of one call that meet at a coordinator share a *flight*: one
 * place in the key's queue, one run and one answer.
 */
import { type Packed, sizeOf } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { tooManyRemembered } from '../coordinator/quota.js';
import type { Deadline } from '../coordinator/shedding.js';
import type { Executor } from '../executor/executor.js';
import { adoptionOf } from '../journal/ending.js';
import { type Answer, dataIn, errorIn, isError, isTransient } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import { type KeyedOrigin, unpackOrigin } from '../model/origin.js';
import { isEffective, type JournalRecord, unseenAmong } from '../replica/records/journals.js';
import type { Effect } from '../replica/records/shard.js';
import type { Later } from '../replica/rows/rows.js';
import { type Ending, failure, type Outcome } from '../run/outcome.js';
import type { Transcript } from '../run/transcript.js';
import { fingerprintOf, type Receipts } from './receipts.js';

/**
 * A client gives up a try that takes long, and the answer may come before its next. So the answers of flights that have
 * taken so many milliseconds stay for a while, up to so many bytes, even without a receipt.
 */
const slow = { millis: 1000, bytesMax: 1024 * 1024 };

/** One try of a call. */
export interface Try {
  readonly call: Packed;
  readonly origin: KeyedOrigin;
  /** The node that waits for the answer, and its number for the try. */
  readonly client: string;
  readonly number: number;
  /** Both are missing for a call that goes on from its journal. See `Task.refuse`. */
  readonly deadline?: Deadline;
  readonly refusal?: (why: string, mayHaveRun: boolean) => Answer;
  /** False once that node has timed out or gone. */
  readonly isWaiting: () => boolean;
  /** See `Invocation.beforeJournal`. */
  readonly beforeJournal?: (activation: Activation) => void;
  /** Sends the progress of the run whose answer it will get. Undefined says that nothing is known of that run. */
  readonly follow: (transcript: Transcript | undefined) => void;
  /** Stages the effects, and sends the answer when they are confirmed. */
  readonly end: (activation: Activation, outcome: Outcome) => void;
}

interface Flight {
  readonly first: Try;
  readonly tries: Try[];
  /** True once it is known to have no receipt. */
  isNew?: boolean;
  readonly fingerprint: string;
  readonly since: number;
  /** Set once its run streams. */
  transcript?: Transcript;
}

/** The answer of a slow flight. */
interface SlowAnswer {
  readonly key: string;
  readonly fingerprint: string;
  readonly answer: Answer;
  hasOutlived: boolean;
}

/** The calls with idempotency keys in one term. */
export class KeyedCalls {
  readonly #coordinator: Coordinator;
  readonly #flights = new Map<string, Flight>();
  readonly #slow = new Map<string, SlowAnswer>();
  #slowBytes = 0;

  constructor(
    private readonly executor: Executor,
    private readonly receipts: Receipts,
  ) {
    this.#coordinator = executor.coordinator;
  }

  /** Lets a try share the flight of an earlier one. False if there is none. */
  join(next: Try): boolean {
    const flight = this.#flights.get(next.origin.id);
    if (!flight || flight.fingerprint !== fingerprintOf(next.call, next.origin)) return false;
    flight.tries.push(next);
    if (flight.transcript) next.follow(flight.transcript);
    return true;
  }

  /** Begins a flight. */
  enqueue(key: string, first: Try): void {
    const fingerprint = fingerprintOf(first.call, first.origin);
    const flight: Flight = { first, tries: [first], fingerprint, since: this.#coordinator.env.elapsed() };
    if (!this.#flights.has(first.origin.id)) this.#flights.set(first.origin.id, flight);
    const { origin, deadline } = first;
    const begin = (activation: Activation, whyShed?: string): Promise<void> | void =>
      this.#withRows(origin, () => this.#begin(activation, flight, whyShed));
    this.#coordinator.enqueue(key, begin, {
      deadline,
      refuse: begin,
      isRefusableNow: () => this.#withRows(origin, () => true) === true,
    });
  }

  /** False if it is certain, without the disk, that no other try has had an effect or will. */
  mayHaveRun(origin: KeyedOrigin): boolean {
    const hasRun = (): boolean => Boolean(this.receipts.find(origin) ?? this.executor.journals.get(origin.id));
    return this.#flights.has(origin.id) || this.#withRows(origin, hasRun) !== false;
  }

  /** Call it when the removal of an object is staged. The replicas know nothing of the slow answers. */
  noteRemoval(key: string): void {
    for (const kept of this.#slow.values()) if (kept.key === key) kept.hasOutlived = true;
  }

  #withRows<Result>(origin: KeyedOrigin, then: () => Later<Result>): Later<Result | undefined> {
    const read = (): void => {
      this.executor.journals.get(origin.id);
      this.receipts.readFor(origin);
    };
    return this.#coordinator.load(read, then);
  }

  /** A call that its queue has shed still gets the answer of an earlier try. */
  #begin(activation: Activation, flight: Flight, whyShed: string | undefined): Promise<void> | void {
    const coordinator = this.#coordinator;
    const { origin } = flight.first;
    const journal = this.executor.journals.get(origin.id);
    if (journal && !journal.failure) return this.#runUnlessShed(activation, flight, whyShed, true);
    if (!flight.tries.some(({ isWaiting }) => isWaiting())) return this.#forget(flight);
    const receipt = this.receipts.find(origin);
    flight.isNew = !receipt;
    const bound = receipt?.digest ?? (journal && hasLastingStep(journal) ? this.#fingerprintIn(journal) : undefined);
    if (bound !== undefined && bound !== flight.fingerprint) {
      const why = `another call of ${coordinator.type.title(activation.key)} has had this idempotency key`;
      const conflict = new CallFailed('conflict', `${why}: give each call its own`);
      return this.#answer(activation, flight, failure(coordinator.type, conflict));
    }
    const known = receipt?.answer ?? this.#unheardAnswer(flight, journal);
    if (known) {
      for (const each of flight.tries) each.follow(this.executor.transcripts.get(origin.id));
      const outcome = { answer: known, effects: adoptionOf(journal, origin) };
      if (receipt) return this.#answer(activation, flight, outcome);
      const { hasOutlived = false } = journal ?? this.#slow.get(origin.id) ?? {};
      if (hasOutlived) outcome.effects.push({ kind: 'outlived', id: origin.id });
      return this.#end(activation, flight, { ...outcome, verdict: 'none', hasOutlived });
    }
    const barred = this.receipts.barred(activation.key, origin);
    if (barred) return this.#answer(activation, flight, barred);
    const full = journal ? undefined : this.receipts.whyFull(origin);
    if (full === undefined) return this.#runUnlessShed(activation, flight, whyShed, journal !== undefined);
    return this.#answer(activation, flight, this.receipts.refusal(activation.key, origin, full));
  }

  #runUnlessShed(
    activation: Activation,
    flight: Flight,
    whyShed: string | undefined,
    hasJournal: boolean,
  ): Promise<void> | void {
    const answer = whyShed === undefined ? undefined : flight.first.refusal?.(whyShed, hasJournal);
    return answer ? this.#answer(activation, flight, { answer, effects: [] }) : this.#run(activation, flight);
  }

  #fingerprintIn({ head }: JournalRecord): string {
    return fingerprintOf(head.call, unpackOrigin(this.#coordinator.env.codec, head.origin) as KeyedOrigin);
  }

  /** The answer of an earlier try without a receipt, for a caller who has not had it. */
  #unheardAnswer({ first, tries, fingerprint }: Flight, journal: JournalRecord | undefined): Answer | undefined {
    const { codec } = this.#coordinator.env;
    const late = this.#slow.get(first.origin.id);
    if (!late && !journal) return undefined;
    // a caller who has had the error asks for a retry
    if (journal?.orphan === undefined && !tries.some(({ origin }) => origin.isRepetition)) return undefined;
    const earlier = journal && {
      fingerprint: this.#fingerprintIn(journal),
      answer: journal.failure?.answer,
    };
    const { answer, fingerprint: known } = earlier ?? late ?? {};
    return answer && known === fingerprint && !isTransient(codec, answer) ? answer : undefined;
  }

  #run(activation: Activation, flight: Flight): Promise<void> | void {
    const { call, origin, client, number, deadline } = flight.first;
    return this.executor.run(activation, {
      call,
      origin,
      deadline,
      source: { kind: 'key', client, number },
      beforeJournal: () => flight.tries.forEach((each) => each.beforeJournal?.(activation)),
      hasCaller: () => flight.tries.some(({ isWaiting }) => isWaiting()),
      onStream: (transcript) => {
        flight.transcript = transcript;
        for (const each of flight.tries) each.follow(transcript);
      },
      end: (ending) => this.#end(activation, flight, ending),
    });
  }

  #end(activation: Activation, flight: Flight, ending: Ending): void {
    const coordinator = this.#coordinator;
    const { answer, effects, verdict, release } = ending;
    const { call, origin } = flight.first;
    const hasCommitted = isError(answer) ? ending.isSpent === true : verdict === 'done';
    const stage = (all: readonly Effect[]): void => this.#answer(activation, flight, { answer, effects: all });
    // an earlier try must not commit behind this answer; but after the library's own refusals the caller tries again
    const isRepeated = flight.tries.some((each) => each.origin.isRepetition);
    if (!hasCommitted && (!isRepeated || errorIn(coordinator.env.codec, answer) instanceof CallFailed)) {
      stage(effects);
      this.#keepIfSlow(activation.key, flight, ending);
    } else if (hasCommitted || this.receipts.hasRoomForUncommitted(origin)) {
      this.receipts.stageWithReceipt(call, origin, ending, stage, { hasCommitted, isNew: flight.isNew === true });
    } else {
      const refusal = this.receipts.refusal(activation.key, origin, tooManyRemembered);
      this.#answer(activation, flight, { answer: refusal.answer, effects: [...effects, ...refusal.effects] });
    }
    if (release) coordinator.whenConfirmed(release);
  }

  #answer(activation: Activation, flight: Flight, outcome: Outcome): void {
    this.#forget(flight);
    for (const each of flight.tries)
      each.end(activation, each === flight.first ? outcome : { answer: outcome.answer, effects: [] });
  }

  #forget(flight: Flight): void {
    const { id } = flight.first.origin;
    if (this.#flights.get(id) === flight) this.#flights.delete(id);
  }

  #keepIfSlow(key: string, { first, fingerprint, since }: Flight, { answer, hasOutlived = false }: Ending): void {
    const { env, type } = this.#coordinator;
    const { id } = first.origin;
    this.#slow.delete(id);
    if (env.elapsed() - since < slow.millis || this.#slowBytes > slow.bytesMax) return;
    const kept = { key, fingerprint, answer, hasOutlived };
    const bytes = 200 + sizeOf(dataIn(answer));
    this.#slow.set(id, kept);
    this.#slowBytes += bytes;
    env.after(type.limits.timeout, () => {
      this.#slowBytes -= bytes;
      if (this.#slow.get(id) === kept) this.#slow.delete(id);
    });
  }
}

/** A failed call may be retried with other arguments, unless it would be given the result of a step for the old ones. */
function hasLastingStep({ entries, head, failure }: JournalRecord): boolean {
  const all = [...entries.values()];
  if (failure?.next === 'afresh' && unseenAmong(all, head.attempt).length === 0) return false;
  return all.some((entry) => entry.type === 'step' && isEffective(entry));
}
