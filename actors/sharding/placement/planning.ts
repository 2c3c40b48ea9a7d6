/**
 * Decides which nodes hold which shards: repair first, then balance. It is a pure function of the placement's state, and
 * runs after each change of that.
 *
 * Invariant: a holder is taken out of a shard only while `replicas` other nodes hold the shard and stay.
 */
import { balance } from './balancing.js';
import { cheapest, Layout } from './layout.js';
import { incomingOf, isAssigned, isLost, type PlacementState, type Slot, type SharedSettings } from './state.js';
import { awaitsMembers, hasGathered, startChild } from './splits.js';
import { groupsIn } from './table.js';
import { isVacant, vacate } from './vacancies.js';

/** Brings the placement a step closer to its goal. */
export function plan(state: PlacementState): void {
  const { terms, slots } = state;
  if (!terms) return;
  const layout = new Layout(state);
  const wanted = Math.min(terms.replicas, layout.active.length);
  for (const [shard, slot] of groupsIn(slots)) {
    for (const node of slot.staying) if (layout.host(node).isLeaving) vacate(state, slot, node);
    for (const node of slot.staying) if (layout.host(node).isLeaving) layout.assign(slot, node, 'outgoing');
    if (slot.holders.length > 0) trim(layout, slot, terms);
    else if (!startChild(state, layout, shard)) start(layout, slot, shard, wanted);
  }
  for (const [first, slot] of groupsIn(slots))
    if (slot.isGathering && hasGathered(slots, first)) delete slot.isGathering;
  const isShort = ({ holders, staying }: Slot): boolean => holders.length > 0 && staying.length < wanted;
  const short = groupsIn(slots).filter(([, slot]) => isShort(slot));
  short.sort(([, a], [, b]) => a.holders.length - b.holders.length);
  // each shard gets one more replica before any gets two
  for (let round = 0; round < wanted; round++)
    for (const [shard, slot] of short) if (isShort(slot) && !awaitsMembers(slot)) repair(layout, slot, shard, terms);
  const canGrow = ({ staying, stuck }: Slot): boolean =>
    layout.active.some((node) => !staying.includes(node) && !stuck.includes(node));
  if (short.some(([, slot]) => !isShort(slot) || canGrow(slot))) state.isBalanced = false;
  else if (!state.isBalanced && state.calmAt === null && layout.active.length === state.hosts.size)
    state.isBalanced = balance(layout, slots, terms);
}

/** Finds the first members of a shard that nobody holds. One that has begun can only come back from a log. */
function start(layout: Layout, slot: Slot, shard: number, wanted: number): void {
  const isOwner = (node: string): boolean => layout.host(node).logs.includes(shard);
  // a shard that was given up gets one founder, which waits for no holder; the others then join it as usual
  const count = slot.phase === 'given-up' ? 1 : isLost(slot) && slot.staying.length > 0 ? Infinity : wanted;
  if (slot.staying.length >= count) return;
  const candidates = slot.phase === 'begun' ? layout.active.filter(isOwner) : layout.active;
  while (slot.staying.length < count) {
    const node = cheapest(
      candidates.filter((each) => !isAssigned(slot, each)),
      (each) => [layout.crowding(each, slot.staying), layout.load(each)],
    );
    if (node === undefined) return;
    layout.assign(slot, node, 'staying');
  }
}

/** Takes the members out that a shard does not need. */
function trim(layout: Layout, slot: Slot, { replicas }: SharedSettings): void {
  for (const node of slot.stuck) layout.assign(slot, node, 'none');
  while (slot.staying.length > replicas) {
    const node = cheapest(slot.staying, (each) => [
      Number(slot.holders.includes(each)),
      -layout.crowding(each, slot.staying),
      -layout.load(each),
    ]);
    layout.assign(slot, node as string, 'outgoing');
  }
  if (slot.outgoing.length === 0) return;
  const isComplete = slot.staying.length === replicas && incomingOf(slot).length === 0;
  for (const node of slot.outgoing) {
    if (!isComplete && slot.holders.includes(node)) continue;
    layout.assign(slot, node, 'none');
    slot.holders = slot.holders.filter((each) => each !== node);
  }
}

/**
 * Assigns one more node to a shard with too few. A node at its limit of transfers may be broken, so the shard waits for
 * one only if that spreads the replicas better.
 */
function repair(layout: Layout, slot: Slot, shard: number, { moves, replicas }: SharedSettings): void {
  const hasData = (each: string): boolean => slot.holders.includes(each) || layout.host(each).logs.includes(shard);
  const hosts = isVacant(slot, replicas) ? layout.active.filter(hasData) : layout.active;
  const node = cheapest(
    hosts.filter((each) => !slot.staying.includes(each) && !slot.stuck.includes(each)),
    (each) => [
      Number(!slot.holders.includes(each)),
      layout.crowding(each, slot.staying),
      Number(layout.receiving(each) >= moves),
      Number(!layout.host(each).logs.includes(shard)),
      layout.load(each),
      layout.receiving(each),
    ],
  );
  if (node === undefined) return;
  if (slot.holders.includes(node) || layout.receiving(node) < moves) layout.assign(slot, node, 'staying');
}
