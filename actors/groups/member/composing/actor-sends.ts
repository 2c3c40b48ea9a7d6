/**
 * `ctx.send` to an ordinary actor, which is not a group. Such an actor lives in one process, so one replica dispatches
 * the message (a *telling*), at most once. The message does not enter the replicated outbox.
 */
import { dispatch } from 'nact';
import type { Delivery } from '../../../../lib/events.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { decodeValue } from '../../../storage/codec/values.js';
import type { LocalMember } from '../../host/local-member.js';
import { type NactRef, outside } from '../../host/nact/nact-internals.js';
import { deadLetter, reach, RemoteRef } from '../../messages/remote.js';

/**
 * Returns the action to run when the call commits. The replica on the actor's node dispatches, or else the one that
 * multicast the causing message; for a view that is the oldest. A member that leaves applies its own multicasts, but
 * may miss the last of others. A shard's members leave whenever it moves, so there the sender of the cause always
 * dispatches.
 */
export function tellingOf(
  { host, group, replica, isDurable }: LocalMember,
  to: NactRef,
  message: Uint8Array,
  cause?: Delivery,
): () => void {
  const { view, me, isRecovering, call } = replica;
  const [kind, first, second] = host.refs.pack(to) as unknown[];
  // an actor of a system outside the domain can only be one of this process
  const node = kind === 'member' ? second : (first ?? me?.id);
  const near = host.shards.routes.has(group) ? undefined : view?.members.find(({ id }) => id === node);
  const teller = near ?? view?.members[cause?.fromRank ?? 0];
  const tellings = (replica.output.tellings ??= []);
  if (isRecovering || me !== teller) return () => {};
  const tell = (): void => {
    try {
      const value = decodeValue(message, host.refs);
      // nact drops a dispatch once the system has been stopped, but its members still apply their last messages
      if (to instanceof RemoteRef) reach(host, to).dispatch(value);
      else dispatch(outside(to), value);
    } catch (error) {
      deadLetter(host, 'ctx.send', String(to.path), summaryOf(error));
    }
  };
  // a durable group waits for the disks: a cause that a crash has lost, such as a timer, could run again and send twice
  return isDurable ? () => tellings.push([call?.position ?? 0, tell]) : tell;
}

/** Called when all members have everything up to this position on disk. */
export function tellUpTo({ replica }: LocalMember, position: number): void {
  const { tellings } = replica.output;
  for (const [, tell] of tellings?.splice(0, tellings.findLastIndex(([cause]) => cause <= position) + 1) ?? []) tell();
}
