/** Breadth first over the states of the lease model, so a counterexample is as short as there is one. */
import { first, hasLease, isSafe, keyOf, type Part, parts, type State, steps, type World } from './model.js';

/** What came of a search. */
export interface Found {
  readonly states: number;
  /** The states in which the reader believes that it has a lease, and those in which it is excluded. */
  readonly leased: number;
  readonly excluded: number;
  /** The steps to a state that breaks the invariant. */
  readonly counterexample: readonly string[] | null;
}

/** Looks at every state of a world, up to the first that breaks the invariant. */
export function search(world: World): Found {
  const parents = new Map<string, string | null>([[keyOf(first), null]]);
  let [leased, excluded] = [0, 0];
  for (let layer = [first]; layer.length > 0;) {
    const next: State[] = [];
    for (const state of layer) {
      const key = keyOf(state);
      if (!isSafe(world, state))
        return { states: parents.size, leased, excluded, counterexample: wayTo(world, key, parents) };
      if (hasLease(world, state)) leased += 1;
      if (state.knows[world.reader]! >= 0 && !state.isLeaving && ((state.configs.at(-1)! >> world.reader) & 1) === 0)
        excluded += 1;
      steps(world, state, (after) => {
        const afterKey = keyOf(after);
        if (parents.has(afterKey)) return;
        parents.set(afterKey, key);
        next.push(after);
      });
    }
    layer = next;
  }
  return { states: parents.size, leased, excluded, counterexample: null };
}

/** Plays the way to a state again, for the words of its steps. */
function wayTo(world: World, end: string, parents: ReadonlyMap<string, string | null>): string[] {
  const keys: string[] = [];
  for (let key = end; parents.get(key) !== null; key = parents.get(key)!) keys.unshift(key);
  let state = first;
  return keys.map((key) => {
    let words = '';
    steps(world, state, (after, step) => {
      if (words === '' && keyOf(after) === key) [state, words] = [after, step()];
    });
    return words;
  });
}

/** The smallest world. */
export const small: World = {
  reader: 2,
  newcomer: 'new',
  changes: 2,
  requests: 1,
  length: 2,
  isAnyQuorum: false,
  without: null,
};

const needs: Partial<Record<Part, World['newcomer']>> = {
  vacancy: 'restarted',
  recoveryWaits: 'restarted',
};

/** For each part of the rule, a small world in which the model without it breaks the invariant. */
export const mutantWorlds: readonly (World & { readonly without: Part })[] = (Object.keys(parts) as Part[]).map(
  (without) => ({ ...small, newcomer: needs[without] ?? 'new', without }),
);
