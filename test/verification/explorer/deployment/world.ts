/**
 * A deployment as plain data: machines with real cores, and the network between them. Nothing in it is drawn by chance,
 * so a course of faults always gives the same world, and a world can be copied.
 *
 * Time goes on in rounds. A round brings all packets that are due and fires all timers that are due. A packet takes
 * one millisecond, and a partition loses it even on its way.
 */
import type { Effect, NodeEvent } from '../../../../lib/events.js';
import { type Node, createNode, defaults, formerNodeOf, nextTick, ready, step } from '../../../../lib/node/node.js';
import type { FormerNode } from '../../../../lib/state/options.js';
import { type Program, type Writes, beginIncarnation, createProgram, group, settings, take, write } from './program.js';

/** How all machines are set up. Everything else has its default. */
export interface Setup {
  readonly machines: number;
  readonly voters: number;
  /** True if each node keeps its votes in a folder. */
  readonly hasFolders: boolean;
  /** True if a cut resets and refuses connections, as a firewall that rejects does. */
  readonly rejects: boolean;
}

/** A running process. It outlasts the incarnations of its node. */
export interface Process {
  node: Node;
  livenessConnections: readonly string[];
  readonly program: Program;
}

export interface Machine {
  readonly index: number;
  process: Process | null;
  /** What its folder holds. */
  votes: Uint8Array | null;
  /** Of its present or last incarnation; 0 before the first. */
  incarnation: number;
}

/** An event on its way to a machine. */
interface Travelling {
  readonly at: number;
  readonly from: number;
  readonly to: number;
  readonly event: NodeEvent;
  /** The only incarnation that may get it, if it is an answer. */
  readonly incarnation?: number;
}

export interface World {
  readonly options: Setup;
  now: number;
  readonly machines: readonly Machine[];
  /** The machine of each incarnation. */
  readonly incarnations: number[];
  /** A bit for each direction of each link: see {@link linkBit}. */
  cut: number;
  travelling: Travelling[];
  /** Messages on streams that wait for a partition to end, each with the time at which its stream breaks. */
  stalled: Travelling[];
  readonly writes: Writes;
}

/** The detector's timeout, by which all waits are measured. */
export const { timeout } = defaults;
const latency = 1;
/** A stream or a probe that gets nowhere for so long is given up. */
const patience = 2 * timeout;
/** More turns for one round are a core that runs wild. */
const turnsMax = 50;

/** The names of the machines, which are their addresses too. */
export const names = 'abcde';

/** Machines that have never run, on a whole network. */
export function createWorld(options: Setup): World {
  return {
    options,
    now: 0,
    machines: Array.from({ length: options.machines }, (_, index) => ({
      index,
      process: null,
      votes: null,
      incarnation: 0,
    })),
    incarnations: [-1],
    cut: 0,
    travelling: [],
    stalled: [],
    writes: { sent: 0, confirmed: [] },
  };
}

/** The bit that says that packets from one machine do not reach another. */
export function linkBit(from: number, to: number): number {
  return 1 << (from * names.length + to);
}

/** True if packets get through in both directions, as a stream needs. */
export function canTalk({ cut }: Pick<World, 'cut'>, a: number, b: number): boolean {
  return (cut & (linkBit(a, b) | linkBit(b, a))) === 0;
}

/** Replaces the cut. Streams go on where they can. */
export function setCut(world: World, cut: number): void {
  world.cut = cut;
  const resumed = world.stalled.filter(({ from, to }) => canTalk(world, from, to));
  world.stalled = world.stalled.filter((one) => !resumed.includes(one));
  for (const one of resumed) world.travelling.push({ ...one, at: world.now + latency });
  if (!world.options.rejects) return;
  for (const { index: from } of world.machines)
    for (const { index: to } of world.machines)
      if (!canTalk(world, from, to)) tell(world, from, { kind: 'stream-down', to: names[to]!, wasUp: true });
}

