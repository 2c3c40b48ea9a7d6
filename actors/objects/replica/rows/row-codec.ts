/** Converts the rows of one collection to what the replicas keep, and back. A value is stored with its writer's version. */
import { InvalidOption } from '../../../api/index.js';
import { invalid } from '../../../common/checks.js';
import { type Packed, sizeOf, unpack } from '../../../common/packing.js';
import type { CollectionDefinition, RowKey } from '../../model/collection-types.js';
import { withDefaults } from '../../model/defaults.js';
import type { Code, ObjectType } from '../../model/definition.js';
import { CallFailed } from '../../model/errors.js';
import { decodeKeys, encodeKey } from '../../model/row-keys.js';
import type { Item, Page } from './queries.js';

/** Throws `InvalidOption` if the code has no such collection. */
export function definitionOf(type: ObjectType, name: string, code = type.versions[0] as Code): CollectionDefinition {
  const all = (code.collections ?? {}) as Record<string, CollectionDefinition>;
  if (typeof name !== 'string' || !Object.hasOwn(all, name))
    throw invalid('a collection', `one that '${type.name}' has (${Object.keys(all).join(', ') || 'none'})`, name);
  return all[name] as CollectionDefinition;
}

/** For one collection of one object, in one version of its code. */
export class RowCodec {
  readonly #definition: CollectionDefinition;
  readonly #start: string;

  constructor(
    private readonly type: ObjectType,
    private readonly key: string,
    private readonly name: string,
    private readonly code = type.versions[0] as Code,
  ) {
    this.#definition = definitionOf(type, name, code);
    this.#start = encodeKey(name);
  }

  get #title(): string {
    return `'${this.name}' of ${this.type.title(this.key)}`;
  }

  /** Throws `InvalidOption`. */
  storedKey(key: unknown): string {
    return this.#start + encodeKey(key, `a key of '${this.name}'`);
  }

  /** Throws `InvalidOption`, `NotEncodable` and `CallFailed`. */
  storedValue(value: unknown): Packed {
    const { type } = this;
    if (value === undefined)
      throw new InvalidOption(`no row in ${this.#title} can be undefined: use null, or delete it`);
    const data = type.stored(this.code, value, 'value');
    const remedy = 'spread it over more rows, or raise stateBytesMax';
    type.checkSize(this.key, `a row in '${this.name}'`, sizeOf(data), type.limits.stateBytesMax, remedy);
    return data;
  }

  /** A new copy of a row, in the shape that this code knows. */
  rowIn([stored, data]: Item): [RowKey, unknown] {
    const key = decodeKeys(stored.slice(this.#start.length))[0] as RowKey;
    const [version, value] = unpack(this.type.env.codec, data) as [number, unknown];
    const { upgrade, defaults } = this.#definition;
    const own = this.code.version ?? 0;
    if (version === own || (version < own && !upgrade))
      return [key, withDefaults(this.type.env.codec, value, defaults)];
    const run = (): unknown => upgrade?.(value as never, { key, version });
    const title = `a row in ${this.#title}`;
    return this.rowIn([stored, this.type.upgraded(this.key, this.code, { title, what: 'value', from: version, run })]);
  }

  /** Throws for a page that is cut. */
  rowsIn({ items, isCut }: Page): [RowKey, unknown][] {
    if (!isCut) return items.map((item) => this.rowIn(item));
    const remedy = 'give a limit, and read on with after or before';
    throw new CallFailed(
      'too-large',
      `only ${items.length} rows of this range in ${this.#title} fit at a time: ${remedy}`,
    );
  }
}
