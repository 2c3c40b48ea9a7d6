/** The last steps. They also follow a failure. */
import { endJournal } from '../journal/ending.js';
import { isError } from '../model/answer.js';
import { assert } from '../model/assert.js';
import type { Ending, Outcome } from '../run/outcome.js';
import type { Run } from '../run/run.js';
import { type Execution, go, type Next, restart, waitFor } from './execution.js';

/** Hands the answer and the effects to the invocation. That stages them in the coordinator's round; a visit's as an intent. */
export function endCall(execution: Execution): Next {
  const { services, invocation, transaction, failure, claim } = execution;
  const { coordinator, journals, transcripts } = services;
  if (coordinator.isOver || failure?.isSilent) return abandon(execution);
  // the attempt was wounded during the wait that has failed
  if (transaction?.current?.restartReason) return restart;
  const run = execution.hasRun ? execution.run : execution.makeRun();
  const { journaled } = execution;
  if (failure?.error) run.abort(failure.error);
  journaled?.seal();
  // only a call with a key, or one that goes on from its journal, can be asked for after its end in this term
  if (run.transcript && !run.hasFailed && !run.origin.isFirst) transcripts.keep(run.origin.id, run.transcript);
  assert(run.hasFailed || !claim?.error, 'no run commits a value that it could not claim');
  const { answer, effects } = run.outcome;
  const outcome = claim && !run.hasFailed ? { answer, effects: [...effects, ...claim.effects] } : run.outcome;
  const hasJournal = journaled?.journal.isStored === true;
  const own = hasJournal ? endJournal(journaled, outcome, invocation.hasCaller?.() ?? true) : endingOf(run, outcome);
  const ending = failure?.ending ? { ...own, ...failure.ending } : own;
  invocation.end(ending, run);
  transaction?.current?.finish(isError(ending.answer) ? 'aborted' : 'committed');
  if (!hasJournal) return go;
  journals.set(run.origin.id, ending.kept);
  void coordinator.confirmed().then((isSafe) => journaled.closed(isSafe));
  return go;
}

/** Gives up the locks. A root keeps its key until the transactions that have come for it meanwhile are served. */
export function releaseLocks(execution: Execution): Next {
  execution.releaseClaim();
  const batch = execution.transaction?.end();
  return batch ? waitFor('other transactions', batch) : go;
}

/** An import keeps its key until the replica has its commit, since only that shows the rows of a draft. */
export function awaitImport({ services: { coordinator }, activation, invocation }: Execution): Next {
  if (invocation.origin.kind !== 'import' || !activation.hasUnconfirmed) return go;
  return waitFor(
    'its replicas',
    coordinator.confirmed().then(() => go),
  );
}

/** Ends a call of which nobody is told. */
function abandon({ journaled, transaction }: Execution): Next {
  journaled?.seal();
  journaled?.closed(false);
  transaction?.current?.abort();
  return go;
}

function endingOf({ phase }: Run, { answer, effects }: Outcome): Ending {
  if (phase === 'held') return { answer, effects, verdict: 'held' };
  return { answer, effects, verdict: effects.length > 0 ? 'done' : 'none' };
}
