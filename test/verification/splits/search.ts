/**
 * Breadth first over all states of a model, so a counterexample is as short as there is one. Then backwards from the
 * finished states, to find a state from which no way leads there. That finds dead ends, but not unfair loops.
 */

/** Progress never relies on a `fault`, and on the `return` of a node only where the model allows it. */
export type Kind = 'step' | 'return' | 'fault';

/** Offers a step. `change` gets a copy of the state. */
export type Offer<State> = (words: string, change: (next: State) => unknown, kind?: Kind) => void;

/** A finite state machine, and what it promises. */
export interface Model<State> {
  readonly first: State;
  copy(state: State): State;
  /** States with one key have the same futures. */
  keyOf(state: State): string;
  steps(state: State, offer: Offer<State>): void;
  /** The promise that a state breaks. */
  flawOf(state: State): string | undefined;
  isFinished(state: State): boolean;
  /** True if the way to the end must do without the nodes that are down. */
  needsNoReturn?(state: State): boolean;
}

/** What came of a search. `trace` leads to the flaw. */
export interface Found {
  readonly states: number;
  readonly flaw: string | undefined;
  readonly trace: readonly string[];
}

interface Vertex {
  readonly key: string;
  readonly parent: Vertex | undefined;
  /** The states that can make progress to this one. */
  readonly sources: Vertex[];
}

/** Looks at every state, up to the first that breaks a promise. A dead end is the flaw `stuck`. */
export function search<State>(model: Model<State>): Found {
  const root: Vertex = { key: model.keyOf(model.first), parent: undefined, sources: [] };
  const seen = new Map([[root.key, root]]);
  const waiting = new Map([[root, model.first]]);
  const canFinish = new Set<Vertex>();
  for (const [vertex, state] of waiting) {
    waiting.delete(vertex);
    const flaw = model.flawOf(state);
    if (flaw) return { states: seen.size, flaw, trace: traceTo(model, vertex) };
    if (model.isFinished(state)) canFinish.add(vertex);
    model.steps(state, (_words, change, kind = 'step') => {
      const next = model.copy(state);
      change(next);
      const key = model.keyOf(next);
      let target = seen.get(key);
      if (!target) {
        target = { key, parent: vertex, sources: [] };
        seen.set(key, target);
        waiting.set(target, next);
      }
      if (kind === 'step' || (kind === 'return' && !model.needsNoReturn?.(state))) target.sources.push(vertex);
    });
  }
  for (const { sources } of canFinish) for (const source of sources) canFinish.add(source);
  const stuck = [...seen.values()].find((vertex) => !canFinish.has(vertex));
  return { states: seen.size, flaw: stuck && 'stuck', trace: stuck ? traceTo(model, stuck) : [] };
}

/** Plays the way to a state again, for the words of its steps. */
function traceTo<State>(model: Model<State>, end: Vertex): string[] {
  const keys: string[] = [];
  for (let vertex = end; vertex.parent; vertex = vertex.parent) keys.unshift(vertex.key);
  let state = model.first;
  return keys.map((key) => {
    let found = '';
    model.steps(state, (words, change) => {
      if (found) return;
      const next = model.copy(state);
      change(next);
      if (model.keyOf(next) !== key) return;
      found = words;
      state = next;
    });
    return found;
  });
}
