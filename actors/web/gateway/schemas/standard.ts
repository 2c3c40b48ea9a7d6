/** What a Standard Schema tells about the values that it takes. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { offeredJsonSchemaOf } from '../../../objects/model/json-schema-of.js';
import { isSchema, type Schema } from './json-schema.js';

/** Its JSON Schema, as plain JSON. Any value, if its library cannot describe it. */
export function jsonSchemaOf(schema: StandardSchemaV1): Schema {
  const json = offeredJsonSchemaOf(schema);
  return isSchema(json) ? json : {};
}

/** True if it is known to refuse a missing argument. JSON Schema cannot say that, and an async check says it too late. */
export function isRequired(schema: StandardSchemaV1): boolean {
  try {
    const result = schema['~standard'].validate(undefined);
    if (!(result instanceof Promise)) return result.issues !== undefined;
    result.catch(() => undefined);
    return false;
  } catch {
    return true;
  }
}
