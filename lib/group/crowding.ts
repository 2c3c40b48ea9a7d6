/**
 * Crowding: when thousands of groups have work at once, answers take longer than repetitions would wait. The
 * repetitions would then be most of the work. So they wait for the time that the other nodes need for the crowd.
 */
import type { Millis } from '../ids.js';
import { crowdGroups, crowdMillis } from '../limits.js';
import type { Node } from '../state/node.js';

/** How much longer a repetition waits now; 0 while few groups have work. */
export function crowdDelay({ dirty, timed }: Node): Millis {
  return Math.floor((dirty.size + timed.size) / crowdGroups) * crowdMillis;
}
