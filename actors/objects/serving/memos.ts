/**
 * A target's part in the calls that methods make (rule B4). A *memo* keeps the outcome of each, so that the target knows
 * a repetition. What runs anew is for the caller's journal to decide, which says so by a higher ticket.
 *
 * Invariants: a call runs at most once with each ticket, and never with a lower one than its memo has. One that has
 * returned with effects never runs again.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Reply } from '../client/wire.js';
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Deadline } from '../coordinator/shedding.js';
import { StagedRows } from '../coordinator/staged-rows.js';
import type { Executor } from '../executor/executor.js';
import { errorAnswer, isError } from '../model/answer.js';
import { assert, assertNever } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { type InnerOrigin, isOfEarlierUse, partsOf } from '../model/origin.js';
import { packDependents } from '../replica/codec.js';
import { hadEffects, ruleOn, type Ruling, seriesAfterConflict } from '../../legacy/memos.js';
import { isEffective, type Verdict } from '../replica/records/journals.js';
import { type Effect, type EffectOf, type Memo, ticksFor } from '../replica/records/shard.js';
import type { Later } from '../replica/rows/rows.js';
import type { Ending } from '../run/outcome.js';

/** One commit removes the memos that are released within so many milliseconds, and at most so many. */
const dropping = { millis: 100, most: 200 };

/** A method's call at its target. */
export interface Incoming {
  readonly call: Packed;
  readonly origin: InnerOrigin;
  readonly deadline?: Deadline | undefined;
  /** Given if its queue has shed it. */
  readonly refusal?: ((mayHaveRun: boolean) => CallFailed) | undefined;
  /** See `Invocation.beforeJournal`. */
  readonly beforeJournal?: (activation: Activation) => void;
  /** Stages the effects, and sends the reply when they are confirmed. */
  readonly end: (reply: Reply, effects: readonly Effect[]) => void;
}

/** How to release the memos of a call's own calls, and until when that may happen. */
interface Below {
  readonly ticket: number | undefined;
  readonly release: () => void;
  readonly until: number;
}

/** The memos of one shard. */
export class Memos {
  readonly #coordinator: Coordinator;
  readonly #memos: StagedRows<Memo>;
  readonly #released: { readonly id: string; readonly ticket: number | undefined }[] = [];
  /** By a call's id, the oldest first. */
  readonly #below = new Map<string, Below>();

  constructor(private readonly executor: Executor) {
    this.#coordinator = executor.coordinator;
    this.#memos = new StagedRows<Memo>(this.#coordinator, (id) => this.#coordinator.rows.memos.get(id));
  }

  /** Answers a call from its memo, or runs it. */
  take(activation: Activation, incoming: Incoming): Promise<void> | void {
    return this.#withMemos(incoming.origin, () => this.#answer(activation, incoming));
  }

  /** Goes on with a call whose journal is open. */
  resume(activation: Activation, incoming: Incoming): Promise<void> | void {
    return this.#withMemos(incoming.origin, () => this.#run(activation, incoming));
  }

  /** True if the answer to a call needs no disk. */
  isCached(origin: InnerOrigin): boolean {
    return this.#withMemos(origin, () => true) === true;
  }

