/**
 * The placement's part in the split of a group into a *parent* and a *child*. It learns of one from the parent's holders,
 * and makes them the child's members. The child *gathers* until they all have its state.
 *
 * Invariant: a child that gathers has never served. So it may begin again from its parent as often as need be.
 */
import { type Recorded, widthOf } from '../history.js';
import type { Layout } from './layout.js';
import { emptySlot, incomingOf, isAssigned, isLost, type PlacementState, type Slot } from './state.js';
import { carve, firstOf, nextOf, parentOf } from './table.js';

/**
 * Removes the groups within this one's range from the table. They are empty leftovers of a domain that had a group for
 * each shard, and was abandoned when two domains merged.
 */
export function absorbStrays(slots: Slot[], first: number): void {
  const end = first + widthOf(slots[first]?.recorded ?? {});
  for (let shard = first + 1; shard < end; shard++) slots[shard] = { ...emptySlot(), phase: 'inside' };
}

/** Gives the shards after a group's range a slot of their own. `before` is the group's last record. */
export function followRange({ slots, hosts }: PlacementState, first: number, before: Recorded | undefined): void {
  const slot = slots[first] as Slot;
  const recorded = slot.recorded as Recorded;
  const next = first + widthOf(recorded);
  if (next > nextOf(slots, first)) slot.overreaches = true;
  else if (slot.overreaches) delete slot.overreaches;
  const child = carve(slots, next);
  if (!child) return;
  // the domain's record of durable groups names each child that has served. If that is damaged, the child's logs tell
  if (!before && [...hosts.values()].some(({ logs }) => logs.includes(next))) child.phase = 'begun';
  else if (recorded.isParting) child.isGathering = true;
}

/** Finds the members of a group without a holder among those of its parent. True if no others will do. */
export function startChild(state: PlacementState, layout: Layout, first: number): boolean {
  const { slots, terms } = state;
  const slot = slots[first] as Slot;
  const before = slots[firstOf(slots, first - 1)];
  if (state.name === undefined || !before) return false;
  const parent = parentOf(slots, first);
  if (slot.phase === 'given-up') {
    // any other founder would begin empty
    const founder = parent?.holders.find((node) => layout.active.includes(node));
    if (founder !== undefined && slot.staying.length === 0) layout.assign(slot, founder, 'staying');
    return false;
  }
  if (slot.isGathering) slot.recorded = undefined;
  if (slot.recorded) return false;
  // its shards may be in the preceding group's lost state, so they are lost too
  if (isLost(before)) slot.phase = 'begun';
  if (!parent) {
    delete slot.isGathering;
    return slot.clearer !== undefined;
  }
  if (slot.isGathering && terms?.isDurable && parent.holders.length > 0 && slot.stuck[0] !== undefined)
    slot.clearer ??= slot.stuck[0];
  const founders = slot.clearer === undefined ? parent.holders : [];
  for (const node of founders) if (!isAssigned(slot, node)) layout.assign(slot, node, 'staying');
  if (!slot.isGathering) return slot.phase === 'new';
  if (parent.holders.length > 0) slot.phase = 'new';
  for (const node of [...slot.staying, ...slot.outgoing])
    if (!founders.includes(node)) layout.assign(slot, node, 'none');
  return true;
}

/** Applies a node's report that it has deleted a child whose founder has gone. The child then begins again. */
export function takeCleared(state: PlacementState, first: number, node: string): void {
  const slot = state.slots[first];
  if (slot?.clearer !== node) return;
  // it may have been lost with its parent meanwhile
  state.slots[first] = { ...emptySlot(), phase: slot.phase, isGathering: true };
  state.clearings = (state.clearings ?? 0) + 1;
}

/** True if all members of a child have its state, and one crash cannot lose it unless it could lose the parent. */
export function hasGathered(slots: readonly Slot[], first: number): boolean {
  const slot = slots[first] as Slot;
  const { holders = [], staying = [] } = parentOf(slots, first) ?? {};
  const least = holders.length > 1 && staying.length > 1 ? 2 : 1;
  return slot.holders.length >= least && incomingOf(slot).length === 0;
}

/** True while a child waits for its first members. It gets no further one, since calls would wait for that transfer too. */
export function awaitsMembers(slot: Slot): boolean {
  return slot.isGathering === true && incomingOf(slot).length > 0;
}
