/**
 * Chooses the multicasts to draw, so that their arrows can be told apart whatever the time span and the width of the
 * screen. Multicasts that were drawn before stay while there is room. So a moving picture does not flicker, and zooming
 * in keeps what was visible.
 */

/** A multicast that may be drawn. */
export interface DrawCandidate {
  readonly id: string;
  readonly sender: string;
  /** Its start on the axis of time, in pixels. */
  readonly u: number;
}

/**
 * The gap to a multicast that was drawn before may be smaller by this factor, since the room changes a little with each
 * picture.
 */
const slack = 0.7;

/** The room for multicasts, and those that are drawn first. */
export interface Room {
  /** Least distance between two multicasts, in pixels. */
  readonly gap: number;
  /** Ids of the multicasts that were drawn before. */
  readonly kept: ReadonlySet<string>;
  /** Id of a multicast that is always drawn. */
  readonly pinned: string | null;
}

/** The multicasts to draw; `all` must be in the order of time. */
export function thinOut<Each extends DrawCandidate>(all: readonly Each[], room: Room): Each[] {
  const { gap } = room;
  const before = keep(all, room);
  const drawn: Each[] = [];
  const lastOf = new Map<string, number>();
  const lastAt = (i: number): number => lastOf.get((all[i] as Each).sender) ?? -Infinity;
  let next = 0;
  for (let i = 0; i < all.length; i++) {
    if (all[i] === before[next]) next += 1;
    else {
      const { u } = all[i] as Each;
      const from = (drawn.at(-1)?.u ?? -Infinity) + gap;
      const to = Math.min(u + gap / 2, (before[next]?.u ?? Infinity) - gap);
      if (u < from || u > to) continue;
      // prefer senders that were not drawn for long: one that always speaks after another would never appear
      for (let j = i + 1; (all[j]?.u ?? Infinity) <= to; j++) if (lastAt(j) < lastAt(i)) i = j;
    }
    const chosen = all[i] as Each;
    drawn.push(chosen);
    lastOf.set(chosen.sender, chosen.u);
  }
  return drawn;
}

/** The multicasts that were drawn before and still have room. */
function keep<Each extends DrawCandidate>(all: readonly Each[], { gap, kept, pinned }: Room): Each[] {
  const least = gap * slack;
  const chosen = all.find(({ id }) => id === pinned);
  let last = -Infinity;
  return all.filter((each) => {
    const isFree = each.u - last >= least && (chosen === undefined || Math.abs(each.u - chosen.u) >= least);
    if (each !== chosen && !(kept.has(each.id) && isFree)) return false;
    last = each.u;
    return true;
  });
}
