/** A server's part in the domain. This also runs on the last release. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Ref, start } from 'nact';
import { firstValueFrom } from 'rxjs';
import { groups, readiness, tcp } from '../../actors/index.js';
import type { SpawnedSharded } from '../../actors/sharding/index.js';
import type { Place } from './work.js';

/** The pause between two looks at what has no event. */
export const pollMillis = 50;

/** Starts the server's system. */
export function joinDomain({ domain, index, seeds, directory }: Place, durable = true): Ref<never> {
  const transport = tcp({ listen: seeds[index], seeds });
  const options = { domain, name: `server-${index}`, voters: seeds.length, transport };
  return start(groups({ ...options, insecure: true, ...(durable && { directory }) }));
}

/**
 * Resolves when all servers hold their copies, and nothing moves. A placement's own `isSettled` would also wait out
 * `rebalanceAfter`, once a server has been away.
 */
export async function untilWhole(
  system: Ref<never>,
  { seeds }: Place,
  types: readonly Pick<SpawnedSharded<never>, 'placement'>[],
): Promise<void> {
  for (; ; await sleep(pollMillis)) {
    const placements = await Promise.all(types.map(({ placement }) => firstValueFrom(placement)));
    const shards = placements.flatMap((placement) => placement.shards);
    const isHeld = shards.every(({ status, holders }) => status === 'ok' && holders.length === seeds.length);
    if (isHeld && readiness(system).isSafe) return;
  }
}