  #withMemos<Result>(origin: InnerOrigin, then: () => Later<Result>): Later<Result | undefined> {
    const read = (): void => {
      const { series } = partsOf(origin.id);
      // the end of the run needs these, when no staged row may stand for them any more
      for (const id of [origin.id, series]) this.#coordinator.rows.memos.get(id);
      this.executor.journals.get(origin.id);
      this.#ruleOn(origin, this.#memoFor(origin));
    };
    return this.#coordinator.load(read, then);
  }

  #answer(activation: Activation, incoming: Incoming): Promise<void> | void {
    const { origin, end } = incoming;
    const title = (): string => this.#coordinator.type.title(activation.key);
    const known = this.#memoFor(origin);
    const ruling = this.#ruleOn(origin, known);
    switch (ruling) {
      case 'repeat':
        assert(known !== undefined, 'only a call with a memo is a repetition');
        return end({ answer: known.answer, verdict: verdictIn(known), isFinal: known.isFinal }, []);
      case 'fenced':
        return end({ ...this.#refusal(replaced(title()), verdictIn(known)), fence: known?.ticket }, []);
      case 'overtaken':
        return end(this.#refusal(overtaken(title()), 'none'), []);
      case 'conflict':
        return this.#commit(incoming, this.#refusal(conflict(title()), 'misnamed'), this.#breakSeries(origin));
      case 'run':
        break;
      default:
        return assertNever(ruling);
    }
    if (origin.mode === 'fence') {
      const reply = { ...this.#refusal(replaced(title()), verdictIn(known)), fence: origin.ticket };
      return this.#commit(incoming, reply, [this.#memo(origin, reply)]);
    }
    if (incoming.refusal !== undefined) {
      const verdict = verdictIn(known);
      const reply = this.#refusal(incoming.refusal(isEffective({ verdict })), verdict);
      // without a memo, the caller's next run could make it behind a later call
      return this.#commit(incoming, reply, known && known.verdict !== 'held' ? [] : [this.#memo(origin, reply)]);
    }
    return this.#run(activation, incoming);
  }

  /** Runs a call that no memo answers. */
  #run(activation: Activation, incoming: Incoming): Promise<void> | void {
    const end = (ending: Ending): void => this.#ended(incoming, ending);
    return this.executor.run(activation, { ...incoming, source: { kind: 'method' }, end });
  }

  /** Removes the memo of a call that nobody can repeat any more, and those of its own calls. */
  release(id: string, ticket: number | undefined): void {
    const below = this.#below.get(id);
    if (below && below.ticket === ticket) {
      this.#below.delete(id);
      below.release();
    }
    if (this.#released.push({ id, ticket }) === 1) this.#coordinator.env.after(dropping.millis, () => this.#drop());
  }

  #drop(): void {
    while (this.#released.length > 0 && !this.#coordinator.isOver) {
      const ids: string[] = [];
      const tickets = new Map<string, number>();
      for (const { id, ticket } of this.#released.splice(-dropping.most)) {
        if (ticket === undefined) ids.push(id);
        else tickets.set(id, ticket);
      }
      if (ids.length > 0) this.#coordinator.stageForShard({ kind: 'drop', ids });
      if (tickets.size > 0) this.#coordinator.stageForShard({ kind: 'drop-tickets', tickets });
    }
  }

  #memoFor(origin: InnerOrigin): Memo | undefined {
    const memo = this.#memos.get(origin.id);
    return isOfEarlierUse(memo?.keyUse, origin) ? undefined : memo;
  }

  #ruleOn(origin: InnerOrigin, known: Memo | undefined): Ruling | 'fenced' {
    if (known?.ticket === undefined) return ruleOn(origin, (id) => (id === origin.id ? known : this.#memos.get(id)));
    const isSame = known.digest === origin.digest;
    // the caller's shard was lost with its journal
    if (!isSame && known.hasEffects) return 'conflict';
    if (known.verdict === 'done') return 'repeat';
    const isOwnOutcome = !known.isFence && origin.since !== undefined && known.ticket >= origin.since;
    if (ticketOf(origin) > known.ticket && !isOwnOutcome) return 'run';
    return isSame && !known.isFence ? 'repeat' : 'fenced';
  }

  #ended(incoming: Incoming, { answer, effects, verdict: own, release, isFinal }: Ending): void {
    const { origin } = incoming;
    const { id, ticket, keep } = origin;
    const known = this.#memoFor(origin);
    // only a journal knows what has become of the effects of earlier runs
    const hasOldEffects = own === 'none' && known?.ticket === undefined && hadEffects(known);
    const verdict = hasOldEffects ? (isError(answer) ? 'partial' : 'done') : own;
    const reply = { answer, verdict, isFinal };
    this.#commit(incoming, reply, [...effects, this.#memo(origin, reply)]);
    if (release) this.#keepBelow(id, { ticket, release, until: this.#coordinator.env.elapsed() + keep });
  }

  #commit({ end }: Incoming, reply: Reply, effects: readonly Effect[]): void {
    end(reply, effects);
    for (const effect of effects) if (effect.kind === 'memo') this.#memos.set(effect.id, effect.memo);
  }

  #memo(origin: InnerOrigin, { answer, verdict = 'none', fence, isFinal }: Reply): EffectOf<'memo'> {
    const { id, keyUse } = origin;
    const memo = { ...this.#lifeOf(origin), answer, hasEffects: isEffective({ verdict }) };
    const isFence = fence !== undefined;
    const lastTicks = ticksFor(2 * this.#coordinator.type.limits.timeout);
    return {
      kind: 'memo',
      id,
      memo: { ...memo, attempt: undefined, ticket: ticketOf(origin), lastTicks, verdict, isFence, isFinal, keyUse },
    };
  }

  /** After a conflict, no more calls of the series run in this attempt. */
  #breakSeries(origin: InnerOrigin): Effect[] {
    const { series } = partsOf(origin.id);
    const fields = seriesAfterConflict(origin, this.#memos.get);
    return fields ? [{ kind: 'memo', id: series, memo: { ...this.#lifeOf(origin), ...fields } }] : [];
  }

  #lifeOf(origin: InnerOrigin): Pick<Memo, 'digest' | 'ticks' | 'root'> {
    const root = packDependents(this.#coordinator.env.codec, origin);
    return { digest: origin.digest, ticks: ticksFor(origin.keep), root };
  }

  #refusal(error: CallFailed, verdict: Verdict): Reply {
    return { answer: errorAnswer(this.#coordinator.env.codec, error), verdict };
  }

  /** If this object is lost with its memo, its caller runs it again. So the memos below stay as long as its own. */
  #keepBelow(id: string, below: Below): void {
    const now = this.#coordinator.env.elapsed();
    for (const [each, { until }] of this.#below) {
      if (until > now) break;
      this.#below.delete(each);
    }
    this.#below.delete(id);
    this.#below.set(id, below);
  }
}

function ticketOf({ ticket }: InnerOrigin): number {
  assert(ticket !== undefined, 'a journal gives each call a ticket');
  return ticket;
}

function verdictIn(memo: Memo | undefined): Verdict {
  if (!memo || !hadEffects(memo)) return memo?.verdict ?? 'none';
  return isError(memo.answer) ? 'partial' : 'done';
}

function replaced(title: string): CallFailed {
  return new CallFailed('ended', `a call of ${title} was not made: a later run of its caller has taken over`);
}

function overtaken(title: string): CallFailed {
  return new CallFailed('timeout', `a call of ${title} was not made in an earlier run, and a later one has committed`);
}

function conflict(title: string): CallFailed {
  const remedy = 'derive them from its own arguments and ctx.id, or use ctx.send';
  const why = `with other arguments or in another order than in an earlier run, whose call has committed: ${remedy}`;
  return new CallFailed('conflict', `a method has called ${title} ${why}`, true);
}
