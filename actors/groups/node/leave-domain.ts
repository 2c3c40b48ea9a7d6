/** How a node leaves its domain, and how it ends. */
import { CannotForce, NotAMember } from '../errors/errors.js';
import { failRest } from '../queues/receipts.js';
import { endRequests } from '../queues/requests.js';
import { hosts } from '../host/registry.js';
import { StopListeners } from '../host/nact/stop-listeners.js';
import { type Host, tell } from '../host/host.js';
import { endRemote } from '../messages/remote.js';
import { beginLeave, finish } from '../member/lifecycle/lifecycle.js';
import { reportEnd } from './failure.js';
import { endForcing } from './forcing.js';

/**
 * After this time a leaving node goes without the consent of the others, in milliseconds. Without a limit it could wait
 * for ever: the other nodes may be gone or too few to agree, or a member's function may never return. The limit is
 * below ten seconds because Docker kills a process ten seconds after asking it to stop.
 */
export const leaveMillisMax = 8000;

/**
 * How long the transport may take beyond that limit to send its last bytes, in milliseconds. A stalled peer never reads
 * them.
 */
const lastBytesMillis = 1000;

/**
 * Makes nact's `stop(system)` leave the domain. nact's own stop follows at once, so the system takes no more messages.
 */
export function wrapSystem(host: Host): void {
  const { system } = host;
  const stop = system.stop.bind(system);
  system.stop = () => {
    if (system.stopped) return;
    beginLeaveDomain(host);
    // removes only its own entry: a later system of the same name may have one by then
    if (hosts.get(system.name) === host) hosts.delete(system.name);
    stop();
  };
}

/** Leaves every group and then the domain. `used` is the part of the time to leave that is over already. */
export function beginLeaveDomain(host: Host, used = 0): void {
  if (!host.life.isActive) return;
  host.extensions.get(StopListeners).announce(host.system);
  const opening = host.life.phase === 'opening';
  host.life.becomeLeaving();
  for (const member of [...host.members.successors.values()]) beginLeave(member);
  for (const member of [...host.members.values()]) {
    if (opening) finish(member, new NotAMember(member.group, 'the system left before it was in its domain'));
    else beginLeave(member, undefined, true);
  }
  if (opening) endHost(host, undefined);
  else {
    host.life.departure.setDeadline(host.runtime.now() + leaveMillisMax - used);
    tell(host, { kind: 'leave-domain' });
  }
}

/** Ends the host once it is out of its domain. `error` is the reason if it did not leave gracefully. */
export function endHost(host: Host, error: Error | undefined): void {
  if (host.life.hasEnded) return;
  if (error) host.life.noteFailure(error);
  host.extensions.get(StopListeners).announce(host.system);
  host.life.becomeEnded(error);
  host.clock.ticker.cancel();
  const why = (error ?? host.life.diskFailure)?.message ?? 'the node left its domain';
  for (const member of [...host.members.successors.values(), ...host.members.values()]) {
    finish(member, error ?? new NotAMember(member.group, why));
  }
  for (const multicasts of host.incarnation.multicastsByGroup.values()) failRest(multicasts, why);
  endRemote(host, why);
  endRequests(host.incarnation.requests, why, host.network.transport !== undefined);
  host.incarnation.core = undefined;
  host.incarnation.rekeying?.close();
  host.inbox.takeAll();
  host.incarnation.trace?.close();
  endForcing(host, new CannotForce(why));
  void reportEnd(host, error ?? new NotAMember(host.options.domain, why));
  host.domain.complete();
  host.notes.close();
  const { disk } = host;
  // the folder stays locked until all logs are synced and closed
  const wals = Promise.all([...(disk?.wals.values() ?? [])].map((wal) => wal.close()));
  const stores = wals.then(() => disk?.stores.close());
  const millisMax = Math.max(0, host.life.departure.deadline - host.runtime.now()) + lastBytesMillis;
  void Promise.all([host.network.close(millisMax), stores.then(() => disk?.folder.close())])
    .catch((failure: unknown) => host.log.info('the transport did not close', { why: String(failure) }))
    .then(() => host.life.left.resolve());
}
