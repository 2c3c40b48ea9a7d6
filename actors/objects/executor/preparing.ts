/** The steps before a method runs. They find what an earlier run has left, and take the locks of a transaction. */
import { Journal } from '../journal/journal.js';
import { recover } from '../journal/recovery.js';
import { erasedAnswer, errorIn } from '../model/answer.js';
import { assert, must } from '../model/assert.js';
import { forUser, methodOf, titleOfMethod } from '../model/describing.js';
import { listed } from '../model/errors.js';
import { causeOf, isOfEarlierUse, unpackOrigin } from '../model/origin.js';
import { tagOf } from '../replica/rows/back-references.js';
import { Transaction } from '../transactions/transaction.js';
import { drop, type Execution, fail, go, type Next, restart, wait, waitFor } from './execution.js';

/** Fetches the call's journal and the revision of the object's rows. They stay at hand until the task ends (rule B9). */
export function loadRows({ services: { coordinator, journals }, activation, invocation }: Execution): Next {
  const dryRun = (): unknown => {
    journals.get(invocation.origin.id);
    return coordinator.type.hasCollections && activation.items.revision;
  };
  return wait('the disk', (resume) => coordinator.load(dryRun, resume));
}

/** Notes that the call runs anew. Its object is at hand, so the check of the indexes gets it for free. */
export function noteStart({ services, activation, invocation, transaction }: Execution): Next {
  if (!activation.hasUnconfirmed && !transaction) services.indexer.compare(activation);
  services.transcripts.drop(invocation.origin.id);
  return go;
}

/** Learns what has become of the inner calls of an earlier run, and plans the next (rule I3). */
export function recoverJournal(execution: Execution): Next {
  const { services, activation, invocation } = execution;
  const { coordinator, journals, tickets } = services;
  const { env, type } = coordinator;
  const { origin, generation = 0, source } = invocation;
  const record = journals.get(origin.id);
  if (!record) return go;
  assert(record.key === activation.key || record.key === tagOf(activation.key), 'the id of a call names its object');
  const earlier = causeOf(unpackOrigin(env.codec, record.head.origin));
  // an operator's --afresh needs none of the entries that a backup lacks
  const isWaived = generation > record.head.generation && record.isErased === true;
  const isVoid = isWaived || (source.kind === 'method' && isOfEarlierUse(earlier.keyUse, causeOf(origin)));
  if (record.isErased && !isVoid) {
    const error = must(errorIn(env.codec, erasedAnswer), 'an erased answer is an error');
    return fail(error, { answer: erasedAnswer, verdict: 'partial', isFinal: true });
  }
  const journal = new Journal(coordinator, activation, invocation, tickets);
  if (isVoid) coordinator.stage(activation, [{ kind: 'journal-close', id: origin.id }]);
  else journal.load(record, earlier);
  if (!record.failure) journal.resumptions = record.head.resumptions + 1;
  const title = titleOfMethod(type, activation.key, methodOf(env.codec, invocation.call)) + forUser(origin.user);
  const planned = recover(journal, isVoid ? undefined : record.failure, title);
  return wait('the targets of an interrupted run', (resume) =>
    services.transactionContext.pins.after(activation.key, planned, (plan) => {
      execution.recovered = { journal, plan };
      return resume();
    }),
  );
}

/** Commits a recovered journal before the run. So a method that ends its process finds this run counted (rule I5). */
export function reopenJournal({ services: { coordinator }, recovered }: Execution): Next {
  if (!recovered) return go;
  const reopen = async (): Promise<Next> => {
    recovered.journal.stage();
    if (!(await coordinator.confirmed()) || coordinator.isOver) return drop;
    if (coordinator.type.isDurable) await recovered.journal.readBack();
    return coordinator.isOver ? drop : go;
  };
  return waitFor('its replicas', reopen());
}

/** For an atomic method: begins an attempt, which locks the object, and first those that have blocked an earlier one. */
export function takeLocks(execution: Execution): Next {
  execution.transaction ??= transactionOf(execution);
  return execution.transaction ? waitFor('the locks of its transaction', execution.transaction.beginAttempt()) : go;
}

/** Lets an attempt run its method, unless it was aborted while it took its locks, or its time is up. */
export function admitAttempt({ services, transaction, invocation }: Execution): Next {
  if (!transaction) return go;
  if (services.coordinator.isOver) return drop;
  if (transaction.current?.restartReason) return restart;
  if (invocation.isCancelled?.()) return drop;
  const refusal = transaction.refusal();
  return refusal ? fail(refusal) : go;
}

/** Undefined for an ordinary method. */
function transactionOf(execution: Execution): Transaction | undefined {
  const { services, activation, invocation } = execution;
  const { type, code } = services.coordinator;
  if (!code.atomic || invocation.origin.kind === 'import') return undefined;
  const method = type.names.present(methodOf(type.env.codec, invocation.call), code);
  if (!code.atomic.includes(method) || !dropsJournal(execution, method)) return undefined;
  return new Transaction(services.transactionContext, activation, invocation, method);
}

/** A deploy may have made the method atomic since the call began. Only its journal can keep earlier effects from doubling. */
function dropsJournal(execution: Execution, method: string): boolean {
  const { services, activation, invocation, recovered } = execution;
  const { coordinator, journals } = services;
  if (!recovered) return true;
  const { tookEffect } = recovered.journal;
  if (tookEffect.length > 0) {
    const what = `a call of ${coordinator.type.title(activation.key)}.${method} goes on as an ordinary one`;
    const why = `it began before the method was atomic, and ${listed(tookEffect)} took effect`;
    coordinator.warn(`not atomic ${method}`, `${what}: ${why}`);
    return false;
  }
  coordinator.stage(activation, [{ kind: 'journal-close', id: invocation.origin.id }]);
  journals.set(invocation.origin.id, undefined);
  execution.recovered = undefined;
  return true;
}
