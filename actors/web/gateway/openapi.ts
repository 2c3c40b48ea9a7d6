/** Describes a gateway as OpenAPI 3.1. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Exposure } from './exposing.js';
import { usualLimit } from './queries/admission.js';
import { Components, tupleOf, unusedName, withLengths } from './schemas/components.js';
import { isRequired, jsonSchemaOf } from './schemas/standard.js';

const text = { type: 'string' } as const;
const issue = {
  type: 'object',
  required: ['path', 'message'],
  properties: { path: { type: 'array', items: { type: ['string', 'number'] } }, message: text },
};
const problem = {
  type: 'object',
  required: ['status', 'code', 'detail', 'mayHaveTakenEffect'],
  properties: {
    title: text,
    status: { type: 'integer' },
    code: text,
    detail: text,
    mayHaveTakenEffect: { type: 'boolean' },
    name: text,
    classes: { type: 'array', items: text },
    fields: { type: 'object', additionalProperties: true },
    issues: { type: 'array', items: issue },
  },
};
const responses = {
  200: { description: 'The result', content: { 'application/json': { schema: {} } } },
  default: { description: 'A refusal or failure', content: { 'application/problem+json': { schema: problem } } },
};
const pageItem = { type: 'object', required: ['key', 'value'], properties: { key: text, value: {} } };
const page = {
  type: 'object',
  required: ['items'],
  properties: { items: { type: 'array', items: pageItem }, cursor: text, isIncomplete: { const: true } },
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
  const pathItems: Record<string, object> = {};
  const components = new Components();
  const ids = new Set<string>();
  for (const [name, { rules, source, methods, queries }] of exposures) {
    const parameters = source.hasKeys ? [keyParameter] : [];
    if (rules.watch) paths[`/${name}`] = { get: { operationId: `${name}.read`, parameters, responses } };
    if (queries.size > 0) paths[`/${name}/:query`] = { post: queriesOf(`${name}:query`, queries, components) };
    for (const [method, { input }] of methods) {
      // a generator puts the id into a JSON pointer
      const operationId = unusedName(`${name}.${method.replaceAll(/[^\p{L}\p{N}$.:-]/gu, '_')}`, ids);
      ids.add(operationId);
      const item = {
        post: {
          operationId,
          parameters: [...parameters, onceParameter],
          requestBody: bodyOf(input, operationId, components),
          responses: { ...responses, 204: { description: 'The method has returned nothing' } },
        },
      };
      const path = `/${name}/${encodeURI(method).replaceAll(/[/?#]/g, encodeURIComponent)}`;
      // openapi-typescript decodes the path of an inline item twice, and throws at a percent sign
      if (method.includes('%')) pathItems[ids.size] = item;
      paths[path] = method.includes('%') ? { $ref: `#/components/pathItems/${ids.size}` } : item;
    }
  }
  const schemas = Object.fromEntries(components.schemas);
  return { openapi: '3.1.0', info, servers: [{ url: base || '/' }], paths, components: { schemas, pathItems } };
}

/** The array of a method's arguments. The last ones may be missing if their schemas allow that. */
function bodyOf(input: readonly StandardSchemaV1[], operationId: string, components: Components): object {
  const items = input.map((each, index) => components.embed(jsonSchemaOf(each), `${operationId}.${index}`));
  const minItems = input.findLastIndex(isRequired) + 1;
  const schema = withLengths({ ...tupleOf(items), minItems });
  return { required: minItems > 0, content: { 'application/json': { schema } } };
}

/** One operation for all queries of a name. Its body has the query and its options. */
function queriesOf(operationId: string, queries: Exposure['queries'], components: Components): object {
  const oneOf = Array.from(queries, ([name, { input, limitMax = usualLimit }]) => {
    const properties = {
      ...(input && { input: components.embed(jsonSchemaOf(input), `${operationId}.${name}`) }),
      limit: { type: 'integer', minimum: 1, maximum: limitMax },
      cursor: text,
    };
    const required = input && isRequired(input) ? ['input'] : [];
    const options = { type: 'object', properties, required, additionalProperties: false };
    return withLengths({ ...tupleOf([{ const: name }, options]), minItems: 1 + required.length });
  });
  return {
    operationId,
    requestBody: { required: true, content: { 'application/json': { schema: { oneOf } } } },
    responses: { ...responses, 200: { description: 'A page', content: { 'application/json': { schema: page } } } },
  };
}
