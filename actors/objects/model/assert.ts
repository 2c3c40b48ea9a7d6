/** Assertions. A failed one is a bug in this library, never bad input or a fault of a method. */

/** What a failed assertion throws. */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant';
}

/** Throws unless the condition holds. */
export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new BrokenInvariant(`a bug in nact-groups/objects has broken this invariant: ${invariant}`);
}

/** Returns a value that an invariant guarantees to be there. */
export function must<T>(value: T | undefined, what: string): T {
  assert(value !== undefined, what);
  return value;
}

/** Ends a switch over a union: does not compile if a variant is forgotten. */
export function assertNever(value: never): never {
  throw new BrokenInvariant(`nact-groups/objects does not know this form: ${JSON.stringify(value)}`);
}
