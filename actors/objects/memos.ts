/**
 * A target's part in the calls that methods make. Each run of a method repeats them, so a *memo* keeps each answer. The
 * calls of one method to one target's method are a *series*.
 *
 * Invariants: a call that has returned with effects never runs again. Nor does one that had ended when a call of its series
 * with effects was made, since that may have been its retry. Any other call runs anew in the next attempt of its letter.
 */
import { createHash } from 'node:crypto';
import { pack, type Packed } from '../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import { CallFailed } from './errors.js';
import type { Origin } from './nesting.js';
import type { Effect, Memo } from './replica.js';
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
    const { id, attempt = 0, follows = 0, keep, root } = origin;
    const [series, number] = [id.slice(0, id.indexOf('.')), Number(id.slice(id.indexOf('.') + 1))];
    const digest = createHash('sha256')
      .update(call as string | Uint8Array)
      .digest()
      .toString('base64', 0, 15);
    const known = this.#memoOf(id);
    const hadEffects = known !== undefined && (known.hasEffects ?? known.attempt === undefined);
    const retried = Number(this.#memoOf(series)?.answer[1] ?? 0);
    const holdsUntil = number <= retried ? Infinity : known ? (known.attempt ?? Infinity) : -1;
    if (known?.digest === digest && attempt <= holdsUntil)
      return end({ answer: known.answer, effects: [] }, hadEffects);
    if (attempt < holdsUntil) return end(failure(kind, refusalOf(kind.title(activation.key), known)), hadEffects);

    return coordinator.run(activation, call, origin, ({ answer, effects }, { calls }) => {
      const hasEffects = hadEffects || effects.length > 0 || (calls?.effective ?? 0) > 0;
      const isFinal = hasEffects && answer[0] === 'result';
      const kept = { digest, hasEffects, ticks: Math.ceil(keep / tickMillis) + 1, root: root && pack(env.codec, root) };
      const memos = [this.#draft(id, { ...kept, answer, attempt: isFinal ? undefined : attempt })];
      if (hasEffects && follows > retried)
        memos.push(this.#draft(series, { ...kept, answer: ['result', follows], attempt: undefined }));
      end({ answer, effects: [...effects, ...memos] }, hasEffects);
      for (const [, each, memo] of memos)
        coordinator.whenConfirmed(() => this.#drafted.get(each) === memo && this.#drafted.delete(each));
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

  #keepBelow(id: string, release: () => void, millis: number): void {
    const now = this.coordinator.env.elapsed();
    for (const [each, { until }] of this.#below) if (until > now || !this.#below.delete(each)) break;
    this.#below.delete(id);
    this.#below.set(id, { release, until: now + millis });
  }

  #memoOf(id: string): Memo | undefined {
    return this.#drafted.get(id) ?? this.coordinator.term.shared.memos.get(id);
  }

  #draft(id: string, memo: Memo): Effect & readonly ['memo', string, Memo] {
    this.#drafted.set(id, memo);
    return ['memo', id, memo];
  }
}

/** The error for a call that may not run, and whose memo is missing or has other arguments. */
function refusalOf(title: string, known: Memo | undefined): CallFailed {
  if (!known)
    return new CallFailed(
      'timeout',
      `a call of ${title} was not made in an earlier run, and a later one has committed`,
    );
  const remedy = 'derive them from its own arguments and ctx.id, or use ctx.send';
  const why = `with other arguments than in an earlier run, whose call has committed: ${remedy}`;
  return new CallFailed('conflict', `a method has called ${title} ${why}`);
}
