/**
 * Speeds up a restart: all hosts join a small shard as soon as it has resumed from one disk. The placement would assign a
 * few shards at a time, and the many view changes would cost more than the state transfers.
 *
 * Invariant: a host joins early only while there are at most `replicas` hosts, so the placement is bound to assign it.
 */
import { sizeOf } from '../../storage/codec/snapshot.js';
import { activeHosts, isAssigned, type PlacementState, type Report, type Slot } from '../placement/state.js';
import type { LocalShard } from './local-shard.js';
import type { Sharding } from './sharding.js';

/** A shard is small if its state is below so many bytes, divided by the number of shards. */
const bytesMax = 16 * 1024 * 1024;

/** The small shards for which this report names the first holder after a restart, and that have too few members. */
export function smallAmong({ shards }: Sharding, { slots, terms }: PlacementState, news: Report['shards']): number[] {
  const share = bytesMax / shards.length;
  return news.flatMap(([number, status]) => {
    const { phase, holders, staying } = slots[number] as Slot;
    const isBack = phase === 'begun' && holders.length === 0 && status !== null && status !== 'stuck';
    if (!isBack || !terms?.isDurable || staying.length >= terms.replicas) return [];
    return sizeOf(shards[number]?.member?.replica.state, share) < share ? [number] : [];
  });
}

/** The shard's entry in the placement. During an early join, this node is added to it as if it were assigned. */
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
