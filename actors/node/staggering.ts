/**
 * Staggers a burst to a durable group of one member.
 *
 * Callers that await `durable` are woken by one sync, and then send together
 * again. So the disk and the processor would wait for each other in turn. In two halves, one is synced while the other
 * is encoded and applied.
 *
 * Invariant: the core gets all events in the order in which they came.
 */
import type { NodeEvent } from '../../lib/events.js';
import { wake, type Host } from '../host/host.js';

/** For fewer multicasts, a second sync costs more than it saves. */
const burstMin = 64;
/** About the least processor time of a multicast. A sync that takes longer than a whole burst is better done once. */
const multicastMillis = 0.004;

/** Empties the inbox for a turn. The second half of a burst stays for the next turn. */
export function takeInbox(host: Host): NodeEvent[] {
  const events = host.inbox;
  if (events.length > 1 && meetsIdleDisk(host, events)) {
    host.inbox = events.splice(events.length >> 1);
    wake(host);
  } else host.inbox = [];
  return events;
}

/** True if the events are a burst of multicasts to one such group, whose disk is quick and has nothing to do. */
function meetsIdleDisk({ members, disk }: Host, events: readonly NodeEvent[]): boolean {
  const [first] = events;
  if (first?.kind !== 'multicast') return false;
  const member = members.get(first.group);
  // the others' disks and the network between them may be slow
  if (member?.membership.view?.members.length !== 1) return false;
  const { outbox } = member;
  const count = outbox.last - first.message + 1;
  const syncMillis = disk?.journals.get(first.group)?.current?.writer.syncMillis ?? Infinity;
  if (count < burstMin || syncMillis > count * multicastMillis) return false;
  if (outbox.unconfirmed?.length !== 0 || outbox.stable !== first.message - 1) return false;
  // without a receipt nobody waits for the disk
  if (outbox.receipts.get(first.message) === undefined) return false;
  return events.every((event) => event.kind === 'multicast' && event.group === first.group);
}
