/** A switched domain for a kept directory: `node dist/test/actors/disk/kept/main.js switched-6`. */
import type { Ref } from 'nact';
import { type GroupRef, multicast, spawnReplicated, switchRelease } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { copyDisks } from './voters.js';

/** These nodes never switch by themselves. */
export const options = { directory: 'switched', voters: 3, switchWhen: 'told' } as const;

/** A durable sum. */
export function spawnSum(system: Ref<never>): GroupRef<number, number> {
  return spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', { initialState: 0, durable: true });
}

/** Writes the directory `switched`, of three killed nodes whose sum is 7. */
export async function writeSwitched(folder: string): Promise<void> {
  const domain = await testDomain({ groups: options, spawn: spawnSum });
  await domain.until(switchRelease(domain.node('a').system));
  await domain.until(multicast(domain.node('a').actors, 7).durable);
  copyDisks(domain, folder);
}
