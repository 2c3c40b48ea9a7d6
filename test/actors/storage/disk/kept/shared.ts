/** Busy groups for a kept directory: `node dist/test/actors/storage/disk/kept/main.js shared-5`. */
import type { Ref } from 'nact';
import { type GroupRef, multicast, spawnReplicated } from '../../../../../actors/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { copyDisks } from './voters.js';

/** Each group has confirmed so many messages. */
export const confirmed = 60;

/** Eight durable counters. */
export function spawnCounters(system: Ref<never>): GroupRef<number, number>[] {
  return Array.from({ length: 8 }, (_, i) =>
    spawnReplicated(system, (sum: number, n: number) => sum + n, `sum${i}`, { initialState: 0, durable: true }),
  );
}

/** Writes the directory `shared`, of three nodes that have lost power. Their logs lack what the shared logs have. */
export async function writeShared(folder: string): Promise<void> {
  const domain = await testDomain({ groups: { directory: 'shared' }, spawn: spawnCounters });
  for (let i = 0; i < confirmed; i++)
    await domain.until(Promise.all(domain.node('a').actors.map((ref) => multicast(ref, 1).durable)));
  domain.losePower();
  copyDisks(domain, folder);
}
