/** Assertions. A failed one is a bug in this library, never bad input or a fault of a method. */
import { asContents } from '../../../lib/contents.js';
import { ProtocolBug } from '../../storage/store/tablet-types.js';

/** What a failed assertion throws. */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant';
}

/** True for a failed assertion of objects, or of the store or the protocol below them. No method may get to catch one. */
export function isBrokenInvariant(error: unknown): error is Error {
  return error instanceof BrokenInvariant || error instanceof ProtocolBug;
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
  throw new BrokenInvariant(
    `nact-groups/objects does not know this form: ${asContents(String(JSON.stringify(value)))}`,
  );
}
