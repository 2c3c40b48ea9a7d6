/**
 * What has to hold around an object before its run ends. All must pass in one turn of the event loop, so after any wait
 * they begin again. The state itself is checked earlier, by `WorkingCopy.finish`. A participant passes these steps with its
 * intent, and not again when that commits.
 */
import type { Packed } from '../../storage/codec/packed.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import { claimValues } from '../indexes/ordinary-claims.js';
import { gainedBy } from '../indexes/unique-values.js';
import { CallFailed } from '../model/errors.js';
import type { Run } from '../run/run.js';
import { drop, type Execution, fail, go, type Next, restart, waitFor } from './execution.js';

/** A run that waits for an inbox looks again after so many milliseconds. */
const pollMillis = 20;

/** The term must last, and so must the attempt of a transaction. An older one may have wounded it (rule Y6). */
export function checkAborted({ services, transaction }: Execution): Next {
  if (services.coordinator.isOver) return drop;
  return transaction?.current?.restartReason ? restart : go;
}

/** A run in a transaction has claimed its unique values by the indexes of its start. Those must still be in force. */
export function checkIndexesInForce(execution: Execution): Next {
  const { services, run, branch, indexesAtStart } = execution;
  const indexes = services.indexer.refresh();
  if (!branch || run.hasFailed || indexes === indexesAtStart) return go;
  return indexes?.unique.length || indexesAtStart?.unique.length ? execution.giveWay({ why: 'unlocked' }) : go;
}

/** During a deploy, only another process may have the function of an index. It has to tell the object's keys (rule IX11). */
export function awaitIndexKeys({ services: { indexer }, run }: Execution): Next {
  const state = indexer.isInUse ? newStateOf(run) : undefined;
  if (state === undefined) return go;
  const states = [state, run.copy.storedBefore];
  if (indexer.canList(run.key, states)) return go;
  return waitFor(
    'a process with the function of an index',
    indexer.prepare(run.key, states).then((error) => (error ? fail(error) : go)),
  );
}

/** Bounds the bytes that the replicas have yet to confirm. */
export function awaitReplicas({ services: { coordinator }, run }: Execution): Next {
  if (!coordinator.isCongested || run.outcome.effects.length === 0) return go;
  return waitFor(
    'its replicas',
    coordinator.confirmed().then(() => go),
  );
}

/** A run that sends to a full inbox waits for room, unless another object may be waiting for its key (rule B6). */
export function awaitInboxes(execution: Execution): Next {
  const { services, activation, invocation, run, branch } = execution;
  const { env, type } = services.coordinator;
  if (run.outcome.effects.length === 0) return go;
  const isAwaited = branch
    ? !branch.options.heedsInboxes
    : activation.isAwaited || services.transactionContext.locks.has(run.key);
  const obstacle = services.backpressure.obstacleTo(run, execution.waited < type.limits.timeLimit, isAwaited);
  if (!obstacle) return go;
  if (!obstacle.waits)
    return fail(
      new CallFailed(
        'busy',
        `${type.title(run.key)} is busy: ${obstacle.why}; so ${run.titleWithUser} commits nothing`,
      ),
    );
  // the inbox may need one of its locks to drain
  if (branch) return execution.giveWay({ why: 'full' });
  execution.releaseClaim();
  invocation.onWait?.();
  execution.waited += pollMillis;
  return waitFor('room for its sends', sleep(env, pollMillis));
}

/** An ordinary run locks the unique values that it gains, and finds them free (rule UQ3). A transaction has done so. */
export function claimUniqueValues(execution: Execution): Next {
  const { services, run, branch } = execution;
  const { indexer, transactionContext } = services;
  const { set: indexes } = indexer;
  if (execution.claim && execution.claim.indexes !== indexes) execution.releaseClaim();
  if (execution.claim || branch || !indexes?.unique.length) return go;
  const state = newStateOf(run);
  const values = state === undefined ? [] : gainedBy(indexes, run, state);
  if (values.length === 0) return go;
  const claim = async (): Promise<Next> => {
    execution.claim = await claimValues(transactionContext, indexer, indexes, run, values);
    const { error } = execution.claim;
    return error && indexer.refresh() === indexes ? fail(error) : go;
  };
  return waitFor('its unique values', claim());
}

function newStateOf({ outcome }: Run): Packed | undefined {
  return outcome.effects.findLast((effect) => effect.kind === 'state')?.data;
}
