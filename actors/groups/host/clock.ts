/** Reads the time of a node's groups between two turns of its run loop. */
import { clockOffsetOf } from '../../../lib/group/clock.js';
import type { Group } from '../../../lib/state/group.js';
import { coreOf, type Node } from '../../../lib/state/node.js';
import type { Host } from './host.js';

/** Brings the core's wall clock up to date, and notes a stall of this process. */
export function followClock({ clock, incarnation }: Host): void {
  clock.follow(incarnation.core);
}

/** Updates the core's wall clock, and calls `f` with the core's state of a group, if the core has that group. */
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
