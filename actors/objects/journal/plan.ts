/**
 * What a later run gets from the journal of an earlier one (rules I3, I7 and I8). These functions only look at entries.
 *
 * An entry is *binding* if the run has to continue the one that made it: all are in a strict retry, and otherwise those
 * of the present attempt. A binding entry with an effect is a *debt*. An answer that came before a debt was made may have
 * caused it, so it stands.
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
  readonly isStrict: boolean;
  /** True if the last run was interrupted, and false if it has failed. */
  readonly isTakeover: boolean;
}

/** What a later run has to do. */
export interface Plan {
  /** It has no new effect until it has asked for all these. */
  readonly debts: Set<Entry>;
  /** The effects of earlier attempts, which a lenient retry may use or skip. */
  readonly leftovers: Set<Entry>;
  /** The events up to the last debt, in their order. */
  readonly script: readonly Cue[];
  /** The entries whose answers it gets again. The others run anew. */
  readonly replayed: ReadonlySet<Entry>;
}

function groupsBy(entries: readonly Entry[], keyOf: (entry: Entry) => string): Entry[][] {
  const groups = new Map<string, Entry[]>();
  for (const entry of entries.toSorted((one, other) => one.madeAt - other.madeAt)) {
    const group = groups.get(keyOf(entry)) ?? [];
    group.push(entry);
    groups.set(keyOf(entry), group);
  }
  return [...groups.values()];
}

/** Plans a run of this attempt. The outcomes of the entries are known as far as they can be. */
export function planFor(entries: readonly Entry[], { attempt, isStrict, isTakeover }: Occasion): Plan {
  const isBinding = (entry: Entry): boolean => isStrict || entry.attempt === attempt;
  const effects = entries.filter(isEffective);
  const debts = effects.filter(isBinding);
  const lastDebtAt = debts.reduce((last, { madeAt }) => Math.max(last, madeAt), 0);
  const lastWriteAt = lastMadeAt(effects);
  const isCause = (entry: Entry): boolean => isBinding(entry) && (entry.answeredAt ?? Infinity) < lastDebtAt;
  const stands = (entry: Entry): boolean => {
    if (!entry.answer) return false;
    if (isCause(entry) || entry.isRetried) return true;
    // the target may know better than a timeout
    if (entry.isLocal) return false;
    if (entry.verdict === 'done') return true;
    // after a failure, an answer without effects may be the passing cause of that failure
    if (entry.attempt === attempt && (isTakeover || isEffective(entry))) return true;
    // an object takes calls in their order, so a read must not see a write that was made behind it
    return isBinding(entry) && !isError(entry.answer) && entry.madeAt < (lastWriteAt.get(entry.address) ?? 0);
  };
  const script = [
    ...debts.map((entry): Cue => ({ event: 'made', entry, at: entry.madeAt })),
    ...entries.filter(isCause).map((entry): Cue => ({ event: 'answered', entry, at: entry.answeredAt ?? 0 })),
  ];
  return {
    debts: new Set(debts),
    leftovers: new Set(effects.filter((entry) => !isBinding(entry))),
    script: script.sort((one, other) => one.at - other.at),
    replayed: new Set(entries.filter(stands)),
  };
}

/** The calls that the method may have retried by itself with effect: by the same method after their end, or by an equal call. */
export function retriedAmong(entries: readonly Entry[]): Entry[] {
  const calls = entries.filter(({ type }) => type === 'call');
  return groupsBy(calls, ({ address, method }) => address + method).flatMap((series) => {
    const effects = series.filter(({ verdict }) => verdict === 'done' || verdict === 'partial');
    const lastAt = effects.at(-1)?.madeAt ?? 0;
    const lastEqualAt = new Map(effects.map(({ digest, madeAt, burstAt = madeAt }) => [digest, burstAt]));
    return series.filter(
      ({ answer, answeredAt = Infinity, madeAt, digest }) =>
        answer !== undefined && (answeredAt < lastAt || madeAt < (lastEqualAt.get(digest) ?? 0)),
    );
  });
}

/**
 * The calls that cancel out: those of an object whose state they have left exactly as they found it, with no other
 * change in between. To make them anew doubles nothing. They stay if a later effect that lasts may rest on their answers.
 */
export function cancelledAmong(entries: readonly Entry[]): Entry[] {
  const isCycle = (calls: readonly Entry[]): boolean =>
    calls.every(({ change }, at) => change !== undefined && change.before === calls.at(at - 1)?.change?.after);
  const byObject = groupsBy(entries.filter(isEffective), ({ address }) => address);
  const byLastCall = byObject.toSorted((one, other) => (other.at(-1)?.madeAt ?? 0) - (one.at(-1)?.madeAt ?? 0));
  const lastingAt = byLastCall.find((calls) => !isCycle(calls))?.at(-1)?.madeAt ?? 0;
  const later = byLastCall.filter((calls) => calls.some(({ madeAt }) => madeAt > lastingAt)).flat();
  return later.every(({ madeAt }) => madeAt > lastingAt) ? later : [];
}
