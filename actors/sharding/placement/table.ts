/**
 * The routing table: which group holds which shards. A group holds a range of them, and has the name and the slot of the
 * first. The slots of the others are `inside`.
 */
import { widthOf } from '../history.js';
import { emptySlot, type Slot } from './state.js';

/** The first shard of the group that holds this one. */
export function firstOf(slots: readonly Slot[], shard: number): number {
  let first = shard;
  while (slots[first]?.phase === 'inside') first -= 1;
  return first;
}

/** The first shard of the next group, or else the number of all shards. */
export function nextOf(slots: readonly Slot[], shard: number): number {
  let next = shard + 1;
  while (slots[next]?.phase === 'inside') next += 1;
  return next;
}

/** The first shard and the slot of each group. */
export function groupsIn(slots: readonly Slot[]): [first: number, slot: Slot][] {
  const groups: [number, Slot][] = [];
  for (let first = 0; first < slots.length; first = nextOf(slots, first)) groups.push([first, slots[first] as Slot]);
  return groups;
}

/** For each shard, the slot of its group. */
export function slotsByShard(slots: readonly Slot[]): Slot[] {
  let last: Slot;
  return slots.map((slot) => (slot.phase === 'inside' ? last : (last = slot)));
}

/** Lets a group begin at a shard that was inside another, unless the state of that one is known to hold the shard. */
export function carve(slots: Slot[], shard: number): Slot | undefined {
  if (slots[shard]?.phase !== 'inside') return undefined;
  const first = firstOf(slots, shard);
  const { recorded } = slots[first] as Slot;
  if (recorded && first + widthOf(recorded) > shard) return undefined;
  slots[shard] = emptySlot();
  return slots[shard];
}

/** The slot of the group that has split this one off, while it still keeps these shards. */
export function parentOf(slots: readonly Slot[], first: number): Slot | undefined {
  const before = firstOf(slots, first - 1);
  const recorded = slots[before]?.recorded;
  return recorded?.isParting && before + widthOf(recorded) === first ? slots[before] : undefined;
}
