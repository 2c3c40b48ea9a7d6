/** What so many groups cost four nodes that are in all of them, counted in the simulator. */
import { must } from '../../../lib/assert.js';
import type { Want } from '../../../lib/membership/parts.js';
import type { Group } from '../../../lib/state/group.js';
import { addProcess, crash, joinGroup, leaveDomain, multicast, start } from '../simulation/world.js';
import type { Process } from '../simulation/world.js';
import { type Counts, calmWorld, counted, isSettled, passUntil, settings } from './counting.js';

/** Besides the traffic: how often a node turned to a group, and the views that members got. */
export interface GroupCounts extends Counts {
  readonly visits: number;
  readonly views: number;
}

type Situation = 'form' | 'another' | 'burst' | 'join' | 'crash' | 'leave';

let visits = 0;

/** The data plane takes a group out of this set to serve it. */
class CountingDirty extends Set<Group> {
  override delete(group: Group): boolean {
    visits += 1;
    return super.delete(group);
  }
}

/** The control plane looks a group up here to review it. */
class CountingWanted extends Map<string, Want> {
  override get(name: string): Want | undefined {
    visits += 1;
    return super.get(name);
  }
}

/** Counts each situation with so many groups, one after the other in one domain. */
export function countGroups(groups: number): Record<Situation, GroupCounts> {
  const world = calmWorld((node) => ({
    ...node,
    dirty: new CountingDirty(),
    membership: { ...node.membership, wanted: new CountingWanted() },
  }));
  let views = 0;
  world.onEffect.add((_, effect) => {
    if (effect.kind === 'deliver') views += effect.items.filter(({ kind }) => kind === 'view').length;
  });
  const count = (nodes: number, act: () => void): GroupCounts => {
    visits = views = 0;
    const counts = counted(world, () => {
      act();
      passUntil(world, `${nodes} nodes have all views`, () => isSettled(world, nodes));
    });
    return { ...counts, visits, views };
  };
  const names = Array.from({ length: groups }, (_, i) => `group-${i}`);
  const joinAll = (process: Process): void => names.forEach((name) => joinGroup(world, process, name, settings));
  const four = ['a', 'b', 'c', 'd'].map((name) => addProcess(world, name));
  const oldest = must(four[0], 'a');
  const newcomer = addProcess(world, 'e');
  count(4, () => four.forEach((process) => start(world, process)));
  return {
    form: count(4, () => four.forEach(joinAll)),
    another: count(4, () => four.forEach((process) => joinGroup(world, process, 'another', settings))),
    burst: count(4, () => names.forEach((name) => multicast(world, oldest, name, 'total', false, 100))),
    join: count(5, () => {
      start(world, newcomer);
      joinAll(newcomer);
    }),
    leave: count(4, () => leaveDomain(world, newcomer)),
    crash: count(3, () => crash(world, oldest)),
  };
}
