/** Reads a JSON Schema: which of its parts are schemas, and where its references lead. */
import { unescape } from 'node:querystring';

/** A schema other than `true` and `false`. */
export type Schema = Readonly<Record<string, unknown>>;

/** The keywords whose values are schemas or lists of them, and those that have a schema for each name. */
const direct = new Set([
  ...'allOf anyOf oneOf not if then else prefixItems items contains unevaluatedItems'.split(' '),
  ...'additionalProperties unevaluatedProperties propertyNames contentSchema'.split(' '),
]);
const byName = new Set(['properties', 'patternProperties', 'dependentSchemas', '$defs', 'definitions']);

/** The keywords that make sense only where the schema is a document of its own. */
const ofDocument = new Set(['$schema', '$id', '$anchor', '$defs', 'definitions']);

/** True for an object that is no array. */
export function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** A copy in which `f` has replaced each schema directly within this one. Data, such as a `default`, is no schema. */
export function mapParts(schema: Schema, f: (part: Schema, keyword: string) => unknown): Schema {
  return mapValues(schema, (value, keyword) => {
    const map = (part: unknown): unknown => (isSchema(part) ? f(part, keyword) : part);
    if (direct.has(keyword)) return Array.isArray(value) ? value.map(map) : map(value);
    return byName.has(keyword) && isSchema(value) ? mapValues(value, map) : value;
  });
}

/** Without the keywords of a document, and without data that has a `$ref`: tools would follow that. */
export function embeddable(schema: Schema): Schema {
  const isKept = ([keyword, value]: [string, unknown]): boolean =>
    !ofDocument.has(keyword) &&
    (direct.has(keyword) || byName.has(keyword) || !JSON.stringify(value).includes('"$ref":'));
  return Object.fromEntries(Object.entries(schema).filter(isKept));
}

/** The schema that the `$ref` of another one means, if the document has it. */
export function targetOf({ $ref }: Schema, document: Schema): Schema | undefined {
  if (typeof $ref !== 'string') return undefined;
  if ($ref !== '#' && !$ref.startsWith('#/')) return identified($ref, document);
  // libraries differ in what they escape
  const paths = [$ref, unescape($ref)].map((pointer) => pointer.split('/').slice(1).map(unescapedStep));
  paths.push(['$defs', $ref.slice('#/$defs/'.length)]);
  return paths.map((path) => path.reduce<unknown>(fieldOf, document)).find(isSchema);
}

/** A schema, and all that it leads to by references and by the keywords that are followed. */
export function reachedFrom(start: Schema, document: Schema, follows?: ReadonlySet<string>): Set<Schema> {
  const reached = new Set([start]);
  for (const schema of reached) {
    reached.add(targetOf(schema, document) ?? start);
    mapParts(schema, (part, keyword) => (follows?.has(keyword) ?? !ofDocument.has(keyword)) && reached.add(part));
  }
  return reached;
}

function identified(reference: string, document: Schema): Schema | undefined {
  const all = [document];
  for (const schema of all) mapParts(schema, (part) => all.push(part));
  return all.find(({ $id, $anchor }) =>
    reference.startsWith('#') ? $anchor === reference.slice(1) : $id === reference,
  );
}

function unescapedStep(step: string): string {
  return step.replaceAll('~1', '/').replaceAll('~0', '~');
}

function fieldOf(holder: unknown, name: string): unknown {
  return Object.getOwnPropertyDescriptor(holder ?? {}, name)?.value;
}

function mapValues(record: Schema, f: (value: unknown, name: string) => unknown): Schema {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, f(value, name)]));
}
