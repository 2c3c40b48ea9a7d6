/**
 * Deep copies of values that two owners might otherwise change. A user may pass one initial state to two actors, and a
 * message that a subscriber sees may also be part of the state.
 *
 * Everything that a message can contain is copied. Shared and circular references stay as they are within the copy.
 * Unlike `structuredClone`, this keeps Buffers as Buffers, and leaves refs and other instances of classes as they are.
 */
import { types } from 'node:util';
import { isPlain } from './wire-format.js';

/** A copy of a value. `made` has what stands for some of its objects in the copy. */
export function copyOfValue<T>(value: T, made?: Map<object, object>): T {
  return typeof value === 'object' && value !== null ? (copied(value, made ?? new Map<object, object>()) as T) : value;
}

function copied(value: unknown, made: Map<object, object>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const known = made.get(value);
  if (known !== undefined) return known;
  const copy = shellOf(value);
  if (copy === undefined) return value;
  made.set(value, copy);
  if (Array.isArray(value)) {
    const into = copy as unknown[];
    for (let i = 0; i < value.length; i++) if (i in value) into[i] = copied(value[i], made);
  } else if (types.isMap(value)) {
    for (const [key, item] of value) (copy as Map<unknown, unknown>).set(copied(key, made), copied(item, made));
  } else if (types.isSet(value)) {
    for (const item of value) (copy as Set<unknown>).add(copied(item, made));
  } else if (isPlain(value)) copyFields(value, copy, made);
  return copy;
}

/** An empty object of the same kind for the copied contents; undefined if the value is not copied. */
function shellOf(value: object): object | undefined {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (isPlain(value)) return Object.create(prototype as object | null) as object;
  switch (prototype) {
    case Array.prototype:
      return new Array<unknown>((value as unknown[]).length);
    case Map.prototype:
      return new Map();
    case Set.prototype:
      return new Set();
    case Date.prototype:
      return new Date((value as Date).getTime());
    case Buffer.prototype:
      return Buffer.from(value as Buffer);
    case ArrayBuffer.prototype:
      return (value as ArrayBuffer).slice(0);
    default:
      return ArrayBuffer.isView(value) && !types.isDataView(value) && isOwn(prototype)
        ? (value as Uint8Array).slice()
        : undefined;
  }
}

/** True for the typed arrays of JavaScript itself, and false for subclasses. */
function isOwn(prototype: unknown): boolean {
  return Object.getPrototypeOf(prototype) === Object.getPrototypeOf(Uint8Array.prototype);
}

function copyFields(value: object, copy: object, made: Map<object, object>): void {
  for (const key of Reflect.ownKeys(value)) {
    const field = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    if ('value' in field && field.enumerable && key !== '__proto__') {
      (copy as Record<PropertyKey, unknown>)[key] = copied(field.value, made);
    } else {
      // getters stay getters; frozen properties can be changed in the copy
      const data = 'value' in field && { value: copied(field.value, made), writable: true };
      Object.defineProperty(copy, key, { ...field, ...data, configurable: true });
    }
  }
}
