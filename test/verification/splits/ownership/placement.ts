/** What the model's placement makes of reports and crashes, and what a node sees of it. */
import { count, news, type Node, phases, stages, type State, type World } from './state.js';

/** Brings a node's view up to date. */
export function catchUp({ without }: World, state: State, node: Node): void {
  const { all } = state;
  const isOpen = all.phase === phases.open || without.includes('partOpen');
  const needed = without.includes('enoughToPart') ? 1 : count(state, 'holdsParent');
  node.seenStage = all.recordedStage;
  node.seenPhase = all.phase;
  node.seenOrigin = all.recordedOrigin;
  node.seesMember = node.isMember;
  node.seesClearer = node.isClearer;
  node.seesEnough = isOpen && node.holdsParent && count(state, 'holdsChild') >= needed;
  if (node.report === news.none) node.hasMissedClearing = false;
}

/** Applies a node's report. */
export function takeReport(world: World, state: State, node: Node): void {
  if (node.report === news.parent) takeParent(world, state, node);
  else if (node.report === news.cleared) takeCleared(world, state);
  else takeChild(world, state, node);
  node.report = news.none;
  node.reported = 0;
  plan(world, state);
  catchUp(world, state, node);
}

function takeParent({ without }: World, state: State, node: Node): void {
  const { all } = state;
  const wasWhole = all.recordedStage === stages.whole;
  const isSameEpoch = count(state, 'holdsParent') > 0;
  all.recordedStage = Math.max(node.reported, isSameEpoch && !without.includes('forward') ? all.recordedStage : 0);
  node.holdsParent = true;
  if (all.recordedStage === stages.whole) return;
  if (all.phase === phases.inside)
    all.phase = wasWhole || !without.includes('gatherUnseen') ? phases.gathering : phases.open;
  else if (wasWhole && without.includes('carveInside')) all.phase = phases.gathering;
}

function takeCleared({ without }: World, { all, nodes }: State): void {
  all.isClearing = false;
  for (const node of nodes) {
    node.isClearer = false;
    node.isStuck = false;
    node.hasMissedClearing = node.isUp && !without.includes('attempt');
  }
}

function takeChild({ without }: World, { all }: State, node: Node): void {
  if (node.hasMissedClearing || (all.isClearing && !without.includes('ignoreClearing'))) return;
  if (all.recordedStage === stages.whole && without.includes('keepChild')) {
    node.isJoined = false;
    node.hasChild = false;
    return;
  }
  node.isStuck = node.report === news.stuck;
  node.holdsChild = node.report === news.child && [0, node.reported].includes(all.recordedOrigin);
  if (node.holdsChild) all.recordedOrigin = node.reported;
}

/** Draws the consequences of a change. As in Z4, a slot with holders passes over a node that is stuck. */
export function plan(world: World, state: State): void {
  const { all, nodes } = state;
  if (all.phase === phases.inside) return;
  const isHeld = count(state, 'holdsChild') > 0;
  for (const node of nodes) node.isMember = node.isUp && !(isHeld && node.isStuck);
  const isGathering = all.phase === phases.gathering;
  if (isHeld) {
    if (!isGathering || !mayOpen(world, state)) return;
    all.phase = phases.open;
    // C is as short of replicas as P is, and needs repair as any group would
    all.isWeakened ||= count(state, 'holdsParent') < world.nodes;
    return;
  }
  if (isGathering && !world.without.includes('dropRecord')) all.recordedOrigin = 0;
  if (isGathering || world.without.includes('clearGathering')) nameClearer(world, state);
}

function mayOpen({ without }: World, state: State): boolean {
  const holders = count(state, 'holdsChild');
  const hasAll = holders === count(state, 'isMember') || without.includes('allMembers');
  const hasEnough = holders >= count(state, 'holdsParent') || without.includes('enoughToOpen');
  return (hasAll && hasEnough) || without.includes('gather');
}

function nameClearer({ isDurable, without }: World, state: State): void {
  const { all, nodes } = state;
  if (!isDurable || without.includes('clear') || count(state, 'isClearer') > 0) return;
  const isDue = all.isClearing ? !without.includes('nextClearer') : count(state, 'isStuck') > 0;
  if (!isDue || all.recordedStage !== stages.parting) return;
  // the choice must not depend on the order of the nodes, which the key of a state ignores
  const [clearer] = nodes
    .filter(({ holdsParent }) => holdsParent)
    .sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? 1 : -1));
  if (!clearer) return;
  clearer.isClearer = true;
  all.isClearing = true;
}
