/**
 * One client's requests to a shard that goes from group 0 to group 1, and on to group 2. The client's table may name any
 * group that has been carved, so it lags and also goes back, as a guess does. Answers overtake each other. When a
 * contact fails they are lost, and the client repeats its open requests (R6).
 */
import type { Model, Offer } from './search.js';

/** The rules that a world can do without. */
export const rules = {
  moved: 'a group answers moved for a shard that it does not hold',
  repeatFirst: 'a group repeats its first verdict (R2) before it looks at its range',
  oneGroup: 'all open requests of a shard are at one group',
  inOrder: 'requests are sent on in their order',
  keepOpen: 'a request that wants no reply stays open until its verdict',
  fenceHolds: 'a gathering group holds requests, and does not answer moved',
} as const;

/** The bounds of a search. */
export interface World {
  readonly requests: number;
  readonly without?: keyof typeof rules;
}

interface Request {
  phase: 'waiting' | 'sent' | 'answered' | 'ended';
  group: number;
  /** What the group's session remembers. A request that is sent on gets a new number. */
  verdict: 'none' | 'done' | 'moved';
}

interface State {
  owner: number;
  isOpen: boolean;
  readonly requests: Request[];
  /** The open requests, in the order of their numbers. */
  open: number[];
  readonly applied: number[];
}

/** The model of a world. */
export function requests(world: World): Model<State> {
  const all = Array.from({ length: world.requests }, (): Request => ({ phase: 'waiting', group: 0, verdict: 'none' }));
  return {
    first: { owner: 0, isOpen: true, requests: all, open: [], applied: [] },
    copy: (state) => JSON.parse(JSON.stringify(state)) as State,
    keyOf: (state) => JSON.stringify(state),
    steps(state, offer) {
      if (!state.isOpen) offer(`group ${state.owner} opens`, (next) => (next.isOpen = true));
      else if (state.owner < 2)
        offer(`group ${state.owner} splits`, (next) => Object.assign(next, { owner: state.owner + 1, isOpen: false }));
      for (const i of all.keys()) clientSteps(world, state, i, offer);
      for (let group = 0; group <= state.owner; group++) groupSteps(world, state, group, offer);
    },
    flawOf({ applied, requests: each }) {
      if (new Set(applied).size < applied.length) return 'doubled';
      if (each.some(({ phase }, i) => phase === 'ended' && !applied.includes(i))) return 'lost';
      return applied.some((number, i) => number !== i) ? 'reordered' : undefined;
    },
    isFinished: (state) => state.owner === 2 && state.requests.every(({ phase }) => phase === 'ended'),
  };
}

function clientSteps({ without }: World, state: State, i: number, offer: Offer<State>): void {
  const { phase, verdict } = state.requests[i]!;
  if (phase === 'answered')
    offer(`the client hears ${verdict} for ${i}`, (next) => {
      const isEnded = verdict === 'done' || without === 'keepOpen';
      next.requests[i] = { phase: isEnded ? 'ended' : 'waiting', group: 0, verdict: 'none' };
      next.open = next.open.filter((each) => each !== i);
    });
  if (phase !== 'waiting') return;
  if (without !== 'inOrder' && state.requests.slice(0, i).some((each) => each.phase === 'waiting')) return;
  for (let group = 0; group <= state.owner; group++) {
    if (without !== 'oneGroup' && state.open.some((each) => state.requests[each]!.group !== group)) continue;
    offer(`the client sends ${i} to group ${group}`, (next) => {
      next.requests[i] = { phase: 'sent', group, verdict: 'none' };
      next.open.push(i);
    });
  }
}

function groupSteps({ without }: World, state: State, group: number, offer: Offer<State>): void {
  const here = state.open.filter((i) => state.requests[i]!.group === group);
  const repeat = (next: State): void => here.forEach((i) => (next.requests[i]!.phase = 'sent'));
  offer(`the contact of group ${group} fails`, repeat, 'fault');
  const first = here.find((i) => state.requests[i]!.phase === 'sent');
  if (first === undefined || (group === state.owner && !state.isOpen && without !== 'fenceHolds')) return;
  const holds = group === state.owner && state.isOpen;
  offer(`group ${group} delivers ${first}`, (next) => {
    const request = next.requests[first]!;
    request.phase = 'answered';
    if (request.verdict !== 'none' && (holds || without !== 'repeatFirst')) return;
    request.verdict = holds || without === 'moved' ? 'done' : 'moved';
    if (holds) next.applied.push(first);
  });
}
