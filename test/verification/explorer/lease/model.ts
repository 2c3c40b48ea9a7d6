/**
 * A timed model of the lease rule. Unlike the other searches it runs none of the real code.
 *
 * The nodes a, b and c begin in one configuration, and n may join them. One node, the *reader*, asks for leases. That is
 * enough, since the lease of another node only makes proposers wait.
 *
 * - **Time** passes in ticks, and all timers count down, so a run may be of any length. A grant lasts one tick longer than
 *   the reader counts it, and the reader's clock may lose one tick meanwhile. While the reader sleeps, its clock stands.
 * - **Messages** stay in the network for ever. So each may come at any time, many times, or never.
 * - **No step is forced.** So any node may freeze or crash at any point, and any node may suspect and propose.
 * - **Paxos** is taken as correct. Any proposed value may be chosen once a quorum knows the configuration before it (D3).
 *   Any node of that configuration may be the first to learn it, as a proposer that has adopted the value (D5).
 *
 * The search leaves out what cannot help to break the invariant. It ends a run once the reader can have no more lease, or
 * can no longer be taken out. A request that has run out gets no more grants, which would only make proposers wait. A
 * value that no part of the rule concerns is proposed and chosen in one step.
 */

/** The parts of the rule. A mutant of the model lacks one of them. */
export const parts = {
  everyNode: 'a lease needs the grant of every other node',
  newNodes: 'also of one that has joined since the request',
  fromRequest: 'a grant counts from the request, and not from its arrival',
  margin: 'the reader counts a grant for less than its length',
  sleepVoidsGrants: 'a sleep voids the grants',
  sleepVoidsRequests: 'a sleep voids the open requests',
  leaver: 'a node that has asked to leave has no lease',
  vacancy: 'no node has a lease while a seat is vacant',
  currentRequest: 'a node grants nothing to a request from an earlier configuration',
  keptGrants: 'a node remembers its grants in the next configuration',
  exclusionWaits: 'an exclusion waits for the grant of its proposer',
  exclusionBars: 'who has proposed an exclusion grants no more',
  newcomerWaits: 'a newcomer counts as having granted at its entry',
  newcomerHears: 'only a packet from a configuration with the newcomer ends that wait',
  recoveryWaits: 'a restarted node counts as having granted at its start',
} as const;

export type Part = keyof typeof parts;

/** What a search covers. */
export interface World {
  /** The index of the reader in {@link names}. */
  readonly reader: number;
  /** What n is: a new node, or a restarted voter that may run a recovery round (P5, Q2). */
  readonly newcomer: 'new' | 'restarted';
  /** The most configuration changes in a run. */
  readonly changes: number;
  /** The most requests for a lease in a run. */
  readonly requests: number;
  /** The length of a grant, in ticks; at least 2. */
  readonly length: number;
  /** True if any one vote decides. That covers every kind of quorum, verified deaths included. */
  readonly isAnyQuorum: boolean;
  readonly without: Part | null;
}

/** A set of nodes, as one bit for each. */
type Nodes = number;

/** A request for a lease, with the grants that answer it. */
interface Request {
  /** The reader's configuration when it asked. */
  readonly number: number;
  /** For how many more ticks of its clock the reader counts these grants. */
  readonly left: number;
  /** True if the reader's clock has lost a tick since the request. */
  readonly hasLagged: boolean;
  readonly sent: Nodes;
  readonly arrived: Nodes;
}

export interface State {
  /** All configurations that are chosen. */
  readonly configs: readonly Nodes[];
  /** True if some proposer has learned the last of them. */
  readonly isTold: boolean;
  /** A value that may be chosen next, or 0. */
  readonly proposal: Nodes;
  /** The number of each node's configuration, or {@link outside}, or {@link ended}. */
  readonly knows: readonly number[];
  /** For how many more ticks each node's grant to the reader lasts. */
  readonly granted: readonly number[];
  /** The same, for the grant that n assumes at its start or entry. */
  readonly assumed: number;
  /** The nodes whose proposals rule a lease out, for as long as they stay in their configuration. */
  readonly barred: Nodes;
  readonly isLeaving: boolean;
  /** The node whose votes n has, or 0. */
  readonly seat: Nodes;
  readonly requests: readonly Request[];
}

