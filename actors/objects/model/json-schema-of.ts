/** The JSON Schema that a Standard Schema may offer. */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec';

/** With these options a library leaves out a part that it cannot describe, such as a Date, and describes the rest. */
const lenient: Readonly<Record<string, Record<string, unknown>>> = {
  zod: { unrepresentable: 'any' },
  valibot: { errorMode: 'ignore' },
  arktype: { fallback: ({ base }: { base: unknown }) => base },
};

/** That of the values which it takes, as plain JSON. Undefined if its library cannot describe it. */
export function offeredJsonSchemaOf(schema: StandardSchemaV1): unknown {
  try {
    const { vendor, jsonSchema } = (schema as unknown as StandardJSONSchemaV1)['~standard'];
    return JSON.parse(JSON.stringify(jsonSchema.input({ target: 'draft-2020-12', libraryOptions: lenient[vendor] })));
  } catch {
    return undefined;
  }
}
