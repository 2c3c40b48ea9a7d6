/**
 * A *token* is a value of the unique index. An appended value that ends with `#TOKEN` gives its list that token, and one
 * that ends with `#` drops it. So the last lists tell who has held each token, from which commit to which.
 */

/** The token of a list. */
export function tokenOf(list: readonly string[]): string | undefined {
  const token = list.findLast((value) => value.includes('#'))?.split('#')[1];
  return token === '' ? undefined : token;
}

/** The token that an error calls taken. Undefined for any other error. */
export function takenIn(error: unknown): string | undefined {
  const { name, value } = error as Error & { value?: string };
  return name === 'NotUnique' ? value : undefined;
}
