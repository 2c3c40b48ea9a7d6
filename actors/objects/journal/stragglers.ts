/**
 * Inner calls that their method has not awaited, such as the loser of a race. The shard keeps each until it has an
 * outcome, so that no crash loses it. Its ticket keeps it from running twice.
 */
import { framesOf, summaryOf, thrownOf } from '../../storage/codec/thrown.js';
import { isDeparture } from '../client/shard-client.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { errorIn } from '../model/answer.js';
import { forUser, methodOf, titleOfMethod } from '../model/describing.js';
import { CallFailed } from '../model/errors.js';
import { chainOf, unpackOrigin } from '../model/origin.js';
import type { Straggler } from '../replica/records/journals.js';

/** A straggler whose target this process has not spawned yet looks again after so many milliseconds. */
const pollMillis = 1000;
/** If that takes so many milliseconds, the log says so. */
const patienceMillis = 30_000;

/** Forgets a straggler of this key, and calls `then` when that is confirmed. */
export function endStraggler(
  coordinator: Coordinator,
  key: string,
  { id, ticket }: Straggler,
  then?: () => void,
): void {
  coordinator.enqueue(key, (activation) => {
    coordinator.stage(activation, [{ kind: 'straggler-end', id, ticket }]);
    if (then) coordinator.whenConfirmed(then);
  });
}

/** Sends a straggler of an earlier term again, until it has an outcome. */
export function resumeStraggler(coordinator: Coordinator, key: string, straggler: Straggler): void {
  const isUnspawned = (): boolean => !coordinator.isOver && !coordinator.runtime.clientAt(straggler.place);
  const complain = (): void => warn(coordinator, key, straggler, 'that waits until this process spawns those objects');
  if (isUnspawned()) coordinator.env.after(patienceMillis, () => isUnspawned() && complain());
  resendStraggler(coordinator, key, straggler);
}

function resendStraggler(coordinator: Coordinator, key: string, straggler: Straggler): void {
  if (coordinator.isOver) return;
  const { place, call, origin } = straggler;
  const client = coordinator.runtime.clientAt(place);
  if (!client) return void coordinator.env.after(pollMillis, () => resendStraggler(coordinator, key, straggler));
  void client.request({ key: place.key, call, origin }).then((reply) => {
    if (isDeparture(reply)) return;
    if (reply instanceof CallFailed && reply.code === 'timeout') {
      warn(coordinator, key, straggler, `that is sent again: ${String(reply)}`);
      return resendStraggler(coordinator, key, straggler);
    }
    const error = reply instanceof CallFailed ? reply : errorIn(coordinator.env.codec, reply.answer);
    if (error) warn(coordinator, key, straggler, `that has failed: ${summaryOf(error)}${framesOf(thrownOf(error))}`);
    endStraggler(coordinator, key, straggler);
  });
}

/** Names the method that has made the call, and the one that it has called. */
function warn({ env, type, runtime }: Coordinator, key: string, straggler: Straggler, fate: string): void {
  const { place, call } = straggler;
  const origin = unpackOrigin(env.codec, straggler.origin);
  const caller = chainOf(origin).at(-1)?.[1] ?? type.title(key);
  const targetType = runtime.clientAt(place)?.type;
  // only its type knows how to show its key
  const target = targetType
    ? titleOfMethod(targetType, place.key, methodOf(env.codec, call))
    : `${place.kind ?? 'objects'}.of(...)`;
  env.warn(`unawaited ${type.name}`, `${caller} has not awaited a call of ${target}${forUser(origin.user)} ${fate}`);
}
