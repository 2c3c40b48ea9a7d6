/** Follows system states through splits: a new group goes on from what its parent had at that position. */
import { shardAt } from '../../../lib/shard-names.js';
import { clone, type Copies, follow, type Follower, keyOf } from './copies.js';
import type { Of } from './history.js';

/** A follower that also learns where a state comes from. */
export interface Heir<State> extends Follower<State> {
  /** `parent` is undefined if the traces do not show the split. */
  inherit(state: State, parent: State | undefined, step: Of<'split-off'>): void;
}

/** As {@link follow}, and each group after the one that has split it off. */
export function followSplits<State extends { isKnown: boolean }>(copies: Copies, heir: Heir<State>): void {
  const parents = new Map<string, State>();
  const follower: Follower<State> = {
    ...heir,
    step(state, step) {
      heir.step(state, step);
      if (step.e === 'split-off') heir.inherit(state, parents.get(keyOf(step.g, step.f, step.n)), step);
      if (step.e !== 'split') return;
      const key = keyOf(step.to, step.f, step.pos);
      if (!parents.get(key)?.isKnown) parents.set(key, clone(state));
    },
  };
  const byShard = Map.groupBy(copies.all, ({ group }) => shardAt(group));
  for (const [, all] of [...byShard].sort(([one], [other]) => one - other)) follow({ ...copies, all }, follower);
}
