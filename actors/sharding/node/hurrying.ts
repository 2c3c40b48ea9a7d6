/**
 * Small shards that have resumed from one disk go to the other hosts all at once (rule Z4). At the placement's pace the
 * many changes of views would cost more than the states.
 *
 * Invariant: a host only joins early what the placement is bound to give it, since every host gets every shard.
 */
import { sizeOf } from '../../storage/codec/snapshot.js';
import { activeHosts, isAssigned, type PlacementState, type Report, type Slot } from '../placement/state.js';
import type { LocalShard } from './local-shard.js';
import type { Sharding } from './sharding.js';

/** A shard is small if it has less than its share of about so many bytes. */
const bytesMax = 16 * 1024 * 1024;

/** The small ones among the shards that this news brings back with too few members. */
export function smallAmong({ shards }: Sharding, { slots, terms }: PlacementState, news: Report['shards']): number[] {
  const share = bytesMax / shards.length;
  return news.flatMap(([number, status]) => {
    const { phase, holders, staying } = slots[number] as Slot;
    const isBack = phase === 'begun' && holders.length === 0 && status !== null && status !== 'stuck';
    if (!isBack || !terms?.isDurable || staying.length >= terms.replicas) return [];
    return sizeOf(shards[number]?.member?.replica.state, share) < share ? [number] : [];
  });
}

/** The slot that this node follows. Once the node is assigned, or may never be, that is the placement's again. */
export function slotFor({ host }: Sharding, state: PlacementState, shard: LocalShard): Slot {
  const node = host.incarnation.id;
  const slot = state.slots[shard.number] as Slot;
  if (!shard.earlyJoin.isOn) return slot;
  const hosts = activeHosts(state);
  const getsAll = hosts.includes(node) && hosts.length <= (state.terms?.replicas ?? 0);
  const willBeAssigned = getsAll && slot.holders.length > 0 && !isAssigned(slot, node) && !slot.stuck.includes(node);
  if (willBeAssigned) return { ...slot, staying: [...slot.staying, node] };
  shard.earlyJoin.end();
  return slot;
}
