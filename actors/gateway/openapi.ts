/** Describes a gateway as OpenAPI 3.1. */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec';
import type { Exposure } from './exposing.js';

const text = { type: 'string' } as const;
const problem = {
  type: 'object',
  required: ['status', 'code', 'detail', 'mayHaveTakenEffect'],
  properties: {
    title: text,
    status: { type: 'integer' },
    code: text,
    detail: text,
    mayHaveTakenEffect: { type: 'boolean' },
  },
};
const responses = {
  200: { description: 'The result', content: { 'application/json': { schema: {} } } },
  default: { description: 'A refusal or failure', content: { 'application/problem+json': { schema: problem } } },
};
const keyParameter = { name: 'key', in: 'query', required: true, schema: text };
const onceParameter = { name: 'Idempotency-Key', in: 'header', schema: { ...text, minLength: 1, maxLength: 255 } };

/** See `Gateway.openApi`. */
export function openApiOf(
  exposures: ReadonlyMap<string, Exposure>,
  base: string,
  info = { title: 'Gateway', version: '1' },
): Record<string, unknown> {
  const paths: Record<string, object> = {};
  for (const [name, { rules, source, methods }] of exposures) {
    const parameters = source.hasKeys ? [keyParameter] : [];
    if (rules.watch) paths[`/${name}`] = { get: { operationId: `${name}.read`, parameters, responses } };
    for (const [method, { input }] of methods) {
      const prefixItems = input.map((each, index) => jsonSchemaOf(each, `${name}.${method}.${index}`));
      const schema = { type: 'array', ...(input.length > 0 && { prefixItems }), maxItems: input.length };
      paths[`/${name}/${method}`] = {
        post: {
          operationId: `${name}.${method}`,
          parameters: [...parameters, onceParameter],
          requestBody: { content: { 'application/json': { schema } } },
          responses: { ...responses, 204: { description: 'The method has returned nothing' } },
        },
      };
    }
  }
  return { openapi: '3.1.0', info, servers: [{ url: base || '/' }], paths };
}

/** Any value, if the schema's library cannot describe it. The `$id` keeps a recursive schema's references within it. */
function jsonSchemaOf(schema: StandardSchemaV1, $id: string): object {
  try {
    const json = (schema as unknown as StandardJSONSchemaV1)['~standard'].jsonSchema.input({ target: 'draft-2020-12' });
    return { ...json, ...(JSON.stringify(json).includes('"$ref"') && { $id }) };
  } catch {
    return {};
  }
}
