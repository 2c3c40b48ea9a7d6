/**
 * Sends from one actor to one address, while the groups at both ends split twice. A relay may repeat its batch at any
 * time, to any group that has been carved. A split may fall between any two messages of a batch (M7).
 */
import type { Model, Offer } from './search.js';

/** The rules that a world can do without. */
export const rules = {
  refuse: 'a group takes no send for a shard that has left, even within a batch',
  close: 'a batch that a split has cut is not confirmed',
  counters: 'counters follow their shard',
  byShard: 'the target counts by shard',
  bySource: 'a child sends under its own name',
  keepOutbox: 'the parent keeps its outbox',
  emptyOutbox: 'the child begins with an empty outbox',
  parent: "a child waits for its parent's sends",
  ancestors: 'a child waits for the sends of all its ancestors',
} as const;

/** The bounds of a search. */
export interface World {
  readonly sends: number;
  readonly without?: keyof typeof rules;
}

interface Stream {
  sends: number[];
  confirmed: number;
  batch: { readonly group: number; next: number; readonly end: number } | null;
}

interface State {
  made: number;
  /** One for each group that has held the sender. */
  readonly streams: Stream[];
  /** The group that holds the target, and its counter for each stream. */
  owner: number;
  readonly counters: number[];
  readonly applied: number[];
}

/** The model of a world. */
export function sends(world: World): Model<State> {
  return {
    first: { made: 0, streams: [{ sends: [], confirmed: 0, batch: null }], owner: 0, counters: [0, 0, 0], applied: [] },
    copy: (state) => JSON.parse(JSON.stringify(state)) as State,
    keyOf: (state) => JSON.stringify(state),
    steps(state, offer) {
      if (state.made < world.sends)
        offer(`the actor sends ${state.made}`, (next) => next.streams.at(-1)!.sends.push(next.made++));
      if (world.without === 'byShard' && state.counters[0] === 0)
        offer('the target counts a send to another shard', (next) => (next.counters[0] = 1));
      splitSteps(world, state, offer);
      for (const source of state.streams.keys()) {
        relaySteps(world, state, source, offer);
        targetSteps(world, state, source, offer);
      }
    },
    flawOf({ applied, streams, made }) {
      if (new Set(applied).size < applied.length) return 'doubled';
      if (streams.every(isConfirmed) && applied.length < made) return 'lost';
      return applied.some((number, i) => number !== i) ? 'reordered' : undefined;
    },
    isFinished: ({ applied, streams }) => applied.length === world.sends && streams.every(isConfirmed),
  };
}

function isConfirmed(stream: Stream): boolean {
  return stream.confirmed >= stream.sends.length;
}

function splitSteps({ without }: World, state: State, offer: Offer<State>): void {
  if (state.owner < 2)
    offer('the target splits', (next) => {
      next.owner += 1;
      if (without === 'counters') next.counters.fill(0);
    });
  if (state.streams.length < 3)
    offer('the source splits', ({ streams }) => {
      const parent = streams.at(-1)!;
      const inherited = without === 'emptyOutbox' ? parent.sends.slice(parent.confirmed) : [];
      streams.push({ sends: inherited, confirmed: 0, batch: null });
      if (without === 'keepOutbox') parent.confirmed = parent.sends.length;
    });
}

function relaySteps({ without }: World, { streams, owner }: State, source: number, offer: Offer<State>): void {
  const stream = streams[source]!;
  const awaited = streams.slice(0, source).slice(without === 'ancestors' ? -1 : 0);
  if (isConfirmed(stream) || (without !== 'parent' && !awaited.every(isConfirmed))) return;
  for (let group = 0; group <= owner; group++)
    offer(`source ${source} begins a batch at target ${group}`, (next) => {
      next.streams[source]!.batch = { group, next: stream.confirmed, end: stream.sends.length };
      // M8
      if (group === owner) next.counters[source] = Math.max(next.counters[source]!, stream.confirmed);
    });
}

function targetSteps({ without }: World, state: State, source: number, offer: Offer<State>): void {
  const { batch, sends: numbers } = state.streams[source]!;
  if (!batch) return;
  const holds = batch.group === state.owner;
  const counter = without === 'bySource' ? 0 : source;
  if (batch.next === batch.end)
    return offer(`target ${batch.group} closes the batch`, ({ streams }) => {
      streams[source]!.batch = null;
      if (holds || without === 'close') streams[source]!.confirmed = batch.end;
    });
  offer(`target ${batch.group} delivers ${numbers[batch.next]!}`, (next) => {
    next.streams[source]!.batch!.next += 1;
    if (batch.next !== state.counters[counter]) return;
    if (holds) next.counters[counter] = batch.next + 1;
    if (holds || without === 'refuse') next.applied.push(numbers[batch.next]!);
  });
}
