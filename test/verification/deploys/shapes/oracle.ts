/**
 * Judges an export by what the callers were told. It takes only the order of the writes from each object's `log`, and
 * computes all values itself. It runs no method, schema or `upgrade`.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { IndexPage } from '../../../../actors/objects/index.js';
import { type Card, encode, type Field, fieldsOf } from './fields.js';
import type { Entry } from './methods.js';
import { type Release, type TypeName, typeNames } from './releases.js';
import type { Write } from './writes.js';

/** A state or a row as it is stored. */
export type Versioned = readonly [version: number, value: Card];

/** An object as it is stored. */
export interface Exported {
  readonly key: string;
  readonly state: Versioned;
  readonly rows: ReadonlyMap<number, Versioned>;
}

/** What was found while no write was under way. */
export interface Evidence {
  /** The newest release that has run. All nodes run its versions. */
  readonly release: Release;
  /** In the order in which they began. */
  readonly writes: readonly Write[];
  readonly objects: Readonly<Record<TypeName, readonly Exported[]>>;
  /** The whole index of each type. */
  readonly pages: Readonly<Record<TypeName, IndexPage<Card>>>;
  /** Whether all sends have had the time to arrive. */
  readonly isAtRest: boolean;
}

/** The last write of each field, by its id. */
type Values = Map<string, { readonly number: number; readonly by: Write }>;

/** What an object must have after the writes in its log. */
interface Expected {
  readonly state: Values;
  readonly rows: Map<number, Values>;
  readonly taken: Set<Write>;
}

/** All that is wrong, the causes before their effects. */
export function faultsIn(evidence: Evidence): string[] {
  return new Oracle(evidence).faults;
}

class Oracle {
  readonly faults: string[] = [];
  readonly #writes: ReadonlyMap<string, Write>;
  readonly #releases: readonly Release[];
  /** By `TYPE/KEY`. */
  readonly #expected = new Map<string, Expected>();
  /** What each send and transaction has taken from its card to a copy. */
  readonly #carried = new Map<Write, Values>();

  constructor(private readonly evidence: Evidence) {
    const { release, writes, objects } = evidence;
    this.#writes = new Map(writes.map((write) => [write.id, write]));
    this.#releases = [...release.history, release];
    for (const type of typeNames) for (const object of objects[type]) this.#replay(type, object);
    for (const write of writes) this.#checkPresence(write);
    for (const type of typeNames) {
      for (const object of objects[type]) this.#checkObject(type, object);
      this.#checkPage(type);
      this.#checkHandles(type);
    }
  }

  #replay(type: TypeName, { key, state: [, { log }] }: Exported): void {
    const name = `${type}/${key}`;
    const expected: Expected = { state: new Map(), rows: new Map(), taken: new Set() };
    this.#expected.set(name, expected);
    for (const [id, release] of log as Entry[]) {
      const write = this.#writes.get(id);
      const isOwn = write?.type === type && write.key === key;
      if (!write || !(isOwn || (type === 'copies' && write.to === key && this.#carried.has(write)))) {
        this.faults.push(`${id} at ${name} has no cause`);
        continue;
      }
      if (write.outcome === 'refused') this.faults.push(`${id} was refused, and is at ${name}`);
      if (expected.taken.has(write)) this.faults.push(`${id} at ${name} is taken twice`);
      expected.taken.add(write);
      if (isOwn) this.#apply(write, release, expected);
      else for (const [field, value] of this.#carried.get(write)!) expected.state.set(field, value);
    }
  }

  #apply(write: Write, release: number, { state, rows }: Expected): void {
    const numbers = write.kind === 'copy' ? this.#copiedFrom(state, release) : Object.entries(write.numbers);
    const values = write.to === undefined ? state : new Map();
    if (write.to !== undefined) this.#carried.set(write, values);
    if (write.row !== undefined && !rows.has(write.row)) rows.set(write.row, new Map());
    const target = write.row === undefined ? values : rows.get(write.row)!;
    for (const [field, number] of numbers) target.set(field, { number, by: write });
  }

  #copiedFrom(state: Values, release: number): [field: string, number: number][] {
    const { types, copied } = this.#releases[release]!;
    const fields = types.cards.fields.filter(({ id }) => copied.includes(id));
    return fields.map(({ id, initial }) => [id, state.get(id)?.number ?? initial]);
  }

