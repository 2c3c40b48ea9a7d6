/**
 * Makes plain data of a user, who may be an instance of a class or the entity of an ORM. What can travel stays as it is.
 * Any other object gives what its `toJSON` returns, or else its fields and getters. Functions, promises, connections and
 * references back to an enclosing object are left out.
 */
import { EventEmitter } from 'node:events';
import { types } from 'node:util';
import { type Codec, NotEncodable } from '../../groups/api/index.js';
import type { ObjectType } from '../model/definition.js';
import type { User } from '../model/types.js';

/** Relations may lead through a whole database. A copy has as many whole levels as these limits allow. */
const levelsMax = 16;
const objectsMax = 2000;

const omitted = Symbol('omitted');
const tooDeep = Symbol('tooDeep');

/** An object as the copy sees it: a value that needs no more work, or parts and the way to put their copies together. */
type Shape =
  | { readonly kind: 'value'; readonly value: unknown }
  | { readonly kind: 'fields' | 'list' | 'set' | 'map'; readonly parts: readonly (readonly [unknown, unknown])[] };

/** The user as a method gets it. */
export function plainUser({ env, name }: ObjectType, user: User | undefined): User | undefined {
  if (user === undefined || canTravel(env.codec, user)) return user;
  const copier = new Copier(env.codec, user);
  let best = copier.copy(1);
  for (let levels = 2; best.isCut && levels <= levelsMax; levels++) {
    const deeper = copier.copy(levels);
    if (deeper.objects > objectsMax) break;
    best = deeper;
  }
  if (best.isCut) {
    const why = `a user of ${name} leads to more than ${objectsMax} objects or ${levelsMax} levels`;
    env.warn(`user ${name}`, `${why}, so ctx.user lacks the farthest: pass only the fields that methods need`);
  }
  return { ...(typeof best.value === 'object' && best.value), id: user.id };
}

function canTravel(codec: Codec, value: unknown): boolean {
  try {
    codec.encode(value);
    return true;
  } catch (error) {
    if (error instanceof NotEncodable) return false;
    throw error;
  }
}

/** A getter may throw or reject, as for a relation that is not loaded. */
function attempt(get: () => unknown): unknown {
  try {
    const value = get();
    if (types.isPromise(value)) value.catch(() => undefined);
    return value;
  } catch {
    return omitted;
  }
}

function fieldsOf(object: object): [string, unknown][] {
  const names = new Set<string>();
  for (let level: object | null = object; level; level = Reflect.getPrototypeOf(level))
    for (const [name, field] of Object.entries(Object.getOwnPropertyDescriptors(level)))
      if ((field.enumerable || field.get) && name !== '__proto__') names.add(name);
  return [...names].map((name) => [name, attempt(() => Reflect.get(object, name))]);
}

/** Copies one user to several depths, and calls each getter once. */
class Copier {
  readonly #shapes = new Map<object, Shape>();
  readonly #enclosing = new Set<object>();
  #objects = 0;
  #isCut = false;

  constructor(
    private readonly codec: Codec,
    private readonly user: User,
  ) {}

  copy(levels: number): { readonly value: unknown; readonly objects: number; readonly isCut: boolean } {
    this.#objects = 0;
    this.#isCut = false;
    const value = this.#copy(this.user, levels);
    return { value, objects: this.#objects, isCut: this.#isCut };
  }

  #copy(value: unknown, levels: number): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') return omitted;
    if (typeof value !== 'object' || value === null) return value;
    if (this.#enclosing.has(value)) return omitted;
    const shape = this.#shapes.get(value) ?? this.#shapeOf(value);
    this.#shapes.set(value, shape);
    if (shape.kind === 'value') return shape.value;
    if (levels === 0 || this.#objects > objectsMax) {
      this.#isCut = true;
      return tooDeep;
    }
    this.#objects += 1;
    this.#enclosing.add(value);
    const parts: [unknown, unknown][] = [];
    let isWhole = true;
    for (const [key, part] of shape.parts) {
      const pair: [unknown, unknown] = [this.#copy(key, levels - 1), this.#copy(part, levels - 1)];
      // half a list of roles would pass for the whole
      isWhole = shape.kind === 'fields' || !pair.includes(tooDeep);
      if (!isWhole) break;
      if (!pair.includes(omitted) && !pair.includes(tooDeep)) parts.push(pair);
    }
    this.#enclosing.delete(value);
    if (!isWhole) return tooDeep;
    if (shape.kind === 'fields') return Object.fromEntries(parts);
    if (shape.kind === 'map') return new Map(parts);
    const items = parts.map(([, item]) => item);
    return shape.kind === 'set' ? new Set(items) : items;
  }

  #shapeOf(object: object, mayConvert = true): Shape {
    const isUser = object === this.user;
    if (!isUser && canTravel(this.codec, object)) return { kind: 'value', value: object };
    if (types.isDate(object)) return { kind: 'value', value: new Date(object.getTime()) };
    if (types.isMap(object)) return { kind: 'map', parts: [...object] };
    if (Array.isArray(object) || types.isSet(object))
      return { kind: Array.isArray(object) ? 'list' : 'set', parts: [...[...(object as Iterable<unknown>)].entries()] };
    const json = mayConvert ? attempt(() => (object as { toJSON?: () => unknown }).toJSON?.()) : undefined;
    if (typeof json === 'object' && json !== null) return this.#shapeOf(json, false);
    if (isUser) return { kind: 'fields', parts: fieldsOf(object) };
    if (json !== undefined) return { kind: 'value', value: this.#copy(json, 0) };
    if (types.isPromise(object) || object instanceof EventEmitter) return { kind: 'value', value: omitted };
    return { kind: 'fields', parts: fieldsOf(object) };
  }
}
