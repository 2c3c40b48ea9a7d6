/**
 * A backup that is restored under another domain name *holds* its pending work until an operator releases it. This marks
 * which work of a group of shards stems from the backup.
 */
import type { OnHold } from '../../groups/member/composing/hold-deadlines.js';
import { heldBequest } from '../../groups/member/composing/split-state.js';
import { type Part, partsOf, type ShardState } from './state.js';

/** The half of an unfinished split is held too, and its child needs a release of its own. */
export const holdShards: OnHold<ShardState> = (state, isHeld, mark) => {
  if (!isHeld) return;
  const { parting } = state;
  const upTo = (lastStamp: number): NonNullable<Part['copied']> => ({ mark, lastStamp, stamps: [] });
  for (const part of partsOf(state)) part.copied = upTo(state.lastStamp);
  if (!parting) return;
  const parts = parting.parts.map((part) => ({ ...part, copied: upTo(parting.lastStamp) }));
  state.parting = { ...parting, parts, bequest: heldBequest(parting.bequest) };
};

/** True for a result of `ctx.stamp` that belongs to the work from the backup. */
export function isCopied({ copied }: Part, stamp: number): boolean {
  return copied !== undefined && (stamp <= copied.lastStamp || copied.stamps.includes(stamp));
}
