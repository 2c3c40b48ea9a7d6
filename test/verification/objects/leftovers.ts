/** What the replicas of a process keep beside the states. No caller can see that, so this looks inside. */
import type { Ref } from 'nact';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { isEffective } from '../../../actors/objects/replica/records/journals.js';
import { partsOf, type ShardState } from '../../../actors/sharding/shard/state.js';
import { isStored } from '../../../actors/objects/replica/stored/data.js';
import { copyWith } from '../../../actors/storage/store/keeping/stored-state.js';
import type { Change } from '../../../actors/storage/store/volume.js';
import { parseShardGroup, shardGroup } from '../../../lib/shard-names.js';
import { thawed } from '../../actors/objects/cold/thaw.js';

/** A stored `shared` with all its rows in memory. */
async function withAllRows(system: Ref<never>, shared: unknown): Promise<unknown> {
  if (!shared || !isStored(shared) || !shared.$tablet.base) return shared;
  const frozen = hostOf(system).shards.tablets.open(shared.$tablet).freeze();
  const changes = new Map<string, Change>();
  const copy = copyWith({ shared }, () => ({ version: frozen.version, base: undefined, changes }));
  for (let from: string | undefined = ''; from !== undefined;) {
    const { items, isLast } = await frozen.rows({ from }, 1000);
    for (const [key, value] of items) changes.set(key, [value, frozen.version]);
    from = isLast ? undefined : `${items.at(-1)![0]}\0`;
  }
  frozen.close();
  return copy.shared;
}

type Held = [address: string, shared: ReturnType<typeof thawed>];

/** The shards that a process holds, by their addresses. */
function shardsAt(system: Ref<never>): Promise<Held[]> {
  const shards = [...hostOf(system).members].flatMap(([group, { replica }]) => {
    const first = parseShardGroup(group);
    if (!first || !replica.state) return [];
    return partsOf(replica.state as ShardState).map(async ({ shared }, offset): Promise<Held> => [
      shardGroup(first.name, first.shard + offset, first.shards),
      thawed(await withAllRows(system, shared)),
    ]);
  });
  return Promise.all(shards);
}

/** The ids of what a repetition of a call with an idempotency key needs: the memos below it, and its failed journal. */
function idsForRepetitions(shared: Held[1]): Record<string, string[]> {
  const memos = [...(shared?.memos ?? [])].filter(([, { keyUse }]) => keyUse !== undefined);
  const journals = [...(shared?.journals ?? [])].filter(
    ([, { head, failure, until }]) => head.source.kind === 'key' && failure !== undefined && until !== undefined,
  );
  return { memos: memos.map(([id]) => id), journals: journals.map(([id]) => id) };
}

/**
 * The sends, timers, memos, journals and sessions. Some minutes of rest must end them all. If idempotency keys last for a
 * day, what their repetitions need may stay.
 */
export async function leftoversAt(system: Ref<never>, hasLastingKeys = false): Promise<string[]> {
  return (await shardsAt(system)).flatMap(([group, shared]) => {
    const needed = hasLastingKeys ? idsForRepetitions(shared) : {};
    const kept = (
      ['inboxes', 'timers', 'failed', 'memos', 'sessions', 'journals', 'stragglers', 'locks', 'decisions'] as const
    ).flatMap((part) => {
      const keys = [...(shared?.[part]?.keys() ?? [])].filter((key) => !needed[part]?.includes(String(key)));
      return keys.length > 0 ? `${group} keeps ${keys.length} ${part}, such as ${String(keys[0])}` : [];
    });
    return shared?.receipts?.bytes ? [`${group} keeps ${shared.receipts.bytes} bytes of receipts`, ...kept] : kept;
  });
}

/**
 * Does an operator's work for the calls that have failed with effects after their callers had gone: removes them from the
 * failed list. Any other failed message stays, and counts as left over.
 */
export async function removeOrphansAt(system: Ref<never>): Promise<void> {
  const {
    shards: { routes },
  } = hostOf(system);
  for (const [address, shared] of await shardsAt(system)) {
    const group = routes.get(address)?.group ?? address;
    for (const { orphan, head, entries } of [...(shared?.journals?.values() ?? [])]) {
      if (orphan === undefined || !('client' in head.source) || ![...entries.values()].some(isEffective)) continue;
      for await (const failure of routes.get(group)?.backlog()?.failed(0) ?? [])
        if (failure.id.endsWith(`-${orphan}`)) await failure.settle?.('remove');
    }
  }
}
