/** What becomes of a journal at the end of a run, and what the caller learns (rules I4, I5 and I7). */
import { InvalidOption } from '../../groups/api/index.js';
import { pack, unpack } from '../../storage/codec/packed.js';
import { summaryOf, type Thrown } from '../../storage/codec/thrown.js';
import { upgradeErrors, withoutWaiting } from '../model/upgrade-errors.js';
import { type Answer, dataIn, errorAnswer, errorIn, isError, isTransient } from '../model/answer.js';
import { assert } from '../model/assert.js';
import { forUser, framesIn, whereFailed } from '../model/describing.js';
import { CallFailed, failedAfter, listed } from '../model/errors.js';
import { causeOf, type Origin } from '../model/origin.js';
import { reservationFor } from '../replica/lasting-receipts.js';
import {
  type Entry,
  type Failure,
  isEffective,
  type JournalRecord,
  unseenAmong,
  type Verdict,
} from '../replica/records/journals.js';
import { isLasting } from '../model/lasting.js';
import { type Effect, ticksFor } from '../replica/records/shard.js';
import type { Ending, Outcome } from '../run/outcome.js';
import type { JournaledCalls } from './journaled-calls.js';

/** What the log says of a failure that the failed list will not show. */
export const unlisted = 'it is not kept, since its object was removed';

/** Ends a run that has a journal. */
export function endJournal(calls: JournaledCalls, outcome: Outcome, hasCaller: boolean): Ending {
  const { journal, releases } = calls;
  const { hasOutlived } = journal;
  const close: Effect = { kind: 'journal-close', id: journal.origin.id };
  const entries = [...journal.entries.values()];
  if (!isError(outcome.answer)) {
    assert(calls.gate.debts.size === 0, 'no run commits before it has repeated all effects');
    // the journal goes, so only the memo keeps a later run from ids that have been used
    const isDone = outcome.effects.length > 0 || leavesTraces(calls, entries);
    const effects = [...outcome.effects, close];
    return {
      answer: outcome.answer,
      effects,
      verdict: isDone ? 'done' : 'none',
      release: releases.release,
      hasOutlived,
    };
  }
  const failure = failureOf(calls, outcome.answer);
  const verdict = verdictOf(calls, entries, failure);
  const tookEffect = verdict === 'partial' ? journal.tookEffect : [];
  const isUnlisted = hasOutlived && journal.isOrphan;
  const ending = {
    answer: failure.answer,
    verdict,
    tookEffect,
    isFinal: isFinal(calls, failure),
    hasOutlived,
    isUnlisted,
  };
  const isOrphan = verdict === 'partial' && !hasCaller;
  if (!isOrphan && !isNeededForRetry(calls, entries, failure))
    return { ...ending, effects: [close], isSpent: verdict !== 'none', release: releases.release };
  const kept = { ...journal.stage(), failure };
  return { ...ending, kept, effects: isOrphan ? keepAsFailed(calls, failure) : keepForRetry(calls, failure) };
}

/** The cause of a failure, for operators. */
export function whyFailed(error: Error | undefined, tookEffect: readonly string[] = []): string {
  const isSaid = tookEffect.length === 0 || (error instanceof CallFailed && error.tookEffect !== undefined);
  const cause = error instanceof CallFailed && error.code === 'conflict' ? error.cause : undefined;
  if (cause instanceof Error) return `${summaryOf(error)}. The run has ended with ${summaryOf(cause)}`;
  return isSaid ? summaryOf(error) : `${summaryOf(error)}. These took effect: ${listed(tookEffect)}`;
}

/** A failed call whose caller comes back leaves the operators' list. */
export function adoptionOf(journal: JournalRecord | undefined, { id, keep }: Pick<Origin, 'id' | 'keep'>): Effect[] {
  if (!journal?.failure || (journal.until !== undefined && journal.orphan === undefined)) return [];
  return [{ kind: 'journal-fail', id, failure: journal.failure, ticks: ticksFor(keep) }];
}

function isNeededForRetry(calls: JournaledCalls, entries: readonly Entry[], { answer }: Failure): boolean {
  const { outer, origin, coordinator } = calls.journal;
  const { kind } = outer.source;
  if (kind === 'letter' || kind === 'session') return kind === 'letter';
  // our client never uses a key of its own again once it has a clear answer, so a receipt does
  const isLastTry =
    origin.kind === 'keyed' &&
    origin.serial !== undefined &&
    !origin.isKeyChosen &&
    !isTransient(coordinator.env.codec, answer);
  return !isLastTry && leavesTraces(calls, entries);
}

