/**
 * Plain data from another realm. Some test runners run tests in a context of `node:vm`, where `structuredClone`,
 * `JSON.parse` and `fetch` return objects and arrays with other prototypes. They are plain data all the same.
 */
import { types } from 'node:util';
import { arrayTags } from './wire-format.js';

/** Read once, because fake timers replace `Date` later. */
export const datePrototype = Date.prototype;

const containers: readonly (readonly [prototype: object, name: string, is: (value: unknown) => boolean])[] = [
  [Array.prototype, 'Array', Array.isArray],
  [Map.prototype, 'Map', types.isMap],
  [Set.prototype, 'Set', types.isSet],
  [datePrototype, 'Date', types.isDate],
  [ArrayBuffer.prototype, 'ArrayBuffer', types.isArrayBuffer],
  [DataView.prototype, 'DataView', types.isDataView],
];

/**
 * The prototype that the value would have if it had been created here. Values of this realm and instances of users'
 * classes keep their own.
 */
export function homePrototype(value: object): unknown {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === null) return null;
  const above = Object.getPrototypeOf(prototype) as object | null;
  if (above === null) return nameOf(prototype) === 'Object' ? Object.prototype : prototype;
  if (isFakeDate(value)) return datePrototype;
  // the prototype of all typed arrays has no `BYTES_PER_ELEMENT`, but that of a subclass's parent has
  if (types.isTypedArray(value) && !('BYTES_PER_ELEMENT' in above)) {
    return arrayTags.find(([own]) => nameOf(own.prototype) === nameOf(prototype))?.[0].prototype ?? prototype;
  }
  if (Object.getPrototypeOf(above) !== null) return prototype;
  const found = containers.find(([, name, is]) => nameOf(prototype) === name && is(value));
  return found?.[0] ?? prototype;
}

/** Fake timers put a subclass in the place of `Date`. Each of its instances has a property `constructor`. */
function isFakeDate(value: object): boolean {
  return types.isDate(value) && Object.hasOwn((Object.getPrototypeOf(value) as object).constructor, 'isFake');
}

/** The keys of a date or of bytes, which would be lost on the way. */
export function lostKeys(value: object): (string | symbol)[] {
  const keys = Reflect.ownKeys(value);
  return keys.length > 0 && isFakeDate(value) ? keys.filter((key) => key !== 'constructor') : keys;
}

function nameOf(prototype: object): unknown {
  return (prototype as { readonly constructor?: { readonly name?: unknown } }).constructor?.name;
}
