/** Finds out why a value cannot be sent: walks it again, slowly, to find the path to the culprit. */
import { depthMax, itemsMax } from '../../../lib/limits.js';
import { summaryOf } from './thrown.js';
import { NotEncodable } from './errors.js';
import { homePrototype, lostKeys } from './realms.js';
import { arrayTags, extraKeys, type RefCodec } from './wire-format.js';

const views: ReadonlySet<unknown> = new Set([
  Uint8Array.prototype,
  Buffer.prototype,
  ...arrayTags.map(([{ prototype }]) => prototype),
]);
const bare: ReadonlySet<unknown> = new Set([DataView.prototype, ArrayBuffer.prototype, Date.prototype]);

interface ValueWalk {
  readonly refs: RefCodec;
  items: number;
}

/** The error for a value that was refused. `otherwise` is the reason if no part of it is to blame. */
export function unsendable(value: unknown, path: string, refs: RefCodec, otherwise?: string): NotEncodable {
  const walk: ValueWalk = { refs, items: 0 };
  try {
    check(value, path, [], walk);
  } catch (error) {
    if (error instanceof NotEncodable) return error;
    throw error;
  }
  if (walk.items > itemsMax) return new NotEncodable(path, `it has more than ${itemsMax} items`);
  return new NotEncodable(path, otherwise ?? 'it changes while it is encoded');
}

/** Throws {@link NotEncodable} at the first part that cannot be sent. */
function check(value: unknown, path: string, above: readonly unknown[], walk: ValueWalk): void {
  walk.items++;
  if (typeof value === 'function' || typeof value === 'symbol') throw new NotEncodable(path, `it is a ${typeof value}`);
  if (typeof value === 'string' && !value.isWellFormed())
    throw new NotEncodable(path, 'it holds half a surrogate pair');
  if (typeof value !== 'object' || value === null) return;
  if (above.includes(value)) throw new NotEncodable(path, 'it contains itself');
  if (above.length >= depthMax) throw new NotEncodable(path, `it is nested more than ${depthMax} levels deep`);
  const inside = [...above, value];
  const prototype = homePrototype(value);
  if (views.has(prototype)) return;
  if (prototype === Array.prototype && Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) {
      if (!(i in value)) throw new NotEncodable(`${path}[${i}]`, 'it is a hole in an array');
      check(value[i], `${path}[${i}]`, inside, walk);
    }
    checkExtra(value, path, Object.keys(value).slice(value.length));
  } else if (prototype === Object.prototype || prototype === null) {
    for (const key of Object.getOwnPropertyNames(value)) checkField(value, key, keyed(path, key), inside, walk);
    checkExtra(value, path, []);
  } else if (prototype === Map.prototype) {
    for (const [key, item] of value as Map<unknown, unknown>) {
      check(key, `a key of ${path}`, inside, walk);
      check(item, `${path}.get(${typeof key === 'string' ? `'${key}'` : typeof key})`, inside, walk);
    }
    checkExtra(value, path, extraKeys(value));
  } else if (prototype === Set.prototype) {
    for (const item of value as Set<unknown>) check(item, `an item of ${path}`, inside, walk);
    checkExtra(value, path, extraKeys(value));
  } else if (bare.has(prototype)) checkExtra(value, path, lostKeys(value));
  else {
    const why = walk.refs.isRef(value)
      ? walk.refs.refusal?.(value)
      : `it is an instance of ${classOf(value)}, which would arrive as something else: ${remedyFor(value)}`;
    if (why !== undefined) throw new NotEncodable(path, why);
  }
}

/** What to send or keep instead of an instance of a class. */
function remedyFor(value: object): string {
  if (value instanceof Error) return 'use its message, or { name, message, stack }';
  if (value instanceof Promise) return 'await it first';
  return 'use plain data, such as JSON.parse(JSON.stringify(it)) returns';
}

function classOf(value: object): string {
  // the library's own promises have a subclass
  if (value instanceof Promise) return 'Promise';
  const constructor: unknown = (value as { constructor?: unknown }).constructor;
  return typeof constructor === 'function' && constructor.name ? constructor.name : 'an unnamed class';
}

function checkField(value: object, key: string, path: string, inside: readonly unknown[], walk: ValueWalk): void {
  if (key === '__proto__' || !key.isWellFormed()) throw new NotEncodable(path, 'a key that cannot be sent');
  if (!Object.prototype.propertyIsEnumerable.call(value, key)) throw new NotEncodable(path, 'it is not enumerable');
  try {
    check(Reflect.get(value, key), path, inside, walk);
  } catch (error) {
    throw error instanceof NotEncodable ? error : new NotEncodable(path, `reading it throws ${summaryOf(error)}`);
  }
}

/** Throws for an additional property, which would be lost: one with these keys, or with a symbol. */
function checkExtra(value: object, path: string, keys: readonly (string | symbol)[]): void {
  const name = keys.find((key) => typeof key === 'string');
  if (name !== undefined) {
    const what = Array.isArray(value) ? 'an array' : `a ${classOf(value)}`;
    throw new NotEncodable(keyed(path, name), `${what} would arrive without this property`);
  }
  const [symbol] = Object.getOwnPropertySymbols(value);
  if (symbol) throw new NotEncodable(`${path}[${String(symbol)}]`, 'its key is a symbol');
}

function keyed(path: string, key: string): string {
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`;
}
