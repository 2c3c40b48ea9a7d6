/**
 * Inner calls that their method has not awaited, such as the loser of a race. The shard keeps each until it has an
 * outcome, so that no crash loses it. Its ticket keeps it from running twice.
 */
import { isDeparture } from '../client/shard-client.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { errorIn } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import type { Straggler } from '../replica/records/journals.js';

/** A straggler whose target this process has not spawned yet looks again after so many milliseconds. */
const pollMillis = 1000;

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

/** Sends a straggler of an earlier term again. */
export function resendStraggler(coordinator: Coordinator, key: string, straggler: Straggler): void {
  if (coordinator.isOver) return;
  const { place, call, origin } = straggler;
  const client = coordinator.runtime.clientAt(place);
  if (!client) return void coordinator.env.after(pollMillis, () => resendStraggler(coordinator, key, straggler));
  void client.request({ key: place.key, call, origin }).then((reply) => {
    if (isDeparture(reply)) return;
    if (reply instanceof CallFailed && reply.code === 'timeout') return resendStraggler(coordinator, key, straggler);
    const { env, type } = coordinator;
    const error = reply instanceof CallFailed ? reply : errorIn(env.codec, reply.answer);
    if (error)
      env.warn(`unawaited ${type.name}`, `${type.title(key)} has not awaited a call that has failed: ${String(error)}`);
    endStraggler(coordinator, key, straggler);
  });
}