/** Gets each state that can follow, with the words for its step. */
export type Emit = (next: State, step: () => string) => void;

export const names = ['a', 'b', 'c', 'n'] as const;
const all = [0, 1, 2, 3];
const n = 3;
const outside = -1;
const ended = -2;
const seats = 3;

export const first: State = {
  configs: [0b111],
  isTold: true,
  proposal: 0,
  knows: [0, 0, 0, outside],
  granted: [0, 0, 0, 0],
  assumed: 0,
  barred: 0,
  isLeaving: false,
  seat: 0,
  requests: [],
};

export const nameOf = (node: number): string => names[node] ?? '';
const only = (node: number): Nodes => 1 << node;
const has = (nodes: Nodes, node: number): boolean => (nodes & only(node)) !== 0;
const sizeOf = (nodes: Nodes): number => (nodes & 1) + ((nodes >> 1) & 1) + ((nodes >> 2) & 1) + (nodes >> 3);
const spell = (nodes: Nodes): string => `{${names.filter((_, node) => has(nodes, node)).join(' ')}}`;

/** D2: more than half, or half with the oldest. */
function isQuorum(config: Nodes, among: Nodes): boolean {
  const twice = 2 * sizeOf(config & among);
  return twice > sizeOf(config) || (twice === sizeOf(config) && (config & -config & among) !== 0);
}

/** True if the reader believes that it has a lease. */
export function hasLease({ reader, newcomer, without }: World, state: State): boolean {
  const config = state.configs[state.knows[reader]!];
  if (config === undefined || has(state.barred, reader) || (state.isLeaving && without !== 'leaver')) return false;
  if (newcomer === 'restarted' && sizeOf(config) < seats && without !== 'vacancy') return false;
  let grantors = only(reader);
  for (const { left, arrived, number } of state.requests) {
    if (left > 0) grantors |= arrived | (without === 'newNodes' ? ~state.configs[number]! : 0);
  }
  return without === 'everyNode' ? isQuorum(config, grantors) : (config & ~grantors) === 0;
}

/** The invariant: while the reader believes that it has a lease, no configuration without it is chosen. */
export function isSafe(world: World, state: State): boolean {
  return has(state.configs.at(-1)!, world.reader) || !hasLease(world, state);
}

/** Equal for equal states. */
export function keyOf(state: State): string {
  const { configs, knows, granted, requests } = state;
  const flags = Number(state.isTold) + 2 * Number(state.isLeaving);
  const codes = [
    configs.length,
    ...configs,
    ...granted,
    state.proposal,
    state.assumed,
    state.barred,
    state.seat,
    flags,
  ];
  for (const number of knows) codes.push(number - ended);
  for (const { number, left, hasLagged, sent, arrived } of requests)
    codes.push(number, 2 * left + Number(hasLagged), sent, arrived);
  return String.fromCharCode(...codes);
}

/** Takes every step that is possible in a state. */
export function steps(world: World, state: State, emit: Emit): void {
  if (isOver(world, state)) return;
  passTime(world, state, emit);
  ask(world, state, emit);
  state.requests.forEach((request, index) => answer(world, state, request, index, emit));
  if (state.configs.length <= world.changes && state.isTold) {
    for (const node of all) propose(world, state, node, emit);
    if (state.proposal !== 0) choose(world, state, state.proposal, emit);
  }
  for (const node of all) learn(world, state, node, emit);
  if (world.newcomer === 'restarted' && state.seat === 0) restart(world, state, emit);
}

