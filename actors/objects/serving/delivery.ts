/** One attempt of a send or timer. Its commit takes the letter out, postpones it, or keeps it as failed. */
import { backoff } from '../../../lib/backoff.js';
import { unpack } from '../../storage/codec/packed.js';
import type { Thrown } from '../../storage/codec/thrown.js';
import { isOfUpgrade } from '../model/upgrade-errors.js';
import type { Activation } from '../coordinator/activation.js';
import type { Executor } from '../executor/executor.js';
import { unlisted, whyFailed } from '../journal/ending.js';
import { dataIn, erasedAnswer, errorIn, isError } from '../model/answer.js';
import { forUser, framesIn, kindOfLetter, methodOf, titleOfMethod, whereFailed } from '../model/describing.js';
import { type Origin, unpackOrigin } from '../model/origin.js';
import { endOf } from '../replica/mailboxes.js';
import type { BoxName, Effect, Letter, Slot } from '../replica/records/shard.js';
import type { Ending } from '../run/outcome.js';
import type { Run } from '../run/run.js';
import type { Receipts } from './receipts.js';

/** The first and the longest pause after a failure, in milliseconds. */
const pauseMillis = { first: 100, last: 60_000 };

/** A letter, and where it lies. */
export interface DueLetter {
  readonly box: BoxName;
  readonly slot: Slot;
  readonly letter: Letter;
}

/** What the scheduler wants to know of an attempt. */
export interface AttemptHooks {
  readonly onWait: () => void;
  readonly isCancelled: () => boolean;
}

/** Runs the letters of one term. */
export class Delivery {
  /** Letters up to this id may have run in an earlier term. */
  readonly #inherited: number;

  constructor(
    private readonly executor: Executor,
    private readonly receipts: Receipts,
  ) {
    const { term, rows } = executor.coordinator;
    this.#inherited = term.wasBlank ? 0 : rows.derived.totals.highestLetter;
  }

  /** Runs a letter as a task of its key. */
  run(activation: Activation, found: DueLetter, watcher?: AttemptHooks): Promise<void> | void {
    const { coordinator, journals } = this.executor;
    const { journal } = found.letter;
    return coordinator.load(
      () => journal && journals.get(journal),
      () => this.#attempt(activation, found, watcher),
    );
  }

  #attempt(activation: Activation, found: DueLetter, watcher: AttemptHooks | undefined): Promise<void> | void {
    const { coordinator } = this.executor;
    const { box, slot, letter } = found;
    const { call, generation } = letter;
    const origin = this.#originOf(activation.key, found);
    const end = (ending: Ending, run: Run): void => {
      const hasFailed = isError(ending.answer);
      const effects = hasFailed
        ? [...ending.effects, this.#failure(activation.key, found, ending, run)]
        : [endOf(box, slot, letter, coordinator.env.now()), ...ending.effects];
      const stage = (all: readonly Effect[]): void => coordinator.stage(activation, all);
      if (hasFailed || origin.kind !== 'keyed') stage(effects);
      else this.receipts.stageWithReceipt(call, origin, { answer: ending.answer, effects }, stage);
      if (!hasFailed && ending.release) coordinator.whenConfirmed(ending.release);
    };
    const source = { kind: 'letter', box, slot } as const;
    return this.executor.run(activation, { call, origin, source, generation, end, ...watcher });
  }

  #originOf(key: string, { box, letter }: DueLetter): Origin {
    const { coordinator, journals } = this.executor;
    const { type, term, env } = coordinator;
    const { failures: attempt, trace, journal } = letter;
    const id = `${type.name}:${term.shard}:${letter.id}`;
    // a call whose caller has gone keeps its id and its user
    const orphan = journal !== undefined && journal !== id && journals.get(journal);
    if (orphan) return { ...unpackOrigin(env.codec, orphan.head.origin), isFirst: false };
    const isFirst = attempt === 0 && letter.id > this.#inherited;
    const root = [coordinator.refOf(key), letter.id] as const;
    return { kind: 'letter', id, keep: 0, root, attempt, isFirst, isTimer: box === 'timers', trace };
  }

  #failure(
    key: string,
    { box, slot, letter }: DueLetter,
    { answer, isFinal, isUnlisted, tookEffect }: Ending,
    run: Run,
  ): Effect {
    const { type, env } = this.executor.coordinator;
    const hint =
      answer === erasedAnswer
        ? '; to run it from its start, retry it with --afresh, which repeats its steps and calls'
        : '';
    const why = whyFailed(errorIn(env.codec, answer), tookEffect) + hint;
    const name = typeof slot === 'string' ? slot : undefined;
    const title = titleOfMethod(type, key, methodOf(env.codec, letter.call)) + forUser(run.origin.user);
    const what = `${kindOfLetter(box === 'timers', name)} of ${title}`;
    const logged = why + framesIn(env.codec, answer);
    // after ctx.afresh each attempt has new effects, and the next tick may have other objects to call
    const mayWait = !isFinal && !run.isAfresh && !(letter.repeat && run.inner && run.copy.state !== undefined);
    if (isOfUpgrade(unpack(env.codec, dataIn(answer)) as Thrown) && mayWait) {
      // it keeps its place until the object is mended, however long that takes
      const retryAt = env.now() + backoff(pauseMillis.first, pauseMillis.last, letter.failures);
      env.warn(`retry ${type.name}`, `${what} has failed, and waits for a mended upgrade: ${logged}`);
      return { kind: 'fail', box, slot, why, retryAt, name: undefined };
    }
    // an operator's retry grants as many attempts again
    const earlier = (letter.failures - (letter.retriedAt ?? 0)) % type.limits.attempts;
    const pause = backoff(pauseMillis.first, pauseMillis.last, earlier);
    const isLast = isFinal || earlier + 1 >= type.limits.attempts || !Array.isArray(unpack(env.codec, letter.call));
    const next = endOf(box, slot, letter, env.now());
    if (next.kind === 'after' && (isLast || env.now() + pause >= next.at)) {
      env.error(`tick ${type.name}`, `${what} has failed, and goes on with its next tick: ${logged}`);
      return next;
    }
    const remedy = isUnlisted ? unlisted : `see nact-groups failed list ${type.name}`;
    if (isLast) env.error(`failed ${type.name}`, `${what} has failed for good; ${remedy}: ${logged}`);
    else env.warn(`retry ${type.name}`, `${what} has failed, and runs again in ${pause} ms: ${logged}`);
    const kept = isLast ? why + whereFailed(env.codec, title, answer) : why;
    return { kind: 'fail', box, slot, why: kept, retryAt: isLast ? undefined : env.now() + pause, name };
  }
}
