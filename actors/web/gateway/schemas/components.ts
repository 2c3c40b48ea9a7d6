/**
 * Puts schemas into one OpenAPI document. Generators resolve a reference against that document and ignore `$id`, so each
 * target becomes a component. Where openapi-typescript would write a wrong type, a schema gets an equivalent form.
 */
import { embeddable, isSchema, mapParts, reachedFrom, type Schema, targetOf } from './json-schema.js';

/** A type that reaches itself by these keywords alone, with no object between, does not compile (TS2502). */
const eager = new Set(['allOf', 'anyOf', 'oneOf', 'prefixItems', 'items']);

/** A schema as its library has written it, and the name for those of its parts that have none. */
interface Source {
  readonly document: Schema;
  readonly name: string;
}

/** The named schemas of one document. */
export class Components {
  readonly schemas = new Map<string, Schema>();
  /** The names by the text of a schema and of all that it refers to. */
  readonly #names = new Map<string, string>();

  /** The schema as the document can hold it. */
  embed(document: Schema, name: string): Schema {
    return this.#convert(document, { document, name }, false);
  }

  #convert(schema: Schema, source: Source, isComponent: boolean): Schema {
    const { $ref, ...rest } = mapParts(embeddable(schema), (part, keyword) => {
      const converted = this.#convert(part, source, isComponent);
      // in a component, a field with a default would count as required
      return isComponent && keyword === 'properties' && 'default' in converted ? { allOf: [converted] } : converted;
    });
    const target = targetOf(schema, source.document);
    if (!target) return withLengths(withAnyFields(rest));
    const referring = { ...rest, $ref: `#/components/schemas/${this.#nameOf(target, String($ref), source)}` };
    return isComponent && reachedFrom(target, source.document, eager).has(schema) ? untyped(referring) : referring;
  }

  #nameOf(target: Schema, reference: string, source: Source): string {
    const given = reference.replace(/^#?(.*\/)?/s, '');
    const text = JSON.stringify([given, [...reachedFrom(target, source.document)].map(embeddable)]);
    const known = this.#names.get(text);
    if (known !== undefined) return known;
    const wish = /^(__schema)?\d*$/.test(given) ? source.name : given;
    const name = unusedName(wish.replaceAll(/[^a-z\d.-]+/gi, '_'), this.schemas);
    this.#names.set(text, name);
    // its parts must not take the name
    this.schemas.set(name, {});
    this.schemas.set(name, this.#convert(target, source, true));
    return name;
  }
}

/** The wish, or that with a number. */
export function unusedName(wish: string, used: { has(name: string): boolean }): string {
  let name = wish;
  for (let number = 2; used.has(name); number++) name = `${wish}_${number}`;
  return name;
}

/** Spells out the lengths that a tuple may have. A generator would demand exactly its `prefixItems`. */
export function withLengths(schema: Schema): Schema {
  const { prefixItems, items, ...rest } = schema;
  if (!Array.isArray(prefixItems) || 'anyOf' in rest || 'not' in rest) return schema;
  const prefix: unknown[] = prefixItems;
  if (isSchema(items)) return { ...rest, items: { anyOf: [...prefix, items] }, ...untyped({ prefixItems, items }) };
  const least = Number(schema['minItems'] ?? prefix.length);
  if (least >= prefix.length) return schema;
  const shorter = prefix.map((_, length) => tupleOf(prefix.slice(0, length))).slice(least);
  return { ...schema, anyOf: [...shorter, { type: 'array', prefixItems }] };
}

/** A generator would take an object of which nothing is said for an empty one. */
function withAnyFields(schema: Schema): Schema {
  const saysMore = Object.keys(schema).some((keyword) => /properties$|Of$/i.test(keyword));
  return schema['type'] === 'object' && !saysMore ? { ...schema, additionalProperties: true } : schema;
}

/** An array of exactly these items. */
export function tupleOf(prefixItems: readonly unknown[]): Schema {
  const { length } = prefixItems;
  return { type: 'array', ...(length > 0 ? { prefixItems } : { const: [] }), minItems: length, maxItems: length };
}

/** The same for a validator, and `unknown` for a generator. */
function untyped(schema: Schema): Schema {
  return { not: { not: schema } };
}
