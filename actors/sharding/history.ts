/**
 * Tells a shard's true state from an empty or stale one.
 *
 * A group whose members have all gone begins again, from its initial state or from an older copy. So a shard's state
 * records its *epochs*, the unbroken runs of its views, and the placement records how far they have come. A state counts
 * only if it passes through that point, as a Raft log must match its leader's.
 */

/** An epoch, and the last view of it that is known. */
export type Point = readonly [epoch: string, view: number];

/** The range of shards in a group's state. */
export interface Range {
  /** The number of shards. Absent in a group that was never packed, which has one. */
  readonly width?: number;
  /** True while it keeps a copy of the shards that it has last split off. */
  readonly isParting?: true;
}

/** Where a state comes from. */
export interface History extends Range {
  /** Its first epoch. */
  readonly origin: string;
  /** Its last epochs, oldest first; never empty. */
  readonly points: readonly Point[];
  /** Set from the removal of unserializable actors until the next member joins. Each new state is checked meanwhile. */
  readonly isPurging?: true;
}

/** What the placement knows of a shard's history. */
export interface Recorded extends Range {
  readonly origin: string;
  readonly point: Point;
}

const pointsMax = 8;

/** The history of a state that has entered a view. */
export function afterView(history: History | undefined, epoch: string, view: number): History {
  const earlier = history?.points.filter(([each]) => each !== epoch) ?? [];
  return { origin: history?.origin ?? epoch, points: [...earlier, [epoch, view] as const].slice(-pointsMax) };
}

/** The point at which a history ends. */
export function endOf({ points }: History): Point {
  return points.at(-1) as Point;
}

/** True if a state is in the recorded epoch. It then has, or is about to apply, all that the shard has confirmed. */
export function isInEpoch(history: History | undefined, recorded: Recorded | undefined): boolean {
  return history !== undefined && endOf(history)[0] === recorded?.point[0];
}

/**
 * True if a state may go on as the shard's. A durable group resumes only from its latest log, or from one that an
 * operator has forced, so any state of the same origin counts there.
 */
export function continues(history: History, recorded: Recorded | undefined, isDurable: boolean): boolean {
  if (recorded === undefined || isInEpoch(history, recorded)) return true;
  if (isDurable) return history.origin === recorded.origin;
  const [epoch, view] = recorded.point;
  return history.points.some((point) => point[0] === epoch && point[1] >= view);
}

/** The number of shards in a range. */
export function widthOf({ width = 1 }: Range): number {
  return width;
}

/** True if `one` is the later of two ranges of a group. A range only shrinks, and drops its split-off half afterwards. */
export function isLaterRange(one: Range, other: Range): boolean {
  return one.width === other.width ? !one.isParting && other.isParting === true : widthOf(one) < widthOf(other);
}

/** The record of a group after a holder has reported this history. Reports of one epoch may overtake each other. */
export function recordOf(history: History, before: Recorded | undefined): Recorded {
  const known = isInEpoch(history, before) ? before : undefined;
  const [epoch, view] = endOf(history);
  const { width, isParting } = known && isLaterRange(known, history) ? known : history;
  const point: Point = [epoch, Math.max(view, known?.point[1] ?? 0)];
  return { origin: history.origin, point, ...(width && { width }), ...(isParting && { isParting }) };
}

/** True if the placement lacks an epoch, a view or a split of this history. */
export function isAhead(history: History, recorded: Recorded | undefined): boolean {
  if (!recorded || !isInEpoch(history, recorded)) return true;
  return endOf(history)[1] > recorded.point[1] || isLaterRange(history, recorded);
}
