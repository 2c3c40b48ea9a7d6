/** A watcher shows only what whole commits have left, and never goes back. */
import type { Told } from '../told.js';
import { type History, startsWith, valuesOf } from './history.js';

/** The violations. */
export function* faultsInWatchers(told: readonly Told[], { transactions, lists }: History): Iterable<string> {
  const writers = new Map(
    transactions.flatMap(({ name, accesses }) => valuesOf(accesses).map((value) => [value, name])),
  );
  const lengths = new Map<string, number>();
  for (const { watcher, list, seen } of told.filter((word) => word.event === 'shown')) {
    const values = lists[list] ?? [];
    const [last = 'its start', next = ''] = [seen.at(-1), values[seen.length]];
    const what = `WATCH: ${watcher} has shown ${list} up to ${last}`;
    if (!startsWith(values, seen) || seen.some((value) => !writers.has(value)))
      yield `${what}, with a value that has not committed`;
    else if (writers.has(last) && writers.get(last) === writers.get(next)) yield `${what}, which is part of a commit`;
    else if (seen.length < (lengths.get(watcher) ?? 0)) yield `${what}, after a later state`;
    lengths.set(watcher, seen.length);
  }
}
