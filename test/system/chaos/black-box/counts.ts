/** `ONE-COUNT`: increments of one key return each count once, and a later increment returns a higher count. */
import type { Conditions } from '../../../verification/history/conditions.js';
import type { Told } from './told.js';

/** A confirmed increment. */
export type Count = Told['counted'] & { readonly at: number };

/**
 * The first increment that contradicts an earlier one. Without disks a counter may begin anew, so an increment binds
 * the later ones only while its process runs.
 */
export function miscountIn(
  given: readonly Count[],
  conditions: Conditions,
): { at: number; detail: string } | undefined {
  const counts = given.toSorted((one, other) => one.at - other.at);
  const binds = ({ process }: Count, at: number): boolean =>
    conditions.setup.hasDisks || conditions.incarnationOf(process).leaves > at;
  for (const [i, { process, count, asked, at }] of counts.entries()) {
    const rival = counts
      .slice(0, i)
      .find((other) => (other.count === count || (other.count > count && other.at < asked)) && binds(other, at));
    if (rival) return { at, detail: `${process} counts ${count}, after ${rival.process} has counted ${rival.count}` };
  }
  return undefined;
}
