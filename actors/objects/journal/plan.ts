/**
 * What a later run gets from the journal of an earlier one (rules I3 and I4). These functions only look at entries.
 *
 * An entry with an effect is a *debt*: the later run has to ask for it again. An answer that came before a debt was made
 * may have caused it, so it stands.
 */
import { isError } from '../model/answer.js';
import { type Entry, isEffective, lastMadeAt } from '../replica/records/journals.js';

/** Something that has happened in the earlier run: the method has made a call, or has got its answer. */
export interface Cue {
  readonly event: 'made' | 'answered';
  readonly entry: Entry;
  readonly at: number;
}

/** Why a method runs again. */
export interface Occasion {
  readonly attempt: number;
  /** True if the last run was interrupted, and false if it has failed. */
  readonly isTakeover: boolean;
}

/** What a later run has to do. */
export interface Plan {
  /** It has no new effect until it has asked for all these. */
  readonly debts: Set<Entry>;
  /** The events up to the last debt, in their order. */
  readonly script: readonly Cue[];
  /** The entries whose answers it gets again. The others run anew. */
  readonly replayed: ReadonlySet<Entry>;
}

/** Plans a run of this attempt. The outcomes of the entries are known as far as they can be. */
export function planFor(entries: readonly Entry[], { attempt, isTakeover }: Occasion): Plan {
  const debts = entries.filter(isEffective);
  const lastDebtAt = debts.reduce((last, { madeAt }) => Math.max(last, madeAt), 0);
  const lastWriteAt = lastMadeAt(debts);
  const isCause = (entry: Entry): boolean => (entry.answeredAt ?? Infinity) < lastDebtAt;
  const stands = (entry: Entry): boolean => {
    if (!entry.answer) return false;
    if (isCause(entry)) return true;
    // the target may know better than a timeout
    if (entry.isLocal) return false;
    if (entry.verdict === 'done') return true;
    // after a failure, an answer without effects may be the passing cause of that failure
    if (entry.attempt === attempt && (isTakeover || isEffective(entry))) return true;
    // an object takes calls in their order, so a read must not see a write that was made behind it
    return !isError(entry.answer) && entry.madeAt < (lastWriteAt.get(entry.address) ?? 0);
  };
  const script = [
    ...debts.map((entry): Cue => ({ event: 'made', entry, at: entry.madeAt })),
    ...entries.filter(isCause).map((entry): Cue => ({ event: 'answered', entry, at: entry.answeredAt ?? 0 })),
  ];
  return {
    debts: new Set(debts),
    script: script.sort((one, other) => one.at - other.at),
    replayed: new Set(entries.filter(stands)),
  };
}
