/**
 * The clock by which a member stamps its multicasts (rule O7).
 *
 * A group's time never goes back. So it would stop for as long as all wall clocks are behind it: after a clock was set
 * back, or when the member whose clock was ahead has gone. Instead, a member adds a *clock offset* to its wall clock, and the
 * group's time runs on from where it is. Only the stamps change. The rule that turns stamps into the agreed time
 * stays the same.
 *
 * In doubt a clock offset is too small, never too large: what waits for a time then happens late, never early.
 */
import type { NodeId, WallTime } from '../ids.js';
import { clockSkewMax } from '../limits.js';
import { voidLease } from '../membership/lease.js';
import type { Group } from '../state/group.js';
import { type Node, log } from '../state/node.js';

/** The time that this member gives to a multicast that it sends now. */
export function stampOf({ wall, now }: Node, { clockOffset }: Group): WallTime {
  return Math.max(0, Math.floor(wall + now + clockOffset));
}

/** How far the group's time is ahead of the wall clock, in whole milliseconds. A joiner knows only its view's time. */
export function clockOffsetOf(node: Node, group: Group): number {
  return Math.round(group.timeAt === null ? offsetTo(node, group.time) : group.clockOffset);
}

/**
 * Follows the group's time at the next position. `stamp` is the time that the sender gave.
 *
 * A joiner stamps without a clock offset. Its multicast gets the time of the position before, which may be long ago.
 * All members then go on from that time, or else a deadline that the multicast sets could be over at once.
 */
export function followTime(node: Node, group: Group, stamp: WallTime, from: NodeId): void {
  const { clockOffset, time } = group;
  const lacksOffset = clockOffset > 0 && stamp < node.wall + node.now + clockOffset / 2;
  if (lacksOffset || stamp === time || group.timeAt === null) group.timeAt = Math.floor(node.now);
  const seen = offsetTo(node, time);
  if (lacksOffset || seen > clockOffset) group.clockOffset = seen;
  if (clockOffset > 0 || seen === 0) return;
  group.isOffsetOwn = false;
  logOffset(node, group, from);
}

/** Goes on from the time at which a durable group has stopped. */
export function resumeTime(node: Node, group: Group): void {
  group.timeAt = Math.floor(node.now);
  group.clockOffset = offsetTo(node, group.time);
  group.isOffsetOwn = true;
  if (group.clockOffset > 0) logOffset(node, group, 'its log on disk');
}

/** What the group's time was when the node's own time was zero. The node's next incarnation can go on from it. */
export function timeOriginOf({ time, timeAt }: Group): WallTime {
  return timeAt === null ? -Infinity : time - timeAt;
}

/** Goes on from the time of an earlier incarnation, whose state this member bootstraps the group with. */
export function continueTime(node: Node, group: Group, origin: WallTime): void {
  group.timeAt = Math.floor(node.now);
  group.clockOffset = offsetTo(node, origin + node.now);
  group.isOffsetOwn = true;
}

/** Counts the time for which a durable group was down. `clockOffset` is the offset that the group had before. */
export function restoreClockOffset(group: Group, clockOffset: number): void {
  if (group.clockOffset > 0 && group.isOffsetOwn && isTimePassed(clockOffset - group.clockOffset, clockOffset))
    group.clockOffset = clockOffset;
}

/** The time of a multicast without a position. Members need not agree on it, so it runs on by this member's timer. */
export function nextUnorderedTime({ now }: Node, group: Group, stamp: WallTime): WallTime {
  const { unorderedTime, unorderedAt } = group;
  const passed = stamp < unorderedTime - clockSkewMax ? Math.floor(now) - unorderedAt : 0;
  const time = Math.max(stamp, unorderedTime + passed, group.time);
  if (time > unorderedTime) group.unorderedAt = Math.floor(now);
  return time;
}

/** Takes a new reading of the wall clock: what it shows when the node's own time is zero. */
export function setClock(node: Node, wall: WallTime): void {
  const step = wall - node.wall;
  node.wall = wall;
  if (step > 0) voidLease(node.membership, node.now);
  for (const group of node.groups.values()) {
    if (group.timeAt === null) continue;
    if (step < -clockSkewMax) {
      group.clockOffset = offsetTo(node, group.time + node.now - group.timeAt);
      group.isOffsetOwn = true;
    } else if (step > 0 && group.clockOffset > 0 && !keepsTime(group, step)) {
      group.clockOffset = offsetTo(node, wall + node.now + group.clockOffset - step);
    }
  }
}

/**
 * True if a step of the wall clock moves the group's time too. A member that has its clock offset from others may just
 * have had a slow clock. It leaves the time to them.
 */
function keepsTime({ isOffsetOwn, current, clockOffset }: Group, step: number): boolean {
  return (isOffsetOwn || current?.size === 1) && isTimePassed(step, clockOffset);
}

/** A step forward is time that has passed, as in a sleep. But one that makes up most of the offset corrects the clock. */
function isTimePassed(step: number, clockOffset: number): boolean {
  return step > 0 && step < clockOffset / 2;
}

/** The offset that makes this member's clock show a time now. Clocks that nearly agree need none, and so never drift. */
function offsetTo({ wall, now }: Node, time: WallTime): number {
  const clockOffset = time - wall - now;
  return clockOffset > clockSkewMax ? clockOffset : 0;
}

function logOffset(node: Node, { name, clockOffset }: Group, from: string): void {
  const message = "a group's time is ahead of this node's clock, and runs on from there: check the machines' clocks";
  log(node, 'warn', message, { group: name, aheadMs: Math.round(clockOffset), from });
}
