/** A simulated world without faults or chance, and the counting of what happens in it. */
import type { GroupSettings } from '../../../lib/membership/configuration.js';
import type { Node } from '../../../lib/state/node.js';
import { type NodeOptions, defaults } from '../../../lib/state/options.js';
import { createRandom } from '../../../transport/simulation/random.js';
import { libraryCore } from '../simulation/library.js';
import { type Process, type World, createWorld, runUntil } from '../simulation/world.js';

/** What was sent and taken in, by all nodes together. */
export interface Counts {
  readonly packets: number;
  readonly bytes: number;
  readonly steps: number;
}

/** The settings of all groups. */
export const settings: GroupSettings = { kind: 'replicated', order: 'total', codec: 'growth/1' };
/** A LAN's, in milliseconds. */
const latency = 0.1;

/** An empty world. Its nodes write no trace and measure no distances. Each goes through `adapt` when it starts. */
export function calmWorld(adapt = (node: Node) => node, options: Partial<NodeOptions> = {}): World {
  const createNode = (given: NodeOptions, now: number) =>
    adapt(libraryCore.createNode({ ...given, trace: false }, now));
  return createWorld({
    core: { ...libraryCore, createNode },
    random: createRandom(1),
    node: { ...defaults, farFrom: Infinity, ...options, domain: 'growth' },
    weights: {},
    delayMin: latency,
    delayMax: latency,
    turnDelayMax: 0,
    timerLatenessMax: 0,
    batchMax: Infinity,
    loopback: false,
    clockDrift: 0,
    streamPatience: 1000,
    livenessConnections: true,
    socketBytes: Infinity,
    habits: () => ({ pace: 0, snapshotChunks: 1, snapshotFiller: 0, replyAfter: 0, refuses: () => 'no', hashEvery: 1 }),
  });
}

/** Lets time pass; what goes wrong in it is an error. */
export function pass(world: World, millis: number): void {
  runUntil(world, world.now + millis);
  const [failure] = world.failures;
  if (failure !== undefined) throw new Error(`${failure.property}: ${failure.detail}`);
}

/** What is sent and taken in while this happens. */
export function counted(world: World, run: () => void): Counts {
  let [packets, bytes, steps] = [0, 0, 0];
  const onSend = (_: Process, sent: Uint8Array): void => {
    packets += 1;
    bytes += sent.length;
  };
  const onStep = (): void => void (steps += 1);
  world.onSend.add(onSend);
  world.onStep.add(onStep);
  run();
  world.onSend.delete(onSend);
  world.onStep.delete(onStep);
  return { packets, bytes, steps };
}

/** Lets time pass until a condition holds, for a minute at most. */
export function passUntil(world: World, what: string, holds: () => boolean): void {
  const until = world.now + 60_000;
  do {
    pass(world, 1);
    if (world.now > until) throw new Error(`not within a minute: ${what}`);
  } while (!holds());
}

/** True if so many nodes run, all are in one state, and each member is active in the view of that state. */
export function isSettled({ processes }: World, size: number): boolean {
  const nodes = processes.flatMap(({ node }) => node ?? []);
  const hasViews = ({ domain, groups, timed, donors }: Node): boolean =>
    domain?.nodes.length === size &&
    domain.number === nodes[0]?.domain?.number &&
    timed.size + donors.size === 0 &&
    [...groups].every(([, { status, queue }]) => status === 'active' && queue.length === 0);
  return nodes.length === size && nodes.every(hasViews);
}
