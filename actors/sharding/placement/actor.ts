/** The placement's replicated state machine. It records reports and view changes, and planning.ts then assigns the shards. */
import { inspect } from 'node:util';
import { asContents } from '../../../lib/contents.js';
import { assertNever } from '../../../lib/assert.js';
import { asPlacement } from '../../groups/host/node-parts/shard-route.js';
import type { Context } from '../../groups/types/context.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { ReplicatedProps } from '../../groups/types/props.js';
import { continues, type History, isInEpoch, recordOf } from '../history.js';
import { agree, recall } from './agreeing.js';
import { withReport } from './busy-keys.js';
import { forgetSightings, sightingsDue, takeSighting, timeSightings } from './closing.js';
import { plan } from './planning.js';
import {
  emptyPlacement,
  emptySlot,
  isAssigned,
  type PlacementMessage,
  type PlacementState,
  type Report,
  type Slot,
  type SharedSettings,
  without,
} from './state.js';
import { absorbStrays, followRange, takeCleared } from './splits.js';
import { carve } from './table.js';
import { timeVacancies, vacanciesDue, vacate } from './vacancies.js';

/** Processes may start together, so balance and the agreement wait this long for more. In milliseconds. */
const gatherMillis = 1000;

const kinds: readonly unknown[] = [
  'report',
  'busy',
  'tick',
  'slow',
  'idle',
  'give-up',
  'cleared',
  'recall',
] satisfies PlacementMessage['kind'][];

/** The error for a message that a user sends to the sharded actors as a whole. */
export function misdirected(name: string, message: unknown): InvalidOption {
  const shown = asContents(inspect(message, { depth: 0, breakLength: Infinity }));
  return new InvalidOption(`'${name}' stands for many actors: send ${shown} to one of them, with .of(key)`);
}

/** The function of the placement. */
export function applyToPlacement(
  state: PlacementState,
  message: PlacementMessage,
  ctx: Pick<Context, 'from' | 'time' | 'name'>,
): PlacementState {
  if (!kinds.includes((message as Partial<PlacementMessage> | null | undefined)?.kind))
    throw misdirected(ctx.name, message);
  switch (message.kind) {
    case 'report':
      // ignores a report that a node resends from its last incarnation, or that predates the deletion of a split's child
      if (message.node === ctx.from.id && message.clearings === state.clearings) takeReport(state, message, ctx.time);
      break;
    case 'give-up': {
      const slot = state.slots[message.shard];
      // it is enough that there is no holder, even if an assigned node is still trying
      if (slot?.phase === 'begun' && slot.holders.length === 0) giveUp(slot);
      break;
    }
    case 'cleared':
      takeCleared(state, message.shard, message.node);
      break;
    case 'recall':
      recall(state, message.name, message.value);
      break;
    case 'busy':
      state.busy = withReport(state, ctx.from.id, message);
      return state;
    case 'idle':
      takeSighting(state, message.idle);
      break;
    // slow calls are no part of the state: each node notes them by itself
    case 'slow':
    case 'tick':
      break;
    default:
      assertNever(message);
  }
  timeSightings(state, ctx.time);
  if (ctx.time >= (state.gatheredAt ?? Infinity)) delete state.gatheredAt;
  keepCalm(state, ctx.time);
  timeVacancies(state, ctx.time);
  plan(state);
  return state;
}

/** Applies a view change of the placement's group. `members` are those that were also in the last view. */
export function takeMembers(state: PlacementState, members: ReadonlySet<string>): PlacementState {
  // no member has survived, so this is an old copy that may lack splits. The hosts rebuild it from what is on disk
  if (members.size === 0 && state.name !== undefined && state.terms?.isDurable) return emptyPlacement();
  const gone = [...state.hosts.keys()].filter((node) => !members.has(node));
  if (gone.length === 0) return state;
  for (const slot of state.slots) {
    for (const node of gone) vacate(state, slot, node);
    dropHolders(state, slot, gone);
    for (const node of gone) {
      slot.staying = without(slot.staying, node);
      slot.outgoing = without(slot.outgoing, node);
      slot.stuck = without(slot.stuck, node);
      if (slot.clearer === node) delete slot.clearer;
    }
  }
  for (const node of gone) state.hosts.delete(node);
  agree(state);
  disturb(state, true);
  plan(state);
  return state;
}

/** When the placement needs a tick; infinity if never. */
export function tickDue(state: PlacementState): number {
  return Math.min(state.calmAt ?? Infinity, state.gatheredAt ?? Infinity, vacanciesDue(state), sightingsDue(state));
}

/** The props of the placement, apart from those that depend on the node. */
export const placementProps: ReplicatedProps<PlacementState, PlacementMessage> & { [asPlacement]: true } = {
  [asPlacement]: true,
  initialStateFunc: emptyPlacement,
  // a node that has left and joined again in one view change has the same id, and nothing else of its last part
  onView: (state, { members, joined }) =>
    takeMembers(state, new Set(members.flatMap(({ id }) => (joined.some((each) => each.id === id) ? [] : [id])))),
  deadline: (state) => (tickDue(state) === Infinity ? undefined : { at: tickDue(state), message: { kind: 'tick' } }),
  // the hosts' reports can rebuild all of it
  isEmpty: () => true,
  setAside: () => undefined,
  whileWedged: 'queue',
  compare: false,
  durable: false,
};

