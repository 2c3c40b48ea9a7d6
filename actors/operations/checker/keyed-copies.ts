/**
 * Tells the saves of a shard apart. Their hash covers only the system state (copies.ts), which most messages to keyed
 * actors leave as it is. So a copy comes from the latest save with its hash that lies before its own first step.
 */
import { type Copy, keyOf } from './copies.js';

/** The same copies, with a position in each hash. */
export function withPositions(copies: readonly Copy[]): Copy[] {
  const positions = new Map<string, number[]>();
  const placed = copies.map((copy) => {
    const after = new Map(copy.steps.map(({ i, pos }) => [i + 1, pos]));
    // what is saved just as it was loaded has an earlier save
    const saves = copy.saves
      .filter(({ i }) => i > 0 || !copy.loaded)
      .map((save) => {
        const pos = after.get(save.i) ?? 0;
        positions.getOrInsertComputed(keyOf(save.g, save.h), () => []).push(pos);
        return { ...save, h: keyOf(save.h, pos) };
      });
    return { ...copy, saves };
  });
  return placed.map((copy) => {
    const { loaded, steps } = copy;
    if (!loaded || !steps[0]) return copy;
    const last = steps[0].e === 'entered' || steps[0].e === 'split-off' ? steps[0].pos : steps[0].pos - 1;
    const all = positions.get(keyOf(loaded.g, loaded.h)) ?? [];
    const earlier = all.filter((pos) => pos <= last);
    // positions begin anew in a group that resumes from a copy in memory
    const pos = (earlier.length > 0 ? earlier : all).reduce((one, other) => Math.max(one, other), 0);
    return { ...copy, loaded: { ...loaded, h: keyOf(loaded.h, pos) } };
  });
}
