/**
 * Inner calls that their method has not awaited, such as the loser of a race. The shard keeps each until it has an
 * outcome, so that no crash loses it. Its ticket keeps it from running twice.
 *
 * A run may begin before a slow target has answered its fence. That fence then bars the run's own call, which has to come
 * again with a higher ticket. While the method runs, its journal sees to that. Afterwards the straggler does.
 */
import { framesOf, thrownOf } from '../../common/thrown.js';
import { isDeparture } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { errorIn } from '../model/answer.js';
import { assert } from '../model/assert.js';
import { forUser, methodOf, titleOfMethod } from '../model/describing.js';
import { CallFailed } from '../model/errors.js';
import { chainOf, packOrigin, unpackOrigin } from '../model/origin.js';
import type { Straggler } from '../replica/records/journals.js';

/** A straggler whose target this process has not spawned yet looks again after so many milliseconds. */
const pollMillis = 1000;
/** If that takes so many milliseconds, the log says so. */
const patienceMillis = 30_000;

/**
 * Takes the reply to a straggler of this key, and resolves with its outcome. It forgets the straggler, and calls `then` when
 * that is confirmed. But if its own fence has barred it, it sends it again.
 */
export function concludeStraggler(
  coordinator: Coordinator,
  key: string,
  straggler: Straggler,
  reply: Reply | CallFailed,
  then?: () => void,
): Promise<Reply | CallFailed> {
  const { id, ticket, mayPassFence } = straggler;
  const fence = reply instanceof CallFailed ? undefined : reply.fence;
  if (mayPassFence && fence !== undefined) return renew(coordinator, key, straggler, fence + 1);
  coordinator.enqueue(key, (activation) => {
    coordinator.stage(activation, [{ kind: 'straggler-end', id, ticket }]);
    if (then) coordinator.whenConfirmed(then);
  });
  return Promise.resolve(reply);
}

/** Sends a straggler of an earlier term again, until it has an outcome. */
export async function resumeStraggler(coordinator: Coordinator, key: string, straggler: Straggler): Promise<void> {
  const isUnspawned = (): boolean => !coordinator.isOver && !coordinator.runtime.clientAt(straggler.place);
  const complain = (): void => warn(coordinator, key, straggler, 'that waits until this process spawns those objects');
  if (isUnspawned()) coordinator.env.after(patienceMillis, () => isUnspawned() && complain());
  const reply = await new Promise<Reply | CallFailed>((resolve) => resend(coordinator, key, straggler, resolve));
  const error = reply instanceof CallFailed ? reply : errorIn(coordinator.env.codec, reply.answer);
  if (error) warn(coordinator, key, straggler, `that has failed: ${String(error)}${framesOf(thrownOf(error))}`);
}

/** Commits a straggler with a higher ticket, and sends it. */
function renew(coordinator: Coordinator, key: string, barred: Straggler, ticket: number): Promise<Reply | CallFailed> {
  const { codec } = coordinator.env;
  const origin = unpackOrigin(codec, barred.origin);
  assert(origin.kind === 'inner', 'a straggler is an inner call');
  const straggler = { ...barred, ticket, origin: packOrigin(codec, { ...origin, ticket }), mayPassFence: false };
  return new Promise((resolve) => {
    coordinator.enqueue(key, (activation) => {
      coordinator.stage(activation, [{ kind: 'straggler', id: straggler.id, straggler }]);
      coordinator.whenConfirmed(() => resend(coordinator, key, straggler, resolve));
    });
  });
}

/** Gives the outcome to `then`, unless the term ends first. */
function resend(
  coordinator: Coordinator,
  key: string,
  straggler: Straggler,
  then: (outcome: Promise<Reply | CallFailed>) => void,
): void {
  if (coordinator.isOver) return;
  const { place, call, origin } = straggler;
  const again = (): void => resend(coordinator, key, straggler, then);
  const client = coordinator.runtime.clientAt(place);
  if (!client) return void coordinator.env.after(pollMillis, again);
  void client.request({ key: place.key, call, origin }).then((reply) => {
    if (isDeparture(reply)) return;
    if (!(reply instanceof CallFailed) || reply.code !== 'timeout')
      return then(concludeStraggler(coordinator, key, straggler, reply));
    warn(coordinator, key, straggler, `that is sent again: ${String(reply)}`);
    again();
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
