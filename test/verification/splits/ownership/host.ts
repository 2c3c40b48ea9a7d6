/** What a running node of the model can do. */
import type { Kind } from '../search.js';
import { catchUp, takeReport } from './placement.js';
import { count, news, type Node, phases, stages, type State, type World } from './state.js';

/** Offers a step of one node. `change` gets copies. */
export type Act = (words: string, change: (node: Node, next: State) => unknown, kind?: Kind) => void;

/** Offers all steps of a node. */
export function hostSteps(world: World, state: State, node: Node, act: Act): void {
  act('catches up', (me, next) => catchUp(world, next, me));
  parentSteps(state, node, act);
  if (node.isJoined && !node.hasChild) joinerSteps(world, state, node, act);
  if (node.report !== news.none) return act('is heard', (me, next) => takeReport(world, next, me));
  if (node.seesClearer) return act('deletes C, and says cleared', clear);
  if (node.isAvoiding) act('tries again', (me) => (me.isAvoiding = false));
  else if (node.seesMember && !node.isJoined)
    act('joins C', (me) => {
      me.isJoined = true;
      me.isAwaited ||= world.isDurable;
    });
  reportSteps(world, state, node, act);
}

function parentSteps(state: State, node: Node, act: Act): void {
  const { stage, forces } = state.all;
  if (node.hasParent) {
    if (stage === stages.whole) act('splits P', (_, { all }) => (all.stage = stages.parting));
    if (stage === stages.parting && node.seesEnough) act('says parted', (_, { all }) => (all.stage = stages.parted));
    return;
  }
  const isRunning = count(state, 'hasParent') > 0;
  if (isRunning || node.hasParentLog) act('gets P', getParent);
  if (!isRunning && forces > 0) act('forces P to a log of before the split', force, 'fault');
}

function getParent(me: Node, state: State): void {
  const isDurable = count(state, 'hasParentLog') > 0;
  me.hasParent = true;
  for (const node of state.nodes) node.hasParentLog = isDurable && node.hasParent;
}

function force(me: Node, state: State): void {
  state.all.forces -= 1;
  state.all.stage = stages.whole;
  state.all.flushedStage = stages.whole;
  getParent(me, state);
}

/** True if C has no state, and the core lets nobody found it (P4, P13). */
function isBlocked(state: State): boolean {
  if (state.nodes.some((node) => node.hasChild || (node.isJoined && node.hasChildLog))) return false;
  return state.all.isChildRestored || state.nodes.some((node) => node.isAwaited && !node.isJoined);
}

function joinerSteps(world: World, state: State, node: Node, act: Act): void {
  if (count(state, 'hasChild') > 0) {
    act('gets C by transfer', (me) => (me.hasChild = true));
    if (state.all.failures > 0) act('fails to get C', fail, 'fault');
  } else if (node.hasChildLog) act('resumes C', (me) => (me.hasChild = true));
  else if (!isBlocked(state) && count(state, 'hasChildLog') === 0) founderSteps(world, state, node, act);
}

function fail(me: Node, { all }: State): void {
  all.failures -= 1;
  me.isJoined = false;
  me.isAvoiding = true;
}

function founderSteps({ without }: World, { all, nodes }: State, node: Node, act: Act): void {
  if (node.seenStage === stages.unknown && !without.includes('awaitRecord')) return;
  if (node.seenStage === stages.whole && !without.includes('awaitCut')) return;
  if (all.isHeld && !without.includes('awaitBackup')) return;
  const isLost = node.seenOrigin > 0 && node.seenPhase === phases.open && !without.includes('emptyIfLost');
  const wantsCopy = node.seenStage === stages.parting && !isLost;
  const copies = wantsCopy && node.hasParent && all.stage === stages.parting;
  if (wantsCopy && !copies && !without.includes('ownReplica')) return;
  const used = nodes.flatMap((each) => [each.seenOrigin, each.report === news.child ? each.reported : 0]);
  let origin = 1;
  while (origin === all.recordedOrigin || used.includes(origin)) origin += 1;
  act(copies ? 'founds C from the parting' : 'founds C empty', (me, next) => {
    me.hasChild = true;
    me.isAwaited ||= without.includes('noOldHolder');
    next.all.origin = origin;
    next.all.isChildFresh = copies && all.isParentFresh;
  });
}

function clear(me: Node, { all, nodes }: State): void {
  for (const node of nodes)
    Object.assign(node, { isJoined: false, hasChild: false, hasChildLog: false, isAwaited: false });
  Object.assign(all, { origin: 0, isChildFresh: false, isChildRestored: false });
  me.report = news.cleared;
}

function reportSteps(world: World, state: State, node: Node, act: Act): void {
  const { stage, origin } = state.all;
  if (node.hasParent && (!node.holdsParent || stage !== node.seenStage))
    act(`reports P ${Object.keys(stages)[stage]!}`, (me, { all }) => {
      if (!world.without.includes('flush')) all.flushedStage = stage;
      me.report = news.parent;
      me.reported = stage;
    });
  if (node.hasChild && [0, origin].includes(node.seenOrigin)) {
    if (node.holdsChild && node.seenOrigin === origin) return;
    if (count(state, 'hasChild') < count(state, 'isJoined') && world.isDurable) return;
    return act('reports C', (me, next) => {
      flushChild(world, next);
      me.report = news.child;
      me.reported = origin;
    });
  }
  const isStuck = node.hasChild || node.isAvoiding || (node.isJoined && isBlocked(state));
  if (node.holdsChild || isStuck !== node.isStuck)
    act(isStuck ? 'reports stuck' : 'reports no C', (me) => (me.report = isStuck ? news.stuck : news.nothing));
}

/** Puts C's view on the disks of its members. Older logs no longer count. */
function flushChild({ isDurable }: World, { nodes }: State): void {
  if (!isDurable) return;
  for (const node of nodes) {
    node.hasChildLog = node.isJoined;
    node.isAwaited = node.isJoined;
  }
}