function isOver({ reader, requests, without }: World, state: State): boolean {
  if (state.knows[reader] === ended || (state.isLeaving && without !== 'leaver')) return true;
  const mayCount = ({ left, sent }: Request) => left > 0 || sent !== 0;
  return state.requests.length === requests && !state.requests.some(mayCount);
}

function passTime(world: World, state: State, emit: Emit): void {
  const later = {
    ...state,
    granted: state.granted.map((left) => Math.max(0, left - 1)),
    assumed: Math.max(0, state.assumed - 1),
  };
  const pass = (step: string, change: (request: Request) => Request): void =>
    emit({ ...later, requests: state.requests.map((request) => tidy(world, change(request))) }, () => step);
  pass('a tick passes', (request) => ({ ...request, left: Math.max(0, request.left - 1) }));
  if (!state.requests.some(({ hasLagged }) => hasLagged))
    pass("a tick passes, and the reader's clock loses it", (request) => ({ ...request, hasLagged: true }));
  pass('the reader sleeps for a tick', (request) => {
    if (world.without === 'sleepVoidsRequests') return { ...request, arrived: 0 };
    return world.without === 'sleepVoidsGrants' && request.arrived !== 0 ? request : { ...request, left: 0 };
  });
}

/** Forgets the grants that can count no more, which makes states equal. */
function tidy({ without }: World, request: Request): Request {
  if (request.left > 0) return request;
  const isKept = without === 'fromRequest';
  return {
    number: isKept ? request.number : 0,
    left: 0,
    hasLagged: false,
    sent: isKept ? request.sent : 0,
    arrived: 0,
  };
}

const countedFor = ({ length, without }: World): number => (without === 'margin' ? length : length - 1);

function ask(world: World, state: State, emit: Emit): void {
  const number = state.knows[world.reader]!;
  if (number < 0) return;
  if (!state.isLeaving) emit({ ...state, isLeaving: true }, () => 'the reader asks to leave');
  if (state.requests.length < world.requests) {
    const request = { number, left: countedFor(world), hasLagged: false, sent: 0, arrived: 0 };
    emit({ ...state, requests: [...state.requests, request] }, () => 'the reader asks for a lease');
  }
  const isHeardInside = has(state.configs[number]!, n) || world.without === 'newcomerHears';
  if (state.knows[n]! >= 0 && state.assumed > 0 && isHeardInside)
    emit({ ...state, assumed: 0 }, () => `n hears the reader in configuration ${number}`);
}

/** A request arrives at a node, or a node's grant arrives at the reader. */
function answer(world: World, state: State, request: Request, index: number, emit: Emit): void {
  const { reader, without } = world;
  const having = (change: Partial<Request>) => state.requests.with(index, tidy(world, { ...request, ...change }));
  for (const node of all) {
    if (has(request.sent & ~request.arrived, node)) {
      const left = without === 'fromRequest' ? countedFor(world) : request.left;
      const requests = having({ arrived: request.arrived | only(node), left });
      emit({ ...state, requests }, () => `the grant of ${nameOf(node)} arrives`);
    }
    const number = state.knows[node]!;
    if (request.left === 0 && without !== 'fromRequest') continue;
    if (node === reader || number < 0 || has(state.barred, node)) continue;
    if (!has(state.configs[number]!, reader) || (request.number < number && without !== 'currentRequest')) continue;
    const requests = having({ sent: request.sent | only(node) });
    emit({ ...state, requests, granted: state.granted.with(node, world.length) }, () => `${nameOf(node)} grants`);
  }
}

/** True if n has the votes of an ended node, and is not in the domain yet. */
const isRecovering = (state: State): boolean => state.seat !== 0 && state.knows[n] === outside;

