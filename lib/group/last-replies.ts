/**
 * A leaving member's last replies (R9). They travel on links, and the news of its leave in datagrams, which may be
 * faster. A client would then stop waiting, and lose a reply that is on its way.
 */
import type { Group } from '../state/group.js';
import type { LastReplies, Node } from '../state/node.js';

/** True if the clients have all that this node had for them at the first call, or a heartbeat has passed since. */
export function haveRepliesArrived(node: Node, group: Group): boolean {
  if (group.served.size === 0) return true;
  const { until, numbers } = node.lastReplies.getOrInsertComputed(group, () => lastRepliesOf(node, group));
  const isUnderWay = numbers.some(({ client, last }) => {
    const link = node.links.get(client);
    // held messages may leave as one, so that number may never come
    const isBusy = link !== undefined && link.unacknowledged.length + link.p2pMessages.held.length > 0;
    return isBusy && link.sent - link.unacknowledged.length < last;
  });
  return !isUnderWay || node.now >= until;
}

function lastRepliesOf({ links, now, options }: Node, { served }: Group): LastReplies {
  const numbers = [...served.keys()].map((client) => {
    const link = links.get(client);
    return { client, last: link ? link.sent + link.p2pMessages.held.length : 0 };
  });
  return { until: now + options.heartbeat, numbers };
}
