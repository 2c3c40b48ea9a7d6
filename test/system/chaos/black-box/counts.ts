/** `ONE-COUNT`: increments of one key return each count once, and a later increment returns a higher count. */
import type { Conditions } from '../../../verification/history/conditions.js';
import type { Told } from './told.js';

/** A confirmed increment. */
export type Count = Told['counted'] & { readonly at: number };

/**
 * The increments that contradict earlier ones, each with these. A counter in memory may begin anew, so there an increment
 * binds the later ones only while its process runs.
 */
export function miscountsIn(given: readonly Count[], conditions: Conditions): (Count & { rivals: Count[] })[] {
  const counts = given.toSorted((one, other) => one.at - other.at);
  const binds = ({ process }: Count, at: number): boolean =>
    conditions.setup.groups.some(({ isDurable }) => isDurable) || conditions.incarnationOf(process).leaves > at;
  return counts.flatMap((later, i) => {
    const { count, asked, at } = later;
    const rivals = counts
      .slice(0, i)
      .filter((other) => (other.count === count || (other.count > count && other.at < asked)) && binds(other, at));
    return rivals.length > 0 ? { ...later, rivals } : [];
  });
}
