/** Texts that stand for a schema in stamps. They may miss a change, such as one in a function that the schema calls. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { offeredJsonSchemaOf } from './json-schema-of.js';
import { isPlain } from './fields.js';

/** A description goes no deeper, and has no more parts. */
const most = { depth: 24, parts: 20_000 };

/** Where JSON Schema, Valibot and Yup list the fields of an object. */
const listsFields = ['properties', 'entries', 'fields'];

/** Only a cache of {@link describe}. */
const descriptions = new WeakMap<StandardSchemaV1, unknown>();

/** Its JSON Schema, or else its own properties, as plain JSON. */
function describe(schema: StandardSchemaV1): unknown {
  let parts = 0;
  const copy = (part: unknown, depth: number): unknown => {
    if (typeof part !== 'object' || part === null) return String(part);
    if (depth === most.depth || ++parts > most.parts) return '';
    if (part instanceof Date) return +part;
    const fields = Object.entries(part).filter(([name]) => !name.startsWith('~'));
    return Object.fromEntries(fields.map(([name, value]) => [name, copy(value, depth + 1)]));
  };
  if (!descriptions.has(schema)) descriptions.set(schema, offeredJsonSchemaOf(schema) ?? copy(schema, 0));
  return descriptions.get(schema);
}

/** Stands for all of a schema. */
export function textOfSchema(schema: StandardSchemaV1 | undefined): string {
  return schema ? JSON.stringify(describe(schema)) : '';
}

/** The defaults of the fields with these names, at any depth. */
export function defaultsOfFields(schema: StandardSchemaV1 | undefined, names: readonly string[]): string {
  const found = new Set<string>();
  const visit = (part: unknown, field: string | undefined): void => {
    if (typeof part !== 'object' || part === null) return;
    for (const [name, value] of Object.entries(part)) {
      if (name === 'default' && field !== undefined) found.add(` ${field}=${JSON.stringify(value)}`);
      else if (!listsFields.includes(name) || !isPlain(value)) visit(value, field);
      else for (const [each, inner] of Object.entries(value)) visit(inner, names.includes(each) ? each : undefined);
    }
  };
  visit(schema && describe(schema), undefined);
  return [...found].sort().join('');
}
