/**
 * A target's part in the calls that methods make. Each run of a method repeats them, so a *memo* keeps each answer. The
 * calls of one method to one target's method are a *series*.
 *
 * Invariants: a call that has returned with effects never runs again. Nor does one whose retry may have had effects.
 * Any other call runs anew in the next attempt of its letter. After a conflict the numbers of a series mean nothing, so
 * no more of it runs in that attempt.
 */
import { pack, type Packed, sizeOf } from '../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import { CallFailed } from './errors.js';
import type { Origin } from './nesting.js';
import { tooManyRemembered } from './receipts.js';
import type { Memo } from './replica.js';
import { failure, type Outcome } from './run.js';
import { tickMillis } from './sweeping.js';

/** One commit removes the memos that are released within so many milliseconds, and at most so many. */
const dropping = { millis: 100, most: 200 };

/** The memos of one shard. */
export class Memos {
  /** Those whose commits are not confirmed yet. */
  readonly #drafted = new Map<string, Memo>();
  readonly #released: string[] = [];
  /** By a call's id: how to release the memos of its own calls, and until when that may happen. The oldest come first. */
  readonly #below = new Map<string, { readonly release: () => void; readonly until: number }>();
  /** The bytes of the memos that calls with idempotency keys have caused, by the tick of their end and by user. */
  readonly #owed = new Map<number, { all: number; readonly byUser: Map<string, number> }>();

  constructor(private readonly coordinator: Coordinator) {}

  /** Answers a call from its memo, or runs it. `hasEffects` includes those of the calls that its method has made. */
  run(
    activation: Activation,
    call: Packed,
    origin: Origin,
    end: (outcome: Outcome, hasEffects: boolean) => void,
  ): Promise<void> | void {
    const { coordinator } = this;
    const { kind, env } = coordinator;
    const { id, digest = '', attempt = 0, follows = 0, keep, root, owner } = origin;
    const [seriesId, number] = [id.slice(0, id.indexOf('.')), Number(id.slice(id.indexOf('.') + 1))];
    const [known, series] = [this.#memoOf(id), this.#memoOf(seriesId)];
    const hadEffects = known !== undefined && (known.hasEffects ?? known.attempt === undefined);
    const [retried, brokenIn] = [Number(series?.answer[1] ?? 0), series?.attempt ?? -1];
    const holdsUntil = number <= retried ? Infinity : known ? (known.attempt ?? Infinity) : -1;
    if (known?.digest === digest && attempt <= holdsUntil)
      return end({ answer: known.answer, effects: [] }, hadEffects);

    const kept = { digest, ticks: Math.ceil(keep / tickMillis) + 1, root: root && pack(env.codec, root) };
    const commit = ({ answer, effects }: Outcome, hasEffects: boolean, memos: (readonly [string, Memo])[]): void => {
      end({ answer, effects: [...effects, ...memos.map((each) => ['memo', ...each] as const)] }, hasEffects);
      for (const [each, memo] of memos) {
        this.#drafted.set(each, memo);
        coordinator.whenConfirmed(() => this.#drafted.get(each) === memo && this.#drafted.delete(each));
      }
    };
    const seriesWith = (last: number, attempt: number) =>
      [seriesId, { ...kept, answer: ['result', last], attempt }] as const;
    if (attempt < holdsUntil || attempt <= brokenIn) {
      const isConflict = known !== undefined || attempt <= brokenIn;
      const refusal = failure(kind, refusalOf(kind.title(activation.key), isConflict));
      return commit(refusal, hadEffects, isConflict && attempt > brokenIn ? [seriesWith(retried, attempt)] : []);
    }
    if (owner !== undefined && this.#isFullFor(owner)) {
      // the call of an earlier run may have had effects, or may still
      const refusal = new CallFailed('busy', `${kind.title(activation.key)} is busy: ${tooManyRemembered}`, true);
      return end(failure(kind, refusal), hadEffects);
    }
    return coordinator.run(activation, call, origin, (outcome, { calls }) => {
      const { answer, effects } = outcome;
      if (owner !== undefined) this.#charge(owner, kept.ticks, 200 + sizeOf(answer[1]));
      const hasEffects = hadEffects || effects.length > 0 || (calls?.effective ?? 0) > 0;
      const memo = { ...kept, answer, hasEffects, attempt: hasEffects && answer[0] === 'result' ? undefined : attempt };
      commit(outcome, hasEffects, [
        [id, memo],
        ...(hasEffects && follows > retried ? [seriesWith(follows, brokenIn)] : []),
      ]);
      if (calls && origin.isFirst) this.#keepBelow(id, calls.release, keep);
    });
  }

  /** Removes the memo of a call that nobody can repeat any more, and those of its own calls. */
  release(id: string): void {
    const { coordinator } = this;
    this.#below.get(id)?.release();
    this.#below.delete(id);
    if (this.#released.push(id) > 1) return;
    coordinator.env.after(dropping.millis, () => {
      while (this.#released.length > 0 && !coordinator.isOver)
        coordinator.stageForShard(['drop', ...this.#released.splice(-dropping.most)]);
    });
  }

  /** Such memos are never released, so they have a limit like that of receipts. */
  #isFullFor(user: string): boolean {
    const { kind, term } = this.coordinator;
    let bytes = 0;
    for (const [until, { all, byUser }] of this.#owed) {
      if (until < term.shared.tick) this.#owed.delete(until);
      else bytes += all + (byUser.get(user) ?? 0);
    }
    return bytes >= kind.limits.rememberBytesMax / kind.shards;
  }

  #charge(user: string, ticks: number, bytes: number): void {
    const until = this.coordinator.term.shared.tick + ticks;
    const { all = 0, byUser = new Map<string, number>() } = this.#owed.get(until) ?? {};
    this.#owed.set(until, { all: all + bytes, byUser: byUser.set(user, (byUser.get(user) ?? 0) + bytes) });
  }

  #keepBelow(id: string, release: () => void, millis: number): void {
    const now = this.coordinator.env.elapsed();
    for (const [each, { until }] of this.#below) if (until > now || !this.#below.delete(each)) break;
    this.#below.delete(id);
    this.#below.set(id, { release, until: now + millis });
  }

  #memoOf(id: string): Memo | undefined {
    return this.#drafted.get(id) ?? this.coordinator.term.shared.memos.get(id);
  }
}

/** The error for a call that may not run, and that no memo answers. */
function refusalOf(title: string, isConflict: boolean): CallFailed {
  if (!isConflict)
    return new CallFailed(
      'timeout',
      `a call of ${title} was not made in an earlier run, and a later one has committed`,
    );
  const remedy = 'derive them from its own arguments and ctx.id, or use ctx.send';
  const why = `with other arguments or in another order than in an earlier run, whose call has committed: ${remedy}`;
  return new CallFailed('conflict', `a method has called ${title} ${why}`, true);
}
