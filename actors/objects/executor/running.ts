/** The steps that run a method, and wait for what it has left behind. */
import { inEmptyContext } from '../../groups/host/runtime/async-context.js';
import { errorIn } from '../model/answer.js';
import { methodOf } from '../model/describing.js';
import { failedAfter } from '../model/errors.js';
import { RunContext } from '../run/context.js';
import { type Execution, fail, go, type Next, restart, wait, waitFor } from './execution.js';
import { runImport } from './importing.js';

/** One deploy may move a run so often, so it is resumed so many times even with fewer `attempts`. */
const resumptionsLeast = 3;

/** Gives up a call whose runs keep losing their coordinators. It may be what ends their processes. */
export function limitResumptions(execution: Execution): Next {
  const { type, code } = execution.services.coordinator;
  const journal = execution.recovered?.journal;
  if (!journal || journal.resumptions <= Math.max(type.limits.attempts, resumptionsLeast)) return go;
  const { titleWithUser } = execution.makeRun(
    type.names.present(methodOf(type.env.codec, execution.invocation.call), code),
  );
  const why = `${titleWithUser} has lost its coordinator ${journal.resumptions} times: see whether it ends its process`;
  return fail(failedAfter('conflict', why, journal.tookEffect), { isFinal: true });
}

/** Runs the method with a stopwatch, and in a span if its caller has one. */
export function runMethod(execution: Execution): Next {
  const { services, activation, invocation, branch, recovered } = execution;
  const { coordinator } = services;
  const { env, port } = coordinator.runtime;
  const { call, origin } = invocation;
  if (origin.kind === 'import')
    return waitFor('an import', runImport(coordinator, activation, execution.makeRun('import'), call));
  const run = execution.makeRun();
  const stored = branch ? branch.stored : (activation.stored ?? recovered?.journal.initial);
  const span = origin.trace && port.span(methodOf(env.codec, call), origin.trace);
  const begin = (): Promise<void> | void => run.begin(stored, call, new RunContext(run));
  const record = (): Next => {
    if (coordinator.shouldTime(run)) port.timeRun(run, true);
    span?.end(errorIn(env.codec, run.outcome.answer));
    return go;
  };
  const ended = inEmptyContext(span ? () => span.within(begin) : begin);
  if (!ended) return record();
  port.timeRun(run, false);
  const { pins } = services.transactionContext;
  return wait(run, (resume) => {
    const then = (): Promise<void> | void => resume(record());
    return branch ? ended.then(then) : pins.after(run.key, ended, then);
  });
}

/** A run that has missed a type or a service runs again once its system has that (rule NM2). */
export function awaitDependency(execution: Execution): Next {
  const { missing } = execution.run;
  if (!missing) return go;
  const provided = execution.services.dependencies.untilProvided(missing);
  return waitFor(
    'a type or a service that this process lacks',
    provided.then((isProvided) => (isProvided ? runAgain(execution) : go)),
  );
}

/** Lets the inner calls leave that an ordinary method has made and not awaited. One of them may yet fail the run. */
export function drainInnerCalls({ services, run, journaled }: Execution): Next {
  const drained = journaled?.drain();
  return drained
    ? wait('calls that its method has not awaited', (resume) =>
        services.transactionContext.pins.after(run.key, drained, () => resume()),
      )
    : go;
}

/** Fetches the timers that `awaitInboxes` counts. No other check needs rows that may be on disk. */
export function loadTimers({ services: { coordinator, backpressure }, run }: Execution): Next {
  if (coordinator.isOver || !run.outcome.effects.some(({ kind }) => kind === 'after')) return go;
  return wait('the disk', (resume) => coordinator.rows.load(() => backpressure.hasTooManyTimers(run), resume));
}

/** Goes on from an aborted run as the next coordinator would. */
function runAgain(execution: Execution): Next {
  const { services, invocation, journaled, branch } = execution;
  if (branch) return execution.giveWay({ why: 'unlocked' });
  if (journaled) {
    void journaled.drain();
    journaled.seal();
    if (journaled.journal.isStored) services.journals.set(invocation.origin.id, journaled.journal.stage());
    journaled.closed(false);
  }
  execution.invocation = { ...invocation, origin: { ...invocation.origin, isFirst: false } };
  return restart;
}
