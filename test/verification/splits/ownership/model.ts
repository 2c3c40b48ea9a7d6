/** Who serves a shard while its group splits: the steps of the model, and its promises. */
import type { Model, Offer } from '../search.js';
import { domainFaults, nodeFaults } from './faults.js';
import { type Act, hostSteps } from './host.js';
import { firstOf, phases, pins, stages, type State, type World } from './state.js';

/** The model of a world. */
export function ownership(world: World): Model<State> {
  return {
    first: firstOf(world),
    copy: ({ all, nodes }) => ({ all: { ...all }, nodes: nodes.map((node) => ({ ...node })) }),
    keyOf: ({ all, nodes }) => [packed(all), ...nodes.map(packed).sort()].join(''),
    steps: (state, offer) => steps(world, state, offer),
    flawOf: (state) => flawOf(world, state),
    isFinished: (state) => state.all.isExcused || (state.all.stage === stages.parted && childServes(world, state)),
    needsNoReturn: ({ all }) => all.mustSurvive,
  };
}

function packed(fields: object): string {
  return String.fromCharCode(...(Object.values(fields) as number[]));
}

function steps(world: World, state: State, offer: Offer<State>): void {
  for (const [i, node] of state.nodes.entries()) {
    const act: Act = (words, change, kind) =>
      offer(`${'xyz'.charAt(i)} ${words}`, (next) => change(next.nodes[i]!, next), kind);
    if (node.isUp) hostSteps(world, state, node, act);
    nodeFaults(world, state, node, act);
  }
  if (parentServes(world, state)) offer('P confirms a write', ({ all }) => (all.isChildFresh = false));
  if (world.without.includes('freeze') && state.all.stage === stages.parting)
    offer('P confirms a write that the parting lacks', ({ all }) => (all.isParentFresh = false));
  if (childServes(world, state)) offer('C confirms a write', ({ all }) => (all.isParentFresh = false));
  domainFaults(world, state, offer);
}

function parentServes({ without }: World, { all, nodes }: State): boolean {
  if (without.includes('proof')) return nodes.some(({ holdsParent }) => holdsParent);
  if (all.stage !== stages.whole) return false;
  return nodes.some((node) => node.holdsParent && (node.seenPhase === phases.inside || without.includes('fenceWide')));
}

function childServes({ without }: World, { all, nodes }: State): boolean {
  return nodes.some(
    (node) =>
      node.hasChild && node.seenOrigin === all.origin && (node.seenPhase === phases.open || without.includes('fence')),
  );
}

function flawOf(world: World, state: State): string | undefined {
  const { all } = state;
  const byParent = parentServes(world, state);
  const byChild = childServes(world, state);
  if (byParent && byChild) return 'two groups serve';
  if ((byParent && !all.isParentFresh) || (byChild && !all.isChildFresh)) return 'lost';
  // C would have the effects of calls whose sends are missing from P's outbox
  if (all.pinnedStage === stages.whole && all.pinnedChild > pins.blank) return 'torn backup';
  return undefined;
}
