/**
 * Removes from the snapshot of a group of shards what no restore needs, and what may hold data of removed objects. A
 * *parting* is the part of the state that a split has frozen for the new group.
 */
import { siblingOf } from '../../../../lib/shard-names.js';

interface Part {
  readonly shared?: { readonly sessions?: Map<string, unknown> };
}

/** What this needs of a `ShardState`. */
interface State extends Part {
  readonly others?: readonly Part[];
  readonly parting?: { readonly first: number; readonly position: number; parts: readonly object[] };
  readonly parentPosition?: number;
  readonly term?: object;
}

/** For each group of a backup that was split off and has served since: the position of that split in its parent. */
export type Children = ReadonlyMap<string, number>;

/** A stored group's entry in {@link Children}, if it has one. */
export function splitPositionOf(state: unknown): number | undefined {
  const { term, parentPosition } = state as State;
  return term && parentPosition;
}

/** Changes the state in place. Its remaining tablets keep their order. */
export function trim(group: string, snapshot: unknown, children: Children): void {
  const state = snapshot as State;
  const { others = [], parting } = state;
  // the parting itself stays, since later messages of the log depend on it
  if (parting && children.get(siblingOf(group, parting.first)) === parting.position)
    parting.parts = parting.parts.map(() => ({ actors: new Map(), timers: new Map() }));
  // sessions hold stored replies for nodes that a restored domain does not have
  for (const { shared } of [state, ...others, ...(parting?.parts ?? [])] as Part[]) shared?.sessions?.clear();
}
