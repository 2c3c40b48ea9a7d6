/** What the replicas of a process keep beside the states. No caller can see that, so this looks inside. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { isEffective } from '../../../actors/objects/journal/records.js';
import { partsOf, type ShardState } from '../../../actors/sharding/shard/state.js';
import { parseShardGroup, shardGroup } from '../../../lib/shard-names.js';
import { thawed } from '../../actors/objects/cold/thaw.js';

/** The shards that a process holds, by their addresses. */
function shardsAt(system: Ref<never>): [string, ReturnType<typeof thawed>][] {
  return [...hostOf(system).members].flatMap(([group, { membership }]) => {
    const first = parseShardGroup(group);
    if (!first || !membership.state) return [];
    return partsOf(membership.state as ShardState).map(({ shared }, offset): [string, ReturnType<typeof thawed>] => [
      shardGroup(first.name, first.shard + offset, first.shards),
      thawed(shared),
    ]);
  });
}

/** The sends, timers, memos, journals and sessions. Some minutes of rest must end them all. */
export function leftoversAt(system: Ref<never>): string[] {
  return shardsAt(system).flatMap(([group, shared]) => {
    if (shared?.receipts?.bytes) return `${group} keeps ${shared.receipts.bytes} bytes of receipts`;
    return (['inboxes', 'timers', 'failed', 'memos', 'sessions', 'journals', 'stragglers'] as const).flatMap((part) => {
      const keys = [...(shared?.[part]?.keys() ?? [])];
      return keys.length > 0 ? `${group} keeps ${keys.length} ${part}, such as ${String(keys[0])}` : [];
    });
  });
}

/**
 * Does an operator's work for the calls that have failed with effects after their callers had gone: removes them from the
 * failed list. Any other failed message stays, and counts as left over.
 */
export async function removeOrphansAt(system: Ref<never>): Promise<void> {
  const { routes } = hostOf(system);
  for (const [group, shared] of shardsAt(system)) {
    for (const { orphan, head, entries } of [...(shared?.journals?.values() ?? [])]) {
      if (orphan === undefined || !('client' in head.source) || ![...entries.values()].some(isEffective)) continue;
      for await (const failure of routes.get(group)?.backlog()?.failed(0) ?? [])
        if (failure.id.endsWith(`-${orphan}`)) await failure.settle?.('remove');
    }
  }
}
