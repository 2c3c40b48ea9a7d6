/**
 * What sharded actors cost the core with so many nodes, counted in the simulator. Each shard is a group of three, and
 * the placement a group of all nodes.
 */
import { must } from '../../../lib/assert.js';
import { ask, crash, joinGroup, leaveGroup, multicast, type Process } from '../simulation/world.js';
import { type Counts, counted, pass, passUntil, settings } from './counting.js';
import { startDomain } from './nodes.js';

const replicas = 3;
const calls = 100;
const call = { asMember: false, replies: 0, timeout: 5000, bytes: 50, order: 'total', uniform: true } as const;

/** Counts each situation with so many nodes and as many shards, one after the other in one domain. */
export function countShards(size: number): Record<'call' | 'report' | 'move' | 'crash', Counts> {
  const { world, processes, count } = startDomain(size);
  const at = (i: number): Process => must(processes[i % size], 'a node');
  const traffic = ({ packets, bytes, steps }: Counts, times = 1): Counts => ({
    packets: packets / times,
    bytes: bytes / times,
    steps: steps / times,
  });
  count(size, () => {
    for (const [shard, process] of processes.entries()) {
      joinGroup(world, process, 'placement', settings);
      for (let i = 0; i < replicas; i++) joinGroup(world, at(shard + i), `shard-${shard}`, settings);
    }
  });
  const callAll = (): void => {
    for (let i = 0; i < calls; i++) {
      const caller = at(7 * i);
      ask(world, caller, `shard-${(7 * i + (size >> 1)) % size}`, call);
      passUntil(world, 'the call has ended', () => caller.caller.open.size === 0);
    }
  };
  // the next heartbeats must not fall into the counts
  pass(world, 1000 - (world.now % 1000) + 10);
  const move = (): void => {
    count(size, () => joinGroup(world, at(size >> 1), 'shard-1', settings));
    leaveGroup(world, at(1), 'shard-1');
    passUntil(world, 'the old member has left', () => at(1).node?.groups.has('shard-1') === false);
  };
  return {
    call: traffic(counted(world, callAll), calls),
    report: traffic(count(size, () => (multicast(world, at(2), 'placement', 'total', true, 100), pass(world, 50)))),
    move: traffic(counted(world, move)),
    crash: traffic(count(size - 1, () => crash(world, at(size >> 1)))),
  };
}
