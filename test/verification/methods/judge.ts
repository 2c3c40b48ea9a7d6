/** What the library owes a case. docs/internals/verification.md lists the properties. */
import type { Case } from './case.js';
import { type Method, piecesOf } from './code.js';
import { type Answer, hasAny } from './effects.js';
import { type Claim, hasRun } from './oracle.js';
import { isSteeredFromInside, onlyStumbles } from './traits.js';

/** The first property that the case violates, as `NAME: why`. */
export function violationOf(it: Case): string | undefined {
  return served(it) ?? oneRun(it) ?? named(it) ?? sameAnswer(it) ?? recovers(it) ?? resumed(it);
}

function wasRetried({ subject, replies, runs }: Case): boolean {
  if (subject.manner === 'retried') return replies.length > 1;
  return subject.manner === 'sent' && runs.slice(0, -1).some(({ hasThrown }) => hasThrown);
}

function hasFailed({ replies, failure }: Case): boolean {
  return replies.at(-1)?.isError ?? failure !== undefined;
}

function mustRecover(it: Case): boolean {
  const { manner, program } = it.subject;
  if (manner !== 'sent' && manner !== 'retried') return false;
  if (program.saga === undefined) return onlyStumbles(program.method);
  // a takeover between an outside error and the throw is a true conflict
  if (it.lead !== undefined && !isSteeredFromInside(program.method)) return false;
  return program.saga === 'afresh';
}

function served({ open, replies }: Case): string | undefined {
  if (open > 0) return 'SERVED: a call has no answer';
  const odd = replies.find(({ isError, text }) => isError && !['down', 'empty', 'conflict'].includes(text));
  return odd && `SERVED: a call has failed with ${odd.text}`;
}

/** What the callers and the operator were told, as a claim about one run. */
function claimOf(it: Case): Claim {
  const reply = it.replies.at(-1);
  const accepts = ({ isError, text }: Answer): boolean => {
    if (reply) return isError === reply.isError && text === reply.text;
    return it.failure === undefined ? it.hasLostCaller || !isError : isError;
  };
  const mayBreakOff = ({ name }: Method) => name !== 'order' || hasFailed(it);
  return { effects: it.effects, accepts, mayBreakOff };
}

function oneRun(it: Case): string | undefined {
  const { method } = it.subject.program;
  // the call may have died with its caller
  if (it.hasLostCaller && it.replies.length === 0 && !hasAny(it.effects)) return undefined;
  const claim = claimOf(it);
  const isRetry = wasRetried(it);
  const hasReason = (each: Method) => isRetry || (it.lead !== undefined && !isSteeredFromInside(each));
  if (hasRun(method, { ...claim, mayBreakOff: (each) => claim.mayBreakOff(each) && hasReason(each) })) return undefined;
  if (hasRun(method, claim)) return 'NEEDLESS: a method was broken off, though nothing outside has steered it';
  return 'ONE-RUN: no single run of the code has these effects and this answer';
}

function named(it: Case): string | undefined {
  const { text, message, tookEffect = [] } = it.replies.at(-1) ?? {};
  if (text !== 'conflict' || message === undefined) return undefined;
  const titles = Object.entries(it.effects.lists).flatMap(([name, list]) =>
    list.map(({ by, action }) => {
      if (by !== 'order') return `desks.of('${it.keyOf(by)}').run`;
      return action === 'charge' ? "the step 'charge" : `cells.of('${it.keyOf(name)}').${action}`;
    }),
  );
  const missing = titles.find(
    (title) => !tookEffect.some((each) => each.split(' at ')[0] === title) || !message.includes(title),
  );
  if (missing !== undefined) return `NAMED: the conflict does not name ${missing}`;
  const invented = tookEffect.find((title) => title.startsWith('cells') && !titles.includes(title));
  return invented && `NAMED: the conflict names ${invented}, which had no effect`;
}

function sameAnswer({ subject, replies, effects }: Case): string | undefined {
  if (subject.manner !== 'repeated') return undefined;
  const last = replies.at(-1)!;
  const isAfresh = piecesOf(subject.program.method).some((each) => each.op === 'try' && each.end === 'afresh');
  const binding = replies.filter(({ isError, followsEffect }) =>
    isError ? followsEffect && !isAfresh : followsEffect || effects.lists['order']!.length > 0,
  );
  const other = binding.find(({ text }) => text !== last.text);
  return other && `SAME: the call was answered '${other.text}', and its repetition '${last.text}'`;
}

function recovers(it: Case): string | undefined {
  const { program, manner } = it.subject;
  if (mustRecover(it) && hasFailed(it)) return 'RECOVERS: the retries have failed, though each error has passed';
  const isHopeless = program.saga === 'plain' && isSteeredFromInside(program.method);
  if (isHopeless && manner === 'sent' && it.lead === undefined && it.runs.length > 2)
    return 'HOPELESS: a send that rethrows a replayed error was tried again';
  return undefined;
}

function resumed(it: Case): string | undefined {
  const { runs, subject } = it;
  if (subject.manner !== 'sent' && runs.some(({ user }) => user !== 'ann')) return 'RESUMED: a run has lost its user';
  const thrown = runs.findIndex(({ hasThrown }) => hasThrown);
  if (it.wasOvertaken && it.effects.lists['order']!.length > 0 && thrown < 0)
    return 'RESUMED: another call has run in the middle of an open run';
  // an earlier throw may have been answered while the caller was alive
  const hasFailedAlone = it.hasLostCaller && it.replies.length === 0 && thrown > 0 && thrown === runs.length - 1;
  if (hasFailedAlone && hasAny(it.effects) && it.failure === undefined)
    return 'LISTED: a run with effects and no caller has failed, and is not in the failed list';
  return undefined;
}