/** True if a host with these terms may join those that the placement has. */
export function agrees(terms: SharedSettings | undefined, own: Pick<SharedSettings, 'shards' | 'isDurable'>): boolean {
  return terms === undefined || (terms.shards === own.shards && terms.isDurable === own.isDurable);
}

function takeReport(state: PlacementState, report: Report, time: number): void {
  const { node, hello, offer, isLeaving, logs, shards, intact, isBulky } = report;
  if (hello && agrees(state.terms, hello.terms)) admit(state, node, hello);
  const host = state.hosts.get(node);
  if (!host) return;
  if (offer) {
    if (!host.offer) state.gatheredAt = time + gatherMillis;
    host.offer = offer;
    agree(state);
  }
  if (isBulky) state.isBulky = true;
  if (isLeaving && !host.isLeaving) disturb(state, true);
  host.isLeaving ||= isLeaving;
  host.logs = logs ?? host.logs;
  for (const shard of logs ?? []) markBegun(state.slots[shard]);
  for (const [shard, status] of shards) {
    const slot = state.slots[shard];
    if (!slot || slot.phase === 'inside' || slot.clearer !== undefined) continue;
    noteStuck(state, slot, node, status === 'stuck');
    if (status === null || status === 'stuck') dropHolders(state, slot, [node]);
    else addHolder(state, shard, node, status, intact?.includes(shard) === true);
  }
}

function noteStuck(state: PlacementState, slot: Slot, node: string, isStuck: boolean): void {
  if (isStuck !== slot.stuck.includes(node)) state.isBalanced = false;
  slot.stuck = isStuck ? [...without(slot.stuck, node), node] : without(slot.stuck, node);
  // the new founder waits for the log of an earlier one, so the shard is lost again
  const isFounder = slot.phase === 'given-up' && slot.staying.includes(node);
  if (isStuck && isFounder && state.terms?.isDurable) slot.phase = 'begun';
}

function admit(state: PlacementState, node: string, hello: NonNullable<Report['hello']>): void {
  const { terms, zone, machine, begun, table } = hello;
  if (state.terms === undefined) state.slots = Array.from({ length: terms.shards }, emptySlot);
  if (state.terms === undefined && table) {
    state.name = table.name;
    for (const slot of state.slots.slice(1)) slot.phase = 'inside';
  }
  for (const first of table?.firsts ?? []) carve(state.slots, first);
  state.terms = terms;
  forgetSightings(state, node);
  state.hosts.set(node, { zone, machine, isLeaving: false, isCache: !terms.waitsForHolders, logs: [] });
  for (const shard of begun) markBegun(state.slots[shard]);
  disturb(state, false);
}

/** A durable shard may have begun before this placement did. One that is being founded is on record already. */
function markBegun(slot: Slot | undefined): void {
  if (slot?.phase === 'new') slot.phase = 'begun';
}

function addHolder(state: PlacementState, shard: number, node: string, history: History, isIntact: boolean): void {
  const slot = state.slots[shard] as Slot;
  const { recorded } = slot;
  if (!continues(history, recorded, state.terms?.isDurable === true)) return;
  // rebalancing has ignored the shard while it had no holder
  if (slot.holders.length === 0) state.isBalanced = false;
  const isSame = isInEpoch(history, recorded);
  slot.recorded = recordOf(history, recorded);
  if (isIntact) absorbStrays(state.slots, shard);
  followRange(state, shard, recorded);
  slot.holders = [...(isSame ? without(slot.holders, node) : []), node];
  slot.phase = 'begun';
  slot.last = [];
  if (isAssigned(slot, node)) return;
  // an unassigned node with a valid replica, as after a partition, is assigned again
  slot.staying.push(node);
  state.isBalanced = false;
}

function dropHolders({ hosts }: PlacementState, slot: Slot, nodes: readonly string[]): void {
  const before = slot.holders;
  slot.holders = before.filter((node) => !nodes.includes(node));
  if (before.length === 0 || slot.holders.length > 0) return;
  slot.last = before;
  if (!slot.isGathering && [...hosts.values()].every(({ isCache }) => isCache)) giveUp(slot);
}

function giveUp(slot: Slot): void {
  Object.assign(slot, emptySlot(), { phase: 'given-up' });
  delete slot.isGathering;
}

/** A host has come or gone, so the cooldown before rebalancing starts again. */
function disturb(state: PlacementState, isDeparture: boolean): void {
  state.calmAt = 0;
  state.isRestarting ||= isDeparture;
  state.isBalanced = false;
}

/** Starts and ends the cooldown. A view has no fresh timestamp, so the first message after it sets the end. */
function keepCalm(state: PlacementState, time: number): void {
  const wait = state.terms?.rebalanceAfter ?? 0;
  if (state.calmAt === 0) state.calmAt = time + (state.isRestarting ? wait : Math.min(wait, gatherMillis));
  if (state.calmAt === null || state.calmAt > time) return;
  state.calmAt = null;
  state.isRestarting = false;
}
