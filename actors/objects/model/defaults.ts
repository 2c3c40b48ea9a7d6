/** The `defaults` of states and rows. They are constants, so every process reads a stored value alike. */
import type { Codec } from '../../groups/api/index.js';
import { invalid } from '../../groups/errors/checks.js';
import { pack, unpack } from '../../storage/codec/packed.js';
import type { Code } from './code.js';
import { isPlain } from './fields.js';
import { defaultsOfFields } from './schema-text.js';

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
 * Tells of each assignment to a field that `filled` has from a default and `bare` lacks, or to an object around such a
 * field. No comparison would show one that repeats the default. False if there is no such field.
 */
export function watchDefaults(filled: unknown, bare: unknown, onAssign: () => void): boolean {
  if (!isPlain(filled)) return false;
  let isWatched = false;
  for (const name of Object.keys(filled)) {
    let value = filled[name];
    if (value === undefined) continue;
    const own = isPlain(bare) && Object.hasOwn(bare, name) ? bare[name] : undefined;
    if (!watchDefaults(value, own, onAssign) && own !== undefined) continue;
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
export function defaultsNamedIn(text: string, { defaults, schema }: Pick<Code, 'defaults' | 'schema'>): string {
  const words = text.split(/[^\p{L}\p{N}_$]+/u);
  const spell = ([name, value]: [string, unknown]): string =>
    isPlain(value) ? spellAll(value) : ` ${name}=${String(value instanceof Date ? +value : value)}`;
  const spellAll = (some: object = {}): string =>
    Object.entries(some)
      .filter(([name]) => words.includes(name))
      .map(spell)
      .join('');
  return spellAll(defaults) + defaultsOfFields(schema, words);
}
