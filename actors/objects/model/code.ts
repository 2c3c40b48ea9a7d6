/** A definition as the library sees it. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { ObjectDefinition } from './types.js';

/** A definition without its user's types. */
export interface Code extends ObjectDefinition<unknown, object, unknown> {
  /** No public type has it: a copy of a definition without one may give its state another shape. */
  readonly schema?: StandardSchemaV1 | undefined;
}
