/**
 * Checks the node's lease against the present time, rather than that of the core's last step: see
 * lib/membership/lease.ts.
 */
import { type ReadIndex, readIndexOf } from '../../../lib/group/leased-reads.js';
import { hasLease as hasLeaseAt, wantLease } from '../../../lib/membership/lease.js';
import type { Node } from '../../../lib/state/node.js';
import type { Host } from '../host/host.js';

/** True if the domain cannot have gone on without this node. Keeps the lease renewed. */
export function hasLease(host: Host): boolean {
  const { core, trace } = host.incarnation;
  const since = traceTime(host);
  if (core === undefined || !hasLeaseAt(core.membership, timeForLease(host, core))) return false;
  trace?.record({ e: 'leased', g: '$domain', v: String(core.membership.config?.number), since });
  return true;
}

/**
 * The timestamp for a lease's trace record. Read it before the lease is checked, since the process may stall before it
 * writes the record.
 */
export function traceTime({ incarnation, runtime }: Host): number {
  return incarnation.trace ? runtime.nanos() : 0;
}

/** The read index of a group's member; null if a read has to go through the group. Keeps the lease renewed. */
export function readIndexFor(host: Host, group: string): ReadIndex | null {
  const { core } = host.incarnation;
  return core ? readIndexOf(core, group, timeForLease(host, core)) : null;
}

/** The later of the two clocks, as the core counts time. The core may not know yet that the machine has slept. */
function timeForLease(host: Host, { membership, wall }: Node): number {
  const { runtime, loop } = host;
  const now = runtime.now();
  if (wantLease(membership, now)) loop.wake();
  return Math.max(now, runtime.wall() - wall);
}
