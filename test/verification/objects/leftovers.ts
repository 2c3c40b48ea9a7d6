/** What the replicas of a process keep beside the states. No caller can see that, so this looks inside. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/host/registry.js';
import type { Shared } from '../../../actors/objects/replica/records.js';
import type { ShardState } from '../../../actors/sharding/shard/state.js';

/** The sends, timers, memos, journals and sessions. Some minutes of rest must end them all. */
export function leftoversAt(system: Ref<never>): string[] {
  return [...hostOf(system).members].flatMap(([group, { membership }]) => {
    const shared = (membership.state as ShardState | undefined)?.shared as Shared | undefined;
    if (shared?.receipts?.bytes) return `${group} keeps ${shared.receipts.bytes} bytes of receipts`;
    return (['inboxes', 'timers', 'failed', 'memos', 'sessions', 'journals', 'stragglers'] as const).flatMap((part) => {
      const keys = [...(shared?.[part]?.keys() ?? [])];
      return keys.length > 0 ? `${group} keeps ${keys.length} ${part}, such as ${String(keys[0])}` : [];
    });
  });
}