/** False if a further run could as well begin with an empty journal. */
function leavesTraces({ journal, run }: JournaledCalls, entries: readonly Entry[]): boolean {
  const isTrace = (entry: Entry): boolean => isEffective(entry) || entry.verdict === 'undone';
  return journal.generation > 0 || run.isAfresh || entries.some(isTrace);
}

function failureOf(calls: JournaledCalls, answer: Answer): Failure {
  const { journal, run, gate } = calls;
  const { codec } = journal.coordinator.env;
  const { errors } = journal.coordinator.type;
  const error = errorIn(codec, answer, errors);
  if (gate.debts.size > 0) {
    const isSaid = run.phase === 'aborted' && error instanceof CallFailed && error.code === 'conflict';
    const conflict = isSaid ? error : Object.assign(calls.conflict(), { cause: error });
    return { answer: errorAnswer(codec, conflict, errors), next: 'resume' };
  }
  if (run.isAfresh) {
    // each attempt has new effects, so no caller may wait for a mended upgrade by repeating it
    const thrown = withoutWaiting(unpack(codec, dataIn(answer)) as Thrown);
    return { answer: ['error', pack(codec, thrown)], next: 'afresh' };
  }
  const { tookEffect } = journal;
  if (!(error instanceof CallFailed) || tookEffect.length === 0) return { answer, next: 'retry' };
  // the library's own errors say whether anything may have happened
  const named = error.tookEffect
    ? Object.assign(error, { tookEffect: [...new Set([...tookEffect, ...error.tookEffect])].slice(0, 100) })
    : Object.assign(failedAfter(error.code, error.message, tookEffect), { cause: error.cause });
  if (upgradeErrors.has(error)) upgradeErrors.set(named, upgradeErrors.get(error) === true);
  return { answer: errorAnswer(codec, named, errors), next: 'retry' };
}

function verdictOf(calls: JournaledCalls, entries: readonly Entry[], { next }: Failure): Verdict {
  if (calls.run.phase === 'held') return 'held';
  const lasting = next === 'afresh' ? unseenAmong(entries, calls.journal.attempt) : entries.filter(isEffective);
  if (lasting.length > 0) return 'partial';
  return leavesTraces(calls, entries) ? 'undone' : 'none';
}

/** A run that has failed before it came to its debts may have more luck next time. One that has gone another way will not. */
function isFinal({ journal, run, gate, hasDiverged, lastingErrors }: JournaledCalls, { next }: Failure): boolean {
  // the next run may learn that such a call has had no effect
  if ([...gate.debts].some(({ type, verdict }) => type === 'call' && verdict === 'open')) return false;
  const isAborted = run.phase === 'aborted';
  if (hasDiverged || (isAborted && run.error instanceof InvalidOption)) return true;
  if (next === 'resume') return isAborted && gate.stopped !== undefined;
  // ctx.afresh helps unless it will be refused
  const isStuck =
    next === 'retry' ||
    unseenAmong([...journal.entries.values()], journal.attempt).some(({ verdict }) => verdict !== 'open');
  return isStuck && run.hasThrown((error) => lastingErrors.has(error));
}

function keepForRetry({ journal }: JournaledCalls, failure: Failure): Effect[] {
  const { id, keep } = journal.origin;
  const { owner = '' } = causeOf(journal.origin);
  if (journal.outer.source.kind !== 'key') return [{ kind: 'journal-fail', id, failure }];
  // the memos at its targets stay too
  const { runtime, type } = journal.coordinator;
  const ticks = ticksFor(keep);
  const failing: Effect = { kind: 'journal-fail', id, failure, ticks };
  if (isLasting(type, journal.origin)) return [failing, reservationFor(owner, id, 2 * journal.bytes, ticks)];
  runtime.quota.charge(owner, keep, 2 * Math.max(0, journal.bytes - journal.chargedBytes));
  return [failing];
}

function keepAsFailed({ journal, run }: JournaledCalls, failure: Failure): Effect[] {
  const { env, type } = journal.coordinator;
  const { id } = journal.origin;
  const why = whyFailed(errorIn(env.codec, failure.answer), journal.tookEffect);
  const remedy = `see nact-groups failed list ${type.name}, and retry with --afresh if it has undone its work`;
  const title = run.title + forUser(run.origin.user);
  const what = `${title} has failed, and its caller has gone; ${journal.hasOutlived ? unlisted : remedy}`;
  env.error(`failed ${type.name}`, `${what}: ${why}${framesIn(env.codec, failure.answer)}`);
  return [
    { kind: 'journal-fail', id, failure },
    { kind: 'journal-orphan', id, why: why + whereFailed(env.codec, title, failure.answer) },
  ];
}
