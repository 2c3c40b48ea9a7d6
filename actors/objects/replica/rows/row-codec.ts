/** Converts the rows of one collection to what the replicas keep, and back. A value is stored with its writer's version. */
import { InvalidOption } from '../../../api/index.js';
import { invalid } from '../../../common/checks.js';
import { type Packed, sizeOf, unpack } from '../../../common/packing.js';
import { withDefaults } from '../../model/defaults.js';
import type { Code, Kind } from '../../model/definition.js';
import { CallFailed } from '../../model/errors.js';
import { decodeKeys, encodeKey } from '../../model/row-keys.js';
import type { Item, Page } from './queries.js';
import type { CollectionDefinition, RowKey } from '../../model/collection-types.js';

/** Throws `InvalidOption` if the code has no such collection. */
export function definitionOf(kind: Kind, name: string, code = kind.versions[0] as Code): CollectionDefinition {
  const all = (code.collections ?? {}) as Record<string, CollectionDefinition>;
  if (typeof name !== 'string' || !Object.hasOwn(all, name))
    throw invalid('a collection', `one that '${kind.name}' has (${Object.keys(all).join(', ') || 'none'})`, name);
  return all[name] as CollectionDefinition;
}

/** For one collection of one object, in one version of its code. */
export class RowCodec {
  readonly #definition: CollectionDefinition;
  readonly #start: string;

  constructor(
    private readonly kind: Kind,
    private readonly key: string,
    private readonly name: string,
    private readonly code = kind.versions[0] as Code,
  ) {
    this.#definition = definitionOf(kind, name, code);
    this.#start = encodeKey(name);
  }

  get #title(): string {
    return `'${this.name}' of ${this.kind.title(this.key)}`;
  }

  /** Throws `InvalidOption`. */
  storedKey(key: unknown): string {
    return this.#start + encodeKey(key, `a key of '${this.name}'`);
  }

  /** Throws `InvalidOption`, `NotEncodable` and `CallFailed`. */
  storedValue(value: unknown): Packed {
    const { kind } = this;
    if (value === undefined)
      throw new InvalidOption(`no row in ${this.#title} can be undefined: use null, or delete it`);
    const data = kind.stored(this.code, value, 'value');
    const remedy = 'spread it over more rows, or raise stateBytesMax';
    kind.checkSize(this.key, `a row in '${this.name}'`, sizeOf(data), kind.limits.stateBytesMax, remedy);
    return data;
  }

  /** A new copy of a row, in the shape that this code knows. */
  rowIn([stored, data]: Item): [RowKey, unknown] {
    const key = decodeKeys(stored.slice(this.#start.length))[0] as RowKey;
    const [version, value] = unpack(this.kind.env.codec, data) as [number, unknown];
    const { upgrade, defaults } = this.#definition;
    const own = this.code.version ?? 0;
    if (version === own || (version < own && !upgrade))
      return [key, withDefaults(this.kind.env.codec, value, defaults)];
    const run = (): unknown => upgrade?.(value as never, { key, version });
    const title = `a row in ${this.#title}`;
    return this.rowIn([stored, this.kind.upgraded(this.key, this.code, { title, what: 'value', from: version, run })]);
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
