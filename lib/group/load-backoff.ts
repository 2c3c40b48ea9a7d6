/**
 * Load backoff: retransmission timers grow with the load. When thousands of groups or a hundred members have work at
 * once, answers take longer than the usual timers wait, and retransmissions would become most of the work.
 */
import type { Millis, Rank } from '../ids.js';
import { crowdGroups, crowdMillis, ackVectorsPerHeartbeat, smallDomainMax } from '../limits.js';
import type { Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';
import type { Group } from '../state/group.js';
import { draw } from '../membership/random.js';

/** How much longer a retransmission in this view waits now; 0 if the view is small and few groups have work. */
export function loadDelay(node: Node, view: AgreedView): Millis {
  return Math.floor((node.dirty.size + node.timed.size) / crowdGroups) * crowdMillis + 2 * ackVectorPause(node, view);
}

/**
 * The least time between two ack vectors of a member, unless a sender needs one at once; 0 in a small view. Otherwise
 * each reminder would make all members answer to all. The heartbeat says how often the nodes can bear to hear each
 * other.
 */
export function ackVectorPause({ options }: Node, { members: { length } }: AgreedView): Millis {
  return length > smallDomainMax ? (options.heartbeat * length) / ackVectorsPerHeartbeat : 0;
}

/**
 * The factor by which a large view stretches the delay of acknowledgements. Each ack vector goes to all, so a member of
 * a large view then reads no more ack vectors a second than one of a small view. A window that fills is still
 * acknowledged at once.
 */
export function ackStretch({ members }: AgreedView): number {
  return Math.max(1, members.length / smallDomainMax);
}

/**
 * When a member first reports for a target. The coordinator needs no report of the newest joiners, unless they may have
 * logs, and answers each with a second install. So under load they report only if the first install fails to come.
 */
export function firstReportAt(node: Node, group: Group, target: AgreedView): Millis {
  const isNeeded = group.joined < target.id || group.durability !== null || target.members[0]?.node === node.self;
  const delay = isNeeded ? 0 : loadDelay(node, target);
  return delay > 0 ? node.now + delay : 0;
}

/**
 * The members that are reminded by unicast and stream. In a large view that is one at a time, chosen at random:
 * otherwise a busy machine would make each member open a connection to each other.
 */
export function fewOf({ membership }: Node, view: AgreedView, behind: readonly Rank[]): readonly Rank[] {
  if (view.members.length <= smallDomainMax) return behind;
  const at = Math.floor(draw(membership.random) * behind.length);
  return behind.slice(at, at + 1);
}
