/** Keeps the core's wall clock in step with the system's. That one jumps when it is set, or after the machine slept. */
import { clockOffsetOf, setClock } from '../../../lib/group/clock.js';
import { clockSkewMax } from '../../../lib/limits.js';
import { wake } from '../../../lib/membership/control.js';
import { hasStalled, noteSleep } from '../../../lib/membership/detector.js';
import type { Group } from '../../../lib/state/group.js';
import { coreOf, type Node } from '../../../lib/state/node.js';
import type { Host } from './host.js';

/**
 * The core gets the new wall-clock time when that has moved by more than this against the monotonic clock. In
 * milliseconds.
 */
const wallDriftMillis = 10;

/**
 * Tells the core and the log if the wall clock has moved against the monotonic one, and notes a stall of this process.
 * Call it before the core is stepped. It may also be called between turns.
 */
export function followClock(host: Host, attempts = 3): void {
  const { runtime, incarnation, notes } = host;
  const now = runtime.now();
  const wall = runtime.wall() - now;
  const step = wall - host.wall;
  noteStall(host, now, step);
  if (Math.abs(step) <= wallDriftMillis || !incarnation.core) return;
  // a stall between the two readings falsifies the step, so they are taken again
  if (runtime.now() - now > wallDriftMillis) return attempts > 1 ? followClock(host, attempts - 1) : undefined;
  host.wall = wall;
  const sleptBefore = host.slept;
  host.slept = runtime.slept();
  for (const core of [incarnation.core, incarnation.core.partition.component?.core]) {
    if (!core) continue;
    setClock(core, wall);
    // as after any stall, a tick is overdue
    if (noteSleep(core.membership.detector, Math.min(step, host.slept - sleptBefore))) wake(core.membership, core.now);
  }
  if (Math.abs(step) <= clockSkewMax) return;
  const by = `${(Math.abs(step) / 1000).toFixed(1)} s`;
  const fields = { stepMs: Math.round(step) };
  const ahead = `the clock has jumped ahead by ${by}: the machine slept, or the clock was set. Check that it is right`;
  const back = `the clock was set back by ${by}: the time of the groups runs on. Check the clocks of all machines`;
  if (step > 0) notes.note('warn', 'clock ahead', ahead, fields);
  else notes.note('warn', 'clock back', back, fields);
}

/**
 * Records a stall in the host, so that it outlasts an exclusion. A sleep of the machine counts too: it shows only as a
 * `step` of the wall clock.
 */
function noteStall(host: Host, now: number, step: number): void {
  const detector = host.incarnation.core?.membership.detector;
  if (!detector) return;
  const noted = Math.max(0, host.stall.at - detector.awakeAt);
  if (hasStalled(detector, now - noted + Math.max(0, step))) host.stall = { at: now, wall: host.runtime.wall() };
}

/** Calls `f` with this node's part of a group, if it has one. The core's wall clock is up to date then. */
export function withGroup<T>(host: Host, name: string, f: (core: Node, group: Group) => T): T | undefined {
  followClock(host);
  const core = host.incarnation.core && coreOf(host.incarnation.core, name);
  const group = core?.groups.get(name);
  return core && group && f(core, group);
}

/** How far a group's time is ahead of this node's clock; 0 if the node has no member of it. */
export function clockOffsetIn(host: Host, name: string): number {
  return withGroup(host, name, clockOffsetOf) ?? 0;
}