  #checkPresence(write: Write): void {
    const { id, kind, type, key, to = '', outcome } = write;
    const isAt = (name: string): boolean => this.#expected.get(name)?.taken.has(write) ?? false;
    if (outcome === 'confirmed' && !isAt(`${type}/${key}`)) this.faults.push(`${id} at ${type}/${key} is lost`);
    const isDue = this.#carried.has(write) && (kind === 'copy' || this.evidence.isAtRest);
    if (isDue && !isAt(`copies/${to}`)) this.faults.push(`the ${kind} ${id} to copies/${to} is lost`);
  }

  #checkObject(type: TypeName, { key, state: [version, state], rows }: Exported): void {
    const name = `${type}/${key}`;
    const expected = this.#expected.get(name)!;
    const { log: _log, ...card } = state;
    this.#checkValue(name, type, 'state', [version, card], expected.state);
    for (const row of new Set([...rows.keys(), ...expected.rows.keys()])) {
      const [stored, values] = [rows.get(row), expected.rows.get(row)];
      if (stored && values) this.#checkValue(`row ${row} of ${name}`, type, 'row', stored, values);
      else this.faults.push(`row ${row} of ${name} ${stored ? 'has no cause' : 'is lost'}`);
    }
  }

  /** A value may lack a field that nobody has written. It may keep one that was dropped within its version. */
  #checkValue(name: string, type: TypeName, part: Field['part'], [version, card]: Versioned, values: Values): void {
    const layouts = this.#releases.map(({ types }) => types[type]).filter((layout) => layout.version === version);
    const fields = layouts.flatMap((layout) => fieldsOf(layout, part));
    for (const [field, value] of Object.entries(card))
      if (!fields.some((each) => each.name === field && kindOf(encode(each, 0)) === kindOf(value)))
        this.faults.push(`${name} has another shape than version ${version}: ${field} is ${inspect(value)}`);
    for (const { id, initial } of fieldsOf(this.evidence.release.types[type], part)) {
      const field = fields.find((each) => each.id === id);
      const [found, last] = [field && card[field.name], values.get(id)];
      if (found === undefined && (last?.number ?? initial) === initial) continue;
      const due = field && encode(field, last?.number ?? initial);
      if (field && isDeepStrictEqual(found, due)) continue;
      const source = last ? `${last.by.kind} ${last.by.id}` : 'its default';
      this.faults.push(`${name} has ${inspect(found)} in ${field?.name ?? id}, not ${inspect(due)} from ${source}`);
    }
  }

  /** A page has the present shape. A send may arrive between an export and a query, so its states are judged at rest. */
  #checkPage(type: TypeName): void {
    const { pages, objects, release, isAtRest } = this.evidence;
    const { items, isIncomplete } = pages[type];
    if (isIncomplete) this.faults.push(`the index of ${type} is incomplete`);
    const rankOf = (key: string): number => this.#expected.get(`${type}/${key}`)?.state.get('rank')?.number ?? -1;
    const listed = items.map(({ key }) => key);
    const keys = objects[type].map(({ key }) => key).sort();
    const isStill = isAtRest || type === 'cards';
    const due = keys.toSorted((one, other) => rankOf(one) - rankOf(other));
    if (isStill ? !isDeepStrictEqual(listed, due) : keys.some((key) => !listed.includes(key)))
      this.faults.push(`the index of ${type} lists ${listed.join(' ')}, not ${due.join(' ')}`);
    for (const { key, state } of isStill ? items : []) {
      const { log: _log, ...card } = state;
      const values = this.#expected.get(`${type}/${key}`)?.state ?? new Map();
      this.#checkValue(`the listed ${type}/${key}`, type, 'state', [release.types[type].version, card], values);
    }
  }

  /** No other object may have a holder's value now, or have got it since the holder's write was confirmed. */
  #checkHandles(type: TypeName): void {
    const { objects, writes } = this.evidence;
    const all = objects[type].map(({ key }) => ({ key, ...this.#expected.get(`${type}/${key}`)! }));
    for (const holder of all) {
      const held = holder.state.get('handle');
      if (!held) continue;
      const later = writes.slice(held.by.confirmedAt ?? writes.length);
      const rivals = later.filter(({ numbers }) => numbers.handle === held.number);
      const other = all.find(
        ({ key, state, taken }) =>
          key !== holder.key && (state.get('handle')?.number === held.number || rivals.some((each) => taken.has(each))),
      );
      if (other)
        this.faults.push(`the unique value ${held.number} of ${type}/${holder.key} is doubled in ${other.key}`);
    }
  }
}

/** The form of a value, without its numbers. */
function kindOf(value: unknown): string {
  return JSON.stringify(value).replaceAll(/-?\d+/g, '0');
}
