/** Numbers for the names of sessions, workers and jobs. */
import { extensionsOf } from '../../groups/api/extensions.js';
import type { Environment } from '../../groups/api/index.js';

/** The last number that one node has given out. */
class Counter {
  last = 0;
}

/** A number that is unique within the system, and the same in each run of the test kit. */
export function nextNumber(env: Environment): number {
  return ++extensionsOf(env).get(Counter).last;
}
