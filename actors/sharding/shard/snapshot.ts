/** Copies of a group's state that stay as they are while the group goes on. So its actor need not wait for the encoder. */
import { captureMap } from '../../storage/codec/captured-map.js';
import type { Settings } from '../settings.js';
import type { Part, ShardState } from './state.js';

/** The group's prop `snapshot`. Undefined if its state has no quick copy. */
export function snapshotFor({ isImmutable, isDurable, layer }: Settings): ((state: ShardState) => object) | undefined {
  if (!isImmutable) return undefined;
  if (!layer) return (state) => snapshotOf(state, (part) => ({ actors: new Map(part.actors) }));
  if (isDurable || !layer.snapshot) return undefined;
  return (state) =>
    snapshotOf(state, ({ actors, shared }) => ({
      actors: captureMap(actors),
      ...(shared !== undefined && { shared: layer.snapshot?.(shared as never, captureMap) }),
    }));
}

function snapshotOf(state: ShardState, contentsOf: (part: Part) => object): object {
  const { others, term } = state;
  const copy = (part: Part): object => ({ ...part, ...contentsOf(part), timers: copyOfTimers(part) });
  return { ...copy(state), ...(others && { others: others.map(copy) }), ...(term && { term: { ...term } }) };
}

function copyOfTimers({ timers }: Part): Part['timers'] {
  return new Map([...timers].map(([key, names]) => [key, names instanceof Set ? new Set(names) : names] as const));
}
