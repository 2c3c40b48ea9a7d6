/** What a group of shards notes as the hold of a restored copy begins: see member/composing/hold.ts. */
import type { OnHold } from '../../groups/member/composing/hold-deadlines.js';
import { heldBequest } from '../../groups/member/composing/split-state.js';
import { type Part, partsOf, type ShardState } from './state.js';

/** A child that has yet to begin from the parting is held too, and needs a release of its own. */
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
