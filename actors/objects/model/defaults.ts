/** The `defaults` of states and rows. They are constants, so every process reads a stored value alike. */
import type { Codec } from '../../api/index.js';
import { invalid } from '../../common/checks.js';
import { pack, unpack } from '../../common/packing.js';

/** Also for an object of another realm, as under Jest. */
function isPlain(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
}

/** Throws `InvalidOption`. */
export function checkDefaults(defaults: unknown): void {
  if (defaults !== undefined && !isPlain(defaults))
    throw invalid('defaults', 'a plain object with constants, such as { tags: [] }', defaults);
}

/** A value with a copy of each default that it lacks, also in nested objects. It changes neither argument. */
export function withDefaults(codec: Codec, value: unknown, defaults: unknown): unknown {
  if (!isPlain(defaults) || !isPlain(value)) return value;
  let filled = value;
  for (const [name, given] of Object.entries(defaults)) {
    const own = Object.hasOwn(value, name) ? value[name] : undefined;
    const next = own === undefined ? unpack(codec, pack(codec, given)) : withDefaults(codec, own, given);
    if (!Object.is(next, own)) filled = { ...filled, [name]: next };
  }
  return filled;
}

/**
 * Tells of each assignment to a field that `withDefaults` has added to `bare`, or to an object around such a field. No
 * comparison would show one that repeats the default. False if there is no such field.
 */
export function watchDefaults(filled: unknown, bare: unknown, defaults: unknown, onAssign: () => void): boolean {
  if (!isPlain(filled) || !isPlain(defaults)) return false;
  let isWatched = false;
  for (const [name, given] of Object.entries(defaults)) {
    if (given === undefined) continue;
    const own = isPlain(bare) && Object.hasOwn(bare, name) ? bare[name] : undefined;
    let value = filled[name];
    if (!watchDefaults(value, own, given, onAssign) && own !== undefined) continue;
    const set = function (this: object, next: unknown): void {
      // `this` may also be a copy that has this accessor, or a proxy
      if (this === filled) value = next;
      else Object.defineProperties(this, Object.getOwnPropertyDescriptors({ [name]: next }));
      onAssign();
    };
    // unlike a proxy, an object with accessors can still be cloned
    Object.defineProperty(filled, name, { get: () => value, set });
    isWatched = true;
  }
  return isWatched;
}

/** The defaults whose names a function's text has, as a text. Others need not cause a new build of its index. */
export function defaultsNamedIn(text: string, defaults: unknown): string {
  if (!isPlain(defaults)) return '';
  const words = text.split(/[^\p{L}\p{N}_$]+/u);
  const spell = ([name, value]: [string, unknown]): string =>
    isPlain(value) ? defaultsNamedIn(text, value) : ` ${name}=${String(value instanceof Date ? +value : value)}`;
  return Object.entries(defaults)
    .filter(([name]) => words.includes(name))
    .map(spell)
    .join('');
}

/** The fields that a new state has, and this one lacks. Never throws. */
export function lackingIn(state: unknown, makeNew: () => unknown): string[] {
  try {
    if (!isPlain(state)) return [];
    const made = makeNew();
    return isPlain(made) ? Object.keys(made).filter((name) => !Object.hasOwn(state, name)) : [];
  } catch {
    return [];
  }
}
