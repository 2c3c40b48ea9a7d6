/**
 * Rebalances replicas, for a better spread over zones and machines, or a more even load. A shard's *crowding* measures
 * how many of its replicas share a zone or a machine.
 *
 * Each move lowers the crowding of its shard. Or it keeps that, and goes to a node with at least two shards fewer, which
 * lowers the sum of the squares of the loads. Or it keeps both, and goes to a preferred node. So the moves come to an
 * end.
 */
import { cheapest, type Layout } from './layout.js';
import { incomingOf, type Slot, type SharedSettings } from './state.js';

/** A replica that could move. */
interface MovableReplica {
  readonly slot: Slot;
  readonly from: string;
}

/** Begins as many moves as the limit allows. True if none is under way, and none would help. */
export function balance(layout: Layout, slots: readonly Slot[], { moves }: SharedSettings): boolean {
  const held = slots.filter(({ holders }) => holders.length > 0);
  const replicas = held.filter(isStill).flatMap((slot) => slot.staying.map((from) => ({ slot, from })));
  const byNode = Map.groupBy(replicas, ({ from }) => from);
  const crowded = replicas.filter(({ slot, from }) => layout.isCrowded(from, slot.staying));
  const byLoad = (a: string, b: string): number => layout.load(a) - layout.load(b);
  const targets = layout.active.filter((node) => layout.receiving(node) < moves).sort(byLoad);
  const sources = [...byNode.keys()];
  const sortSources = (): unknown =>
    sources.sort((a, b) => byLoad(b, a) || layout.rank(b) - layout.rank(a) || layout.giving(a) - layout.giving(b));
  sortSources();
  for (let to = targets[0]; to !== undefined; to = targets[0]) {
    const best = toSpread(layout, crowded, to) ?? toEven(layout, sources, byNode, to);
    // if the best source is busy, the target waits for it: another would mean a second move
    const isMoving = best !== undefined && layout.giving(best.from) < moves;
    if (isMoving) {
      layout.assign(best.slot, to, 'staying');
      layout.assign(best.slot, best.from, 'outgoing');
      sortSources();
    }
    if (isMoving && layout.receiving(to) < moves) targets.sort(byLoad);
    else targets.shift();
  }
  return held.every(isStill);
}

function isStill(slot: Slot): boolean {
  return slot.outgoing.length === 0 && incomingOf(slot).length === 0;
}

/** How a move would change the crowding of its shard; Infinity if the replica cannot move there now. */
function changeOf(layout: Layout, { slot, from }: MovableReplica, to: string): number {
  const { staying, outgoing, stuck } = slot;
  if (outgoing.length > 0 || staying.includes(to) || stuck.includes(to)) return Infinity;
  return layout.crowding(to, staying) - layout.crowding(to, [from]) - layout.crowding(from, staying);
}

/** The replica whose move to this node would spread its shard best. */
function toSpread(layout: Layout, crowded: readonly MovableReplica[], to: string): MovableReplica | undefined {
  return cheapest(
    crowded.filter((replica) => changeOf(layout, replica, to) < 0),
    (replica) => [changeOf(layout, replica, to), -layout.load(replica.from), layout.giving(replica.from)],
  );
}

/** A replica of the fullest node that can give one to this node. The sources are sorted, the fullest first. */
function toEven(
  layout: Layout,
  sources: readonly string[],
  byNode: ReadonlyMap<string, readonly MovableReplica[]>,
  to: string,
): MovableReplica | undefined {
  for (const from of sources) {
    const gap = layout.rank(to) < layout.rank(from) ? 1 : 2;
    if (layout.load(from) < layout.load(to) + gap) return undefined;
    const found = byNode.get(from)?.find((replica) => changeOf(layout, replica, to) === 0);
    if (found) return found;
  }
  return undefined;
}