/** A proposer that is free to choose takes at most one node out, and may admit n. */
function propose(world: World, state: State, node: number, emit: Emit): void {
  const { reader, newcomer, without } = world;
  const config = state.configs.at(-1)!;
  const isNew = !state.configs.some((nodes) => has(nodes, n));
  // a restarted node that finds itself in the configuration enters it, and runs no round
  if (state.knows[node] !== state.configs.length - 1 && !(node === n && isNew && isRecovering(state))) return;
  const isBound = state.granted[node]! > 0 || (node === n && state.assumed > 0);
  for (const gone of [0, ...all.map(only).filter((one) => (config & one) !== 0)]) {
    for (const joiner of isNew && (newcomer !== 'restarted' || state.seat !== 0) ? [0, only(n)] : [0]) {
      const proposal = (config & ~gone) | joiner;
      // Q1: voters keep a majority, and no seat is filled twice
      const fitsSeats = sizeOf(proposal) >= 2 && !(has(proposal, n) && (proposal & state.seat) !== 0);
      if (proposal === config || proposal === joiner || (newcomer === 'restarted' && !fitsSeats)) continue;
      if (state.configs.length === world.changes && gone !== only(reader)) continue;
      let isBarred = false;
      if (gone === only(reader) && !state.isLeaving) {
        // D6, which a recovery round need not keep
        const keepsQuorum = world.isAnyQuorum || newcomer === 'restarted' || isQuorum(config, proposal);
        if (node === reader || !keepsQuorum || (isBound && without !== 'exclusionWaits')) continue;
        isBarred = without !== 'exclusionBars' && state.knows[node] !== outside;
      }
      const barred = state.barred | (isBarred ? only(node) : 0);
      if (gone !== only(reader)) choose(world, state, proposal, emit);
      else emit({ ...state, proposal, barred }, () => `${nameOf(node)} proposes ${spell(proposal)}`);
    }
  }
}

function choose(world: World, state: State, proposal: Nodes, emit: Emit): void {
  const { configs, knows } = state;
  let voters = isRecovering(state) ? state.seat : 0;
  for (const node of all) if (knows[node] === configs.length - 1) voters |= only(node);
  const isEnough = world.newcomer === 'restarted' ? 2 * sizeOf(voters) > seats : isQuorum(configs.at(-1)!, voters);
  if (!isEnough && !(world.isAnyQuorum && voters !== 0)) return;
  const step = () => `${spell(proposal)} is chosen as configuration ${configs.length}`;
  emit({ ...state, configs: [...configs, proposal], proposal: 0, isTold: false }, step);
}

/** A node learns its next configuration. The first to learn one is the proposer that has counted the votes. */
function learn(world: World, state: State, node: number, emit: Emit): void {
  const { configs, knows } = state;
  const last = configs.length - 1;
  if (node === n && isRecovering(state) && !state.isTold)
    emit({ ...state, isTold: true }, () => `n counts the votes for configuration ${last}`);
  const isEntry = knows[node] === outside;
  const number = isEntry ? configs.findIndex((nodes) => has(nodes, node)) : knows[node]! + 1;
  if (number < 0 || number > last || (isEntry && number === last && !state.isTold)) return;
  const stays = has(configs[number]!, node);
  const assumes = node !== world.reader && world.without !== 'newcomerWaits';
  const next: State = {
    ...state,
    isTold: state.isTold || number === last,
    knows: knows.with(node, stays ? number : ended),
    granted: stays && world.without !== 'keptGrants' ? state.granted : state.granted.with(node, 0),
    assumed: isEntry && assumes ? world.length : state.assumed,
    barred: state.barred & ~only(node),
  };
  emit(next, () => `${nameOf(node)} learns configuration ${number}`);
}

/** A node ends, if it has not yet, and n starts with its votes but without its memory of grants. */
function restart(world: World, state: State, emit: Emit): void {
  for (const node of all) {
    if (node === n || node === world.reader) continue;
    const next: State = {
      ...state,
      seat: only(node),
      knows: state.knows.with(node, ended),
      granted: state.granted.with(node, 0),
      assumed: world.without === 'recoveryWaits' ? 0 : world.length,
      barred: state.barred & ~only(node),
    };
    emit(next, () => `${nameOf(node)} restarts as n`);
  }
}
