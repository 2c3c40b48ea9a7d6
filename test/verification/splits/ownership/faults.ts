/** Crashes, restarts, backups and restores in the model. */
import type { Offer } from '../search.js';
import type { Act } from './host.js';
import { catchUp, plan } from './placement.js';
import { count, crashed, isInLedger, type Node, phases, pins, stages, type State, type World } from './state.js';

/** Offers the crash or the restart of a node. What was not flushed may survive or not. */
export function nodeFaults(world: World, state: State, node: Node, act: Act): void {
  if (!node.isUp) return act('restarts', (me, next) => restart(world, next, me), 'return');
  const isLastCopy = !world.isDurable && node.hasParent && count(state, 'hasParent') === 1;
  if (state.all.crashes === 0 || isLastCopy) return;
  act('crashes', (me, next) => crash(world, next, me, true), 'fault');
  act('crashes, and unflushed steps are lost', (me, next) => crash(world, next, me, false), 'fault');
}

function crash(world: World, state: State, node: Node, keeps: boolean): void {
  const { all } = state;
  all.crashes -= 1;
  all.mustSurvive = !all.isWeakened && count(state, 'holdsParent') === world.nodes;
  all.isWeakened = true;
  stop(world, state, node, keeps);
  if (count(state, 'hasParent') > 0) node.hasParentLog = false;
  // a second crash may take the last copy of any open group in memory
  all.isExcused ||= !world.isDurable && !all.mustSurvive && all.phase === phases.open && !count(state, 'hasChild');
  plan(world, state);
}

function stop(world: World, state: State, node: Node, keeps: boolean): void {
  const { all } = state;
  if (keeps) node.hasChildLog ||= world.isDurable && node.hasChild;
  else all.stage = all.flushedStage;
  Object.assign(node, crashed);
  release(state);
  if (count(state, 'isUp') > 0) return;
  Object.assign(all, { recordedStage: stages.unknown, phase: phases.inside, recordedOrigin: 0, isClearing: false });
}

function restart(world: World, state: State, node: Node): void {
  if (count(state, 'isUp') === 0 && isInLedger(state) && !world.without.includes('ledger'))
    state.all.phase = phases.open;
  node.isUp = true;
  plan(world, state);
  catchUp(world, state, node);
}

function stopAll(world: World, state: State, keeps: boolean): void {
  for (const node of state.nodes) stop(world, state, node, keeps);
  state.all.mustSurvive = false;
  // a group of the ledger may have served, so it waits for its logs as any other does
  state.all.isWeakened ||= isInLedger(state);
}

/** Offers what befalls all nodes. */
export function domainFaults(world: World, state: State, offer: Offer<State>): void {
  const { blackouts, backups, isHeld } = state.all;
  const blackout = (keeps: boolean) => (next: State) => {
    next.all.blackouts -= 1;
    stopAll(world, next, keeps);
  };
  if (blackouts > 0) {
    offer('all stop', blackout(true), 'fault');
    offer('all stop, and unflushed steps are lost', blackout(false), 'fault');
  }
  if (isHeld) backupSteps(world, state, offer);
  else if (backups > 0) offer('a backup holds all nodes', ({ all }) => (all.isHeld = true), 'fault');
}

function backupSteps(world: World, state: State, offer: Offer<State>): void {
  const { pinnedStage, pinnedChild, needsChildLog } = state.all;
  offer('the backup lets go', release);
  if (pinnedStage === stages.unknown)
    offer("P's log is pinned", ({ all }) => {
      all.pinnedStage = all.flushedStage;
      all.isPinnedFresh = all.isParentFresh;
      all.needsChildLog = isInLedger(state);
    });
  if (pinnedChild === pins.due) {
    const full = state.all.isChildFresh ? pins.fresh : pins.stale;
    const pin = count(state, 'hasChildLog') > 0 ? full : pins.blank;
    offer('no log of C is pinned', ({ all }) => (all.pinnedChild = pins.absent));
    if (isInLedger(state) && (pin !== pins.blank || world.without.includes('backupBlank')))
      offer("C's log is pinned", ({ all }) => (all.pinnedChild = pin));
    return;
  }
  const isShort = needsChildLog && pinnedChild === pins.absent && !world.without.includes('backupLedger');
  if (pinnedStage !== stages.unknown && !isShort)
    offer('the backup is restored', (next) => restore(world, next), 'fault');
}

function release({ all }: State): void {
  all.isHeld = false;
  all.pinnedStage = stages.unknown;
  all.isPinnedFresh = false;
  all.pinnedChild = pins.due;
  all.needsChildLog = false;
}

function restore(world: World, state: State): void {
  const { all, nodes } = state;
  const hasChildLog = all.pinnedChild > pins.blank;
  all.backups -= 1;
  all.flushedStage = all.pinnedStage;
  all.isParentFresh = all.isPinnedFresh;
  all.isChildFresh = all.pinnedChild === pins.fresh;
  all.isChildRestored = all.pinnedChild !== pins.absent;
  all.origin = Number(hasChildLog);
  for (const node of nodes) Object.assign(node, { hasParentLog: true, hasChildLog, isAwaited: false });
  stopAll(world, state, false);
}