/** Starts a process that knows nothing but its folder. */
export function boot(world: World, machine: Machine): void {
  machine.process = {
    node: createIncarnation(world, machine, undefined),
    livenessConnections: [],
    program: createProgram(),
  };
  turn(world, machine, firstEvents(world, machine));
}

/** Kills a process. Its machine breaks its connections, and refuses new ones. */
export function crash(world: World, machine: Machine): void {
  const { index, process } = machine;
  const address = names[index]!;
  machine.process = null;
  world.stalled = world.stalled.filter(({ from, to }) => from !== index && to !== index);
  for (const { index: to, process: other } of world.machines) {
    const hasLivenessConnection =
      other?.livenessConnections.includes(address) === true ||
      process?.livenessConnections.includes(names[to]!) === true;
    if (hasLivenessConnection && canTalk(world, index, to))
      tell(world, to, { kind: 'stream-down', to: address, wasUp: true });
  }
}

/** Has a machine's program write, unless it still waits for a write. */
export function tryWrite(world: World, machine: Machine): void {
  const events: NodeEvent[] = [];
  if (machine.process) write(machine.process.program, world.writes, events);
  if (events.length > 0) turn(world, machine, events);
}

/** Plays the next round, if there is one until this time. Otherwise moves the clock there, and returns false. */
export function playRound(world: World, until: number): boolean {
  let next = Infinity;
  for (const { at } of world.travelling) next = Math.min(next, at);
  for (const { at } of world.stalled) next = Math.min(next, at);
  for (const { process } of world.machines) if (process) next = Math.min(next, Math.ceil(nextTick(process.node)));
  world.now = Math.min(until, Math.max(next, world.now + 1));
  if (next > until) return false;
  breakStalled(world);
  const due = world.travelling.filter(({ at }) => at <= world.now);
  if (due.length > 0) world.travelling = world.travelling.filter(({ at }) => at > world.now);
  for (const machine of world.machines) {
    const events: NodeEvent[] = [];
    for (const one of due) if (one.to === machine.index && arrives(world, one)) events.push(one.event);
    if (machine.process && (events.length > 0 || nextTick(machine.process.node) <= world.now))
      turn(world, machine, events);
  }
  return true;
}

function arrives(world: World, travelling: Travelling): boolean {
  const { from, to, event, incarnation: incarnationState } = travelling;
  const { process, incarnation } = world.machines[to]!;
  if (event.kind === 'datagram') return (world.cut & linkBit(from, to)) === 0;
  if (event.kind !== 'stream') return incarnationState === incarnation;
  if (!canTalk(world, from, to)) world.stalled.push({ ...travelling, at: world.now + patience });
  else if (process === null) tell(world, from, { kind: 'stream-down', to: names[to]!, wasUp: false });
  return canTalk(world, from, to);
}

function breakStalled(world: World): void {
  for (let first = world.stalled[0]; first && first.at <= world.now; first = world.stalled[0]) {
    const ends = [first.from, first.to];
    world.stalled = world.stalled.filter(({ from, to }) => !ends.includes(from) || !ends.includes(to));
    tell(world, first.from, { kind: 'stream-down', to: names[first.to]!, wasUp: true });
    tell(world, first.to, { kind: 'stream-down', to: names[first.from]!, wasUp: true });
  }
}

/** An event from a machine's own system, for its present incarnation. */
function tell(world: World, to: number, event: NodeEvent, after = latency): void {
  world.travelling.push({ at: world.now + after, from: to, to, event, incarnation: world.machines[to]!.incarnation });
}

function createIncarnation(world: World, machine: Machine, former: FormerNode | undefined): Node {
  const { voters, hasFolders } = world.options;
  const incarnation = (machine.incarnation = world.incarnations.push(machine.index) - 1);
  const name = names[machine.index]!;
  const options = {
    ...defaults,
    domain: 'deployment',
    name,
    address: name,
    incarnation,
    seed: incarnation,
    voters,
    hasFolder: hasFolders,
    isReturning: former !== undefined,
    former,
    // copies of a world share frames: none may become another
    slabBytes: 0,
    datagramBytesMax: 1400,
  };
  return createNode(options, world.now);
}

