/**
 * Crowding: when thousands of groups or a hundred members have work at once, answers take longer than repetitions would
 * wait. The repetitions would then be most of the work. So they wait for the time that the nodes need for the crowd.
 */
import type { Millis } from '../ids.js';
import { crowdGroups, crowdMillis, rowsPerHeartbeat, smallDomainMax } from '../limits.js';
import type { Node } from '../state/node.js';
import type { View } from '../state/view.js';

/** How much longer a repetition in this view waits now; 0 if the view is small and few groups have work. */
export function crowdDelay(node: Node, view: View): Millis {
  return Math.floor((node.dirty.size + node.timed.size) / crowdGroups) * crowdMillis + 2 * rowPause(node, view);
}

/**
 * The least time between two rows of a member, unless a sender needs one at once; 0 in a small view. Otherwise each
 * reminder would make all members answer to all. The heartbeat says how often the nodes can bear to hear each other.
 */
export function rowPause({ options }: Node, { members: { length } }: View): Millis {
  return length > smallDomainMax ? options.heartbeat * Math.min(1, length / rowsPerHeartbeat) : 0;
}

/**
 * How many times as long a member collects before it acknowledges. Each row goes to all, so a member of a large view
 * then reads no more rows a second than one of a small view. A window that fills is still acknowledged at once.
 */
export function ackStretch({ members }: View): number {
  return Math.max(1, members.length / smallDomainMax);
}
