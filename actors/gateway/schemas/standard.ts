/** What a Standard Schema tells about the values that it takes. */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec';
import { isSchema, type Schema } from './json-schema.js';

/** With these options a library leaves out a part that it cannot describe, such as a Date, and describes the rest. */
const lenient: Readonly<Record<string, Record<string, unknown>>> = {
  zod: { unrepresentable: 'any' },
  valibot: { errorMode: 'ignore' },
  arktype: { fallback: ({ base }: { base: unknown }) => base },
};

/** Its JSON Schema, as plain JSON. Any value, if its library cannot describe it. */
export function jsonSchemaOf(schema: StandardSchemaV1): Schema {
  try {
    const { vendor, jsonSchema } = (schema as unknown as StandardJSONSchemaV1)['~standard'];
    const json: unknown = JSON.parse(
      JSON.stringify(jsonSchema.input({ target: 'draft-2020-12', libraryOptions: lenient[vendor] })),
    );
    return isSchema(json) ? json : {};
  } catch {
    return {};
  }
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
