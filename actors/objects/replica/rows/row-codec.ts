/** Converts the rows of one collection to what the replicas keep, and back. A value is stored with its writer's version. */
import { inspect } from 'node:util';
import { InvalidOption } from '../../../groups/api/index.js';
import { invalid } from '../../../groups/errors/checks.js';
import { type Packed, sizeOf } from '../../../storage/codec/packed.js';
import type { CollectionDefinition, RowKey } from '../../model/collection-types.js';
import type { Code, ObjectType } from '../../model/definition.js';
import { CallFailed } from '../../model/errors.js';
import { lacksRowUpgrade } from '../../model/readability.js';
import { decodeKeys, encodeKey } from '../../model/row-keys.js';
import { collectionsOf } from '../../model/previous.js';
import { type Conforming, FieldSet, type Replaced } from '../../model/schema.js';
import { admitValue, readValue, type Shape } from '../../model/shapes.js';
import type { Item, Page } from './queries.js';

/** Throws `InvalidOption` if the code has no such collection. */
export function definitionOf(type: ObjectType, name: string, code = type.versions[0] as Code): CollectionDefinition {
  const all = (code.collections ?? {}) as Record<string, CollectionDefinition>;
  if (typeof name !== 'string' || !Object.hasOwn(all, name))
    throw invalid('a collection', `one that '${type.name}' has (${Object.keys(all).join(', ') || 'none'})`, name);
  return all[name] as CollectionDefinition;
}

/** A run remembers so many bytes of the rows that it has read: those of its largest list. */
const readBytesMax = 16 * 1024 * 1024;

/** For one collection of one object, in one version of its code. */
export class RowCodec {
  readonly #definition: CollectionDefinition;
  readonly #start: string;
  /** Of the rows that it has read: the fields that the schema does not know, all together and by their stored keys. */
  #unknown: { readonly all: FieldSet; readonly byRow: Map<string, Conforming['unknown']> } | undefined;
  /** With a schema: the rows that it has read last, by their stored keys. */
  readonly #read = new Map<string, Packed>();
  #readBytes = 0;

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

  /** A row as it is stored. By default it replaces the rows that were read. Throws `InvalidOption`, `NotEncodable` and `CallFailed`. */
  writeOf(key: unknown, value: unknown, replaced?: Replaced): Item {
    const stored = this.storedKey(key);
    return [stored, this.#storedValue(stored, value, replaced)];
  }

  #storedValue(stored: string, value: unknown, replaced: Replaced | undefined): Packed {
    const { type } = this;
    if (value === undefined)
      throw new InvalidOption(`no row in ${this.#title} can be undefined: use null, or delete it`);
    let data = type.stored(this.code, value, 'value');
    const admitted = this.#definition.schema
      ? admitValue(type, this.#shapeOf(this.#keyIn(stored)), value, replaced ?? this.#rowsRead(stored))
      : value;
    if (admitted !== value) data = type.stored(this.code, admitted, 'value');
    const remedy = 'spread it over more rows, or raise stateBytesMax';
    type.checkSize(this.key, `a row in '${this.name}'`, sizeOf(data), type.limits.stateBytesMax, remedy);
    return data;
  }

  /** A new copy of a row, in the shape that this code knows. */
  rowIn([stored, data]: Item): [RowKey, unknown] {
    const key = this.#keyIn(stored);
    const { value, unknown } = readValue(this.type, this.#shapeOf(key), data);
    if (this.#definition.schema) this.#remember(stored, data);
    if (unknown.length > 0) {
      this.#unknown ??= { all: new FieldSet(this.type.env.codec), byRow: new Map() };
      this.#unknown.all.add(unknown);
      this.#unknown.byRow.set(stored, unknown);
    }
    return [key, value];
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

  #remember(stored: string, data: Packed): void {
    this.#forget(stored);
    this.#read.set(stored, data);
    this.#readBytes += stored.length + sizeOf(data);
    for (const oldest of this.#read.keys()) {
      if (this.#readBytes <= readBytesMax) break;
      this.#forget(oldest);
    }
  }

  #forget(stored: string): void {
    const data = this.#read.get(stored);
    if (data !== undefined) this.#readBytes -= stored.length + sizeOf(data);
    this.#read.delete(stored);
  }

  #keyIn(stored: string): RowKey {
    return decodeKeys(stored.slice(this.#start.length))[0] as RowKey;
  }

  /** A row that was read may move to another key with its unknown fields. */
  #rowsRead(stored: string): Replaced {
    const data = this.#read.get(stored);
    return {
      has: (field) => this.#unknown?.all.has(field) === true,
      read: () => data && this.rowIn([stored, data])[1],
      unknown: this.#unknown?.byRow.get(stored),
    };
  }

  #shapeOf(key: RowKey): Shape {
    const { upgrade, defaults, schema } = this.#definition;
    const { version = 0, previous } = this.code;
    const versionMin = lacksRowUpgrade(this.code, this.#definition) ? version : this.type.rowVersionsMin.get(this.name);
    const convert: Shape['upgrade'] = (value, from) => {
      if (upgrade) return upgrade(value as never, { key, version: from });
      return from < (versionMin ?? 0) ? undefined : value;
    };
    return {
      key: this.key,
      what: 'value',
      version,
      schema,
      defaults,
      upgrade: upgrade || versionMin ? convert : undefined,
      former: previous && { version: previous.version ?? 0, schema: collectionsOf(previous)[this.name]?.schema },
      title: () => `the row ${inspect(key, { maxStringLength: 60, breakLength: Infinity })} in ${this.#title}`,
    };
  }
}
