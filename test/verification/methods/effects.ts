/** All that a method can change. */

/** A write of a cell, a charge, or the commit of a method. */
export interface Entry {
  /** The name of the method whose code has made it. */
  readonly by: string;
  readonly action: 'add' | 'take' | 'charge' | 'commit';
  /** The item of a call, or the result of a method. */
  readonly text: string;
}

/** The effects of one case. `lists` has the entries of each cell, each method, and the `service`. */
export interface Effects {
  readonly lists: Readonly<Record<string, readonly Entry[]>>;
  readonly stock: number;
  readonly credit: number;
}

/** A result, or the message of an error. The library's errors go by their code. */
export interface Answer {
  readonly isError: boolean;
  readonly text: string;
}

/** The amount in a cell. */
export function sumOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { action }) => sum + (action === 'add' ? 1 : -1), 1);
}

/** True if anything has changed. */
export function hasAny({ lists, stock, credit }: Effects): boolean {
  return stock !== 0 || credit !== 0 || Object.values(lists).some((list) => list.length > 0);
}
