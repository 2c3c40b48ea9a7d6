/**
 * What a domain of so many nodes costs, counted in the simulator. The nodes begin in one state and form groups of ten.
 * Their heartbeat is a second.
 */
import { must } from '../../../lib/assert.js';
import { type DomainId, nodeId } from '../../../lib/ids.js';
import { enter } from '../../../lib/membership/learning.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { carryOut } from '../../../lib/node/outputs.js';
import type { Node } from '../../../lib/state/node.js';
import { defaults } from '../../../lib/state/options.js';
import { ordinary } from '../../lib/profiles.js';
import { addProcess, crash, joinGroup, type Process, start, type World } from '../simulation/world.js';
import { type Counts, calmWorld, counted, isSettled, pass, passUntil, settings } from './counting.js';

/** Besides the traffic: the connections that nodes opened to probe others, and the simulated time. */
export interface NodeCounts extends Counts {
  readonly probes: number;
  readonly millis: number;
}

const heartbeat = 1000;
const groupSize = 10;

/** The state of the first so many processes that a world starts. */
function configOf(size: number): Config {
  const nodes = Array.from({ length: size }, (_, i) => {
    const [name, incarnation] = [`n${i}`, i + 1];
    const claims = {
      weight: 1,
      process: '',
      metadata: defaults.metadata,
      ...ordinary,
      publicKey: '',
    };
    return { id: nodeId(name, incarnation), name, incarnation, address: `addr-${name}`, ...claims, joined: 1 };
  });
  const rules = { quorum: 'majority', heartbeat: 0, timeout: 0 } as const;
  return { id: 'n0#1' as DomainId, number: 1, rules, nodes, groups: new Map() };
}

/** A running domain, and a function that counts from an act until so many nodes have all views. */
export interface CountedDomain {
  readonly world: World;
  readonly processes: readonly Process[];
  readonly count: (nodes: number, act: () => void) => NodeCounts;
}

/** Starts so many nodes in one configuration. */
export function startDomain(size: number): CountedDomain {
  const config = configOf(size);
  const letIn = (node: Node): Node => {
    if (node.options.incarnation <= size) enter(node.membership, config, [], node.now);
    carryOut(node);
    return node;
  };
  const world = calmWorld(letIn, { heartbeat, timeout: 10 * heartbeat, timeoutMax: 30 * heartbeat });
  let probes = 0;
  world.onEffect.add((_, { kind }) => void (kind === 'probe' && probes++));
  const count = (nodes: number, act: () => void): NodeCounts => {
    const from = world.now;
    probes = 0;
    const counts = counted(world, () => {
      act();
      passUntil(world, `${nodes} nodes have all views`, () => isSettled(world, nodes));
    });
    return { ...counts, probes, millis: Math.round(world.now - from) };
  };
  const processes = config.nodes.map(({ name }) => addProcess(world, name));
  for (const process of processes) start(world, process);
  pass(world, heartbeat / 4);
  return { world, processes, count };
}

/** Counts each situation with so many nodes, one after the other in one domain. */
export function countNodes(size: number): Record<'form' | 'join' | 'crash' | 'oldest' | 'idle', NodeCounts> {
  const { world, processes, count } = startDomain(size);
  const groupOf = (rank: number): string => `group-${Math.floor(rank / groupSize)}`;
  return {
    form: count(size, () => processes.forEach((process, i) => joinGroup(world, process, groupOf(i), settings))),
    join: count(size + 1, () => start(world, addProcess(world, 'newcomer'))),
    crash: count(size, () => crash(world, must(processes[size >> 1], 'a node in the middle'))),
    oldest: count(size - 1, () => crash(world, must(processes[0], 'the oldest'))),
    idle: count(size - 1, () => pass(world, heartbeat - 1)),
  };
}
