/**
 * Shallow copies of the objects in a state. The mutation guard (member/repairing/mutation-guard.ts) records them before a reader
 * runs, compares them afterwards, and rebuilds the state from them if the reader has changed it.
 */
import { types } from 'node:util';
import { isPlain } from './wire-format.js';

/** The contents of an object: the keys of a plain object or a Map, and the values of any. */
export interface Contents {
  readonly keys: readonly unknown[] | undefined;
  readonly values: readonly unknown[];
  readonly isFrozen: boolean;
}

export function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** The objects within an object. */
export function partsOf(value: object, { keys, values }: Contents): object[] {
  if (ArrayBuffer.isView(value)) return [];
  return [...((isPlain(value) ? undefined : keys) ?? []), ...values].filter(isContainer);
}

/** Number of entries. For a plain object this has to list its keys. */
export function sizeOf(value: object): number {
  if (Array.isArray(value)) return value.length;
  if (value instanceof Map || value instanceof Set) return value.size;
  return ArrayBuffer.isView(value) ? value.byteLength / 64 : 0;
}

/** Undefined for values that are not examined, such as refs and objects with a getter that throws. */
export function contentsOf(value: object): Contents | undefined {
  const isFrozen = Object.isFrozen(value);
  try {
    if (Array.isArray(value)) return { keys: undefined, values: value.slice() as unknown[], isFrozen };
    if (isPlain(value)) {
      const keys = Object.keys(value);
      return { keys, values: keys.map((key) => value[key]), isFrozen };
    }
  } catch {
    return undefined;
  }
  if (types.isMap(value)) return { keys: [...value.keys()], values: [...value.values()], isFrozen: false };
  if (types.isSet(value)) return { keys: undefined, values: [...value], isFrozen: false };
  if (types.isDate(value)) return { keys: undefined, values: [value.getTime()], isFrozen: false };
  if (types.isTypedArray(value)) return { keys: undefined, values: [bytesOf(value).slice()], isFrozen: false };
  return undefined;
}

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

export function isSame(value: object, held: Contents): boolean {
  if (types.isTypedArray(value)) return Buffer.compare(bytesOf(value), held.values[0] as Uint8Array) === 0;
  if (Array.isArray(value)) return isSameList(value, held);
  const now = contentsOf(value);
  if (!now || now.isFrozen !== held.isFrozen || now.values.length !== held.values.length) return false;
  if (now.keys?.some((key, i) => !Object.is(key, held.keys?.[i]))) return false;
  return now.values.every((item, i) => Object.is(item, held.values[i]) || isGetter(value, held.keys?.[i]));
}

/** Compares without a copy, as the list may be long. */
function isSameList(list: readonly unknown[], { values, isFrozen }: Contents): boolean {
  if (list.length !== values.length || Object.isFrozen(list) !== isFrozen) return false;
  for (let i = 0; i < values.length; i++) if (!Object.is(list[i], values[i])) return false;
  return true;
}

/** A getter may return a new value each time. */
function isGetter(value: object, key: unknown): boolean {
  return typeof key === 'string' && Object.getOwnPropertyDescriptor(value, key)?.get !== undefined;
}

/**
 * True if one of the given objects is within one of these values. Examines at most `most` objects, and adds them to
 * `seen`.
 */
export function holdsAny(
  values: readonly unknown[],
  wanted: ReadonlySet<object>,
  most: number,
  seen = new Set<object>(),
): boolean {
  const queue = [...values];
  for (let at = 0; at < queue.length && seen.size <= most; at++) {
    const value = queue[at];
    if (!isContainer(value) || seen.has(value)) continue;
    if (wanted.has(value)) return true;
    seen.add(value);
    const held = ArrayBuffer.isView(value) ? undefined : contentsOf(value);
    if (held) for (const item of partsOf(value, held)) queue.push(item);
  }
  return false;
}

/** The value as it was recorded, in new objects. */
export function asKept(value: unknown, contents: ReadonlyMap<object, Contents>, made: Map<object, object>): unknown {
  if (!isContainer(value)) return value;
  const held = contents.get(value);
  if (!held) return value;
  const known = made.get(value);
  if (known) return known;
  const again = (item: unknown) => asKept(item, contents, made);
  const start = <T extends object>(copy: T): T => {
    made.set(value, copy);
    return copy;
  };
  const { keys = [], values } = held;
  if (types.isDate(value)) return start(new Date(values[0] as number));
  if (types.isTypedArray(value)) {
    const { buffer } = values[0] as Uint8Array<ArrayBuffer>;
    return start(
      Buffer.isBuffer(value) ? Buffer.from(buffer) : new (value.constructor as Uint8ArrayConstructor)(buffer),
    );
  }
  if (types.isSet(value)) {
    const set = start(new Set());
    for (const item of values) set.add(again(item));
    return set;
  }
  if (types.isMap(value)) {
    const map = start(new Map());
    keys.forEach((key, i) => map.set(again(key), again(values[i])));
    return map;
  }
  if (Array.isArray(value)) {
    const list = start<unknown[]>([]);
    for (const item of values) list.push(again(item));
    return held.isFrozen ? Object.freeze(list) : list;
  }
  const object = start(Object.create(Object.getPrototypeOf(value) as object | null) as Record<string, unknown>);
  (keys as readonly string[]).forEach((key, i) => {
    const getter = Object.getOwnPropertyDescriptor(value, key);
    if (getter?.get) Object.defineProperty(object, key, getter);
    else object[key] = again(values[i]);
  });
  return held.isFrozen ? Object.freeze(object) : object;
}
