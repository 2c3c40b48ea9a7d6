/**
 * A history of transactions that read lists and append to them. No value is appended twice, so a list that was read names
 * all its writers and their order. The idea is that of Elle (Kingsbury and Alvaro, 2020), and the anomalies are Adya's.
 */

/** A read of a whole list. With a `value`, an append follows it. */
export interface Access {
  readonly list: string;
  readonly seen: readonly string[];
  readonly value?: string;
}

/** A transaction that has committed. It took effect between `begin` and `end`, which is infinite if nobody heard of it. */
export interface Transaction {
  readonly name: string;
  readonly begin: number;
  readonly end: number;
  readonly accesses: readonly Access[];
}

/** Lists by their names. */
export type Lists = Readonly<Record<string, readonly string[]>>;

/** Any value that none of the transactions has appended counts as aborted. */
export interface History {
  readonly transactions: readonly Transaction[];
  /** The lists after all of them. */
  readonly lists: Lists;
}

/** True if `list` begins with `start`. */
export function startsWith(list: readonly string[], start: readonly string[]): boolean {
  return start.every((value, i) => list[i] === value);
}

/** The first access that does not see its list as the one before has left it. */
export function misfitIn(accesses: readonly Access[]): Access | undefined {
  const left = new Map<string, readonly string[]>();
  return accesses.find(({ list, seen, value }) => {
    const expected = left.get(list) ?? seen;
    left.set(list, value === undefined ? seen : [...seen, value]);
    return seen.length !== expected.length || !startsWith(seen, expected);
  });
}

/** The values that these accesses append. */
export function valuesOf(accesses: readonly Access[]): string[] {
  return accesses.flatMap(({ value }) => value ?? []);
}

/** What these accesses have read of others. That is all that a rollback leaves of them. */
export function outerReads(accesses: readonly Access[]): Access[] {
  const own = new Set(valuesOf(accesses));
  return accesses.map(({ list, seen }) => ({ list, seen: seen.filter((value) => !own.has(value)) }));
}
