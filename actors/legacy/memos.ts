/**
 * The rules for memos without a ticket, which releases up to 0.5.0 have written before there were journals. The first run with
 * a journal gives its calls the same ids, so these memos answer it too.
 *
 * A call that has returned with effects never runs again. Nor does one whose retry may have had effects. Any other call
 * runs anew in the next attempt. After a conflict the numbers of a series mean nothing, so no more of it runs in that
 * attempt.
 */
import { dataIn, isError } from '../objects/model/answer.js';
import { type InnerOrigin, partsOf } from '../objects/model/origin.js';
import type { Memo } from '../objects/replica/records/shard.js';

/** What becomes of a call. One that is `overtaken` was never made, and its retry has committed. */
export type Ruling = 'run' | 'repeat' | 'overtaken' | 'conflict';

type Lookup = (id: string) => Memo | undefined;

/** A series has a memo of its own. No call up to `retried` runs again, and `brokenIn` is the attempt of its last conflict. */
interface Series {
  readonly retried: number;
  readonly brokenIn: number;
}

/** A shard has a memo of this id while the calls of a run without a journal may still be repeated. */
export const numberedCallsMark = '\0numbered';

/** A series lacks a number only where a call has timed out. A search ends after so many in a row. */
const gapMax = 4;

function seriesIn(memo: Memo | undefined): Series {
  return { retried: memo ? Number(dataIn(memo.answer)) : 0, brokenIn: memo?.attempt ?? -1 };
}

/** True if a call, or one that it has made, has had effects. The first memos on disk did not say so. */
export function hadEffects(memo: Memo | undefined): boolean {
  return memo !== undefined && (memo.hasEffects ?? memo.attempt === undefined);
}

/** Decides about a call that has no memo with a ticket. */
export function ruleOn(origin: InnerOrigin, memoOf: Lookup): Ruling {
  const { id, digest, attempt = 0, isRepetition } = origin;
  const { series, number } = partsOf(id);
  const { retried, brokenIn } = seriesIn(memoOf(series));
  const known = memoOf(id);
  const ownLimit = known ? (known.attempt ?? Infinity) : -1;
  const holdsUntil = number <= retried ? Infinity : ownLimit;
  if (known?.digest === digest) {
    // a repetition that read anew would see its own writes
    if (attempt <= holdsUntil || (isRepetition && !isError(known.answer))) return 'repeat';
  } else if (hasCommittedAsLater(origin, memoOf)) return 'conflict';
  if (attempt <= brokenIn) return 'conflict';
  if (attempt < holdsUntil) return known ? 'conflict' : 'overtaken';
  return 'run';
}

/** True if an earlier run has made this call under a higher number, in place of another, and with effects. */
function hasCommittedAsLater({ id, digest }: InnerOrigin, memoOf: Lookup): boolean {
  const { series, number } = partsOf(id);
  if (!memoOf(id)) return false;
  for (let later = number + 1, gap = 0; gap < gapMax; later++) {
    const memo = memoOf(`${series}.${later}`);
    if (memo && memo.ticket === undefined && memo.digest === digest && hadEffects(memo)) return true;
    gap = memo ? 0 : gap + 1;
  }
  return false;
}

/** The new fields of the series' memo after a conflict. Undefined if they stay. */
export function seriesAfterConflict(
  { id, attempt = 0 }: InnerOrigin,
  memoOf: Lookup,
): Pick<Memo, 'answer' | 'attempt'> | undefined {
  const { retried, brokenIn } = seriesIn(memoOf(partsOf(id).series));
  return attempt > brokenIn ? { answer: ['result', retried], attempt } : undefined;
}
