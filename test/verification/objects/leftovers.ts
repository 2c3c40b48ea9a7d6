/** What the replicas of a process keep beside the states. No caller can see that, so this looks inside. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import { isEffective } from '../../../actors/objects/journal/records.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';
import { thawed } from '../../actors/objects/cold/thaw.js';

/** The sends, timers, memos, journals and sessions. Some minutes of rest must end them all. */
export function leftoversAt(system: Ref<never>): string[] {
  return [...hostOf(system).members].flatMap(([group, { membership }]) => {
    const shared = thawed((membership.state as ShardState | undefined)?.shared);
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
  const { members, routes } = hostOf(system);
  for (const [group, { membership }] of [...members]) {
    const shared = thawed((membership.state as ShardState | undefined)?.shared);
    for (const { orphan, head, entries } of [...(shared?.journals?.values() ?? [])]) {
      if (orphan === undefined || !('client' in head.source) || ![...entries.values()].some(isEffective)) continue;
      const failed = routes.get(group)?.backlog()?.failed();
      await failed?.find(({ id }) => id.endsWith(`-${orphan}`))?.settle?.('remove');
    }
  }
}