function firstEvents({ options }: World, { votes }: Machine): NodeEvent[] {
  const inherited = { kind: 'inherited', taken: votes ? [votes] : [], others: [], isDamaged: false } as const;
  return [...(options.hasFolders ? [inherited] : []), { kind: 'join-group', group, settings }];
}

/** Takes in events, and all that follows from them at once. */
function turn(world: World, machine: Machine, events: NodeEvent[]): void {
  const process = machine.process!;
  let inbox = events;
  for (let turns = 0; inbox.length > 0 || nextTick(process.node) <= world.now; turns += 1) {
    const { node } = process;
    if (turns > turnsMax) throw new Error(`${node.self} takes more than ${turnsMax} turns at once`);
    for (const event of inbox.length > 0 ? inbox : [{ kind: 'tick' } as const]) step(node, event, world.now);
    inbox = [];
    for (const effect of ready(node, world.now)) {
      if (effect.kind !== 'restart') carryOut(world, machine, process, effect, inbox);
      else inbox = beginAnew(world, machine, process, effect);
      if (process.node !== node) break;
    }
  }
}

/** Begins the next incarnation of a process, as `actors/groups/node/restart.ts` does. Returns its first events. */
function beginAnew(
  world: World,
  machine: Machine,
  process: Process,
  { isDisplaced }: Effect & { kind: 'restart' },
): NodeEvent[] {
  const former = formerNodeOf(process.node, isDisplaced === true);
  process.node = createIncarnation(world, machine, former);
  beginIncarnation(process.program);
  return firstEvents(world, machine);
}

function carryOut(world: World, machine: Machine, process: Process, effect: Effect, inbox: NodeEvent[]): void {
  const from = machine.index;
  const send = (kind: 'datagram' | 'stream', to: number, bytes: Uint8Array): void => {
    const event = { kind, bytes: bytes.slice(), from: names[from]! };
    world.travelling.push({ at: world.now + latency, from, to, event });
  };
  switch (effect.kind) {
    case 'multicast':
      for (const { index } of world.machines) if (index !== from) send('datagram', index, effect.bytes);
      return;
    case 'unicast':
    case 'stream':
      return send(effect.kind === 'stream' ? 'stream' : 'datagram', names.indexOf(effect.to), effect.bytes);
    case 'probe':
      return probe(world, from, names.indexOf(effect.to));
    case 'look':
      return void inbox.push({ kind: 'looked', found: 'nobody' });
    case 'tether':
      process.livenessConnections = effect.to;
      return;
    case 'votes':
      machine.votes = effect.bytes.slice();
      return;
    case 'deliver':
      for (const item of effect.items) take(process.program, item, world.writes, inbox);
      if (process.program.hasApplied && !process.node.membership.isWritten) inbox.push({ kind: 'written' });
      process.program.hasApplied = false;
      return;
    case 'log':
      return watching.log?.(`${world.now} ${process.node.self} ${effect.message} ${JSON.stringify(effect.fields)}`);
    case 'refused':
    case 'group-refused':
      throw new Error(`${process.node.self} is refused: ${effect.why}`);
    case 'restart':
    case 'left':
    case 'trace':
    case 'domain':
    case 'joined':
    case 'admin-rpc':
    case 'confirm':
    case 'post':
    case 'forced':
    case 'force-refused':
    case 'publish':
    case 'subscribe':
    case 'tapped':
    case 'answer':
    case 'answered':
    case 'remote':
      return;
  }
}

/** Whoever replays a course may read the nodes' logs. */
export const watching: { log?: (line: string) => void } = {};

function probe(world: World, from: number, to: number): void {
  const address = names[to]!;
  const isCut = !canTalk(world, from, to);
  if (isCut && !world.options.rejects)
    return tell(world, from, { kind: 'probed', to: address, found: 'silence' }, patience);
  const found = !isCut && world.machines[to]!.process ? 'somebody' : 'nobody';
  tell(world, from, { kind: 'probed', to: address, found }, 2 * latency);
}
