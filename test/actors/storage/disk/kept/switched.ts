/** The program of the kept directory `switched-6`. */
import type { Ref } from 'nact';
import { type GroupRef, spawnReplicated } from '../../../../../actors/index.js';

/** The options of the three killed nodes that have written it. Their sum is 7. */
export const options = { directory: 'switched', voters: 3 } as const;

/** A durable sum. */
export function spawnSum(system: Ref<never>): GroupRef<number, number> {
  return spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: true });
}
