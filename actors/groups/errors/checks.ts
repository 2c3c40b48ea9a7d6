/** Checks of what users pass to the tools. Each throws {@link InvalidOption} with the value and what is wanted. */
import { inspect } from 'node:util';
import { asContents } from '../../../lib/contents.js';
import { InvalidOption } from './errors.js';

/** The error for a setting that is not what `name` takes. */
export function invalid(name: string, wanted: string, value: unknown): InvalidOption {
  return new InvalidOption(`${name} must be ${wanted}, not ${shown(value)}`);
}

/** The same for a value that may come from a message or a state. The log does not show it. */
export function invalidData(name: string, wanted: string, value: unknown): InvalidOption {
  return new InvalidOption(`${name} must be ${wanted}, not ${asContents(shown(value))}`);
}

function shown(value: unknown): string {
  return inspect(value, { depth: 0, maxStringLength: 60, maxArrayLength: 5 });
}

const onlyMaps =
  'only sharedMap has it: two sides of a cut would each grant the same lock, job or allowance, or order a topic ' +
  'differently, and no merge can undo that';

/** Checks that `options` is an object without unknown keys. */
export function checkOptions(owner: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw invalid(`the options of ${owner}`, `an object with ${known.join(', ')}`, options);
  }
  for (const key in options) {
    if (known.includes(key)) continue;
    const hint = key === 'whenCut' ? onlyMaps : `it has ${known.join(', ')}`;
    throw new InvalidOption(`${owner} has no option '${key}'; ${hint}`);
  }
}

/** Checks a key, which may be any text. */
export function checkKey(key: unknown): void {
  if (typeof key !== 'string' || !key.isWellFormed()) throw invalidData('a key', 'a well-formed string', key);
}

/** Checks a name or an id. */
export function checkName(what: string, name: unknown): void {
  if (typeof name === 'string' && name.length > 0 && name.length <= 1024 && name.isWellFormed()) return;
  throw invalid(what, 'a well-formed string of 1 to 1024 characters', name);
}

/** Checks a count, which may be `Infinity`. */
export function checkCount(name: string, value: unknown, least = 1): void {
  if (value === Infinity || (Number.isSafeInteger(value) && (value as number) >= least)) return;
  throw invalid(name, `a whole number of ${least} or more`, value);
}

/** Checks a finite time. */
export function checkMillis(name: string, value: unknown, least = 1): void {
  if (Number.isFinite(value) && (value as number) >= least) return;
  throw invalid(name, `a number of milliseconds, ${least} or more`, value);
}

/** Checks that a value is one of a few. */
export function checkChoice(name: string, value: unknown, choices: readonly unknown[] = [true, false]): void {
  if (!choices.includes(value)) throw invalid(name, choices.map((choice) => inspect(choice)).join(' or '), value);
}

/** Checks that a value is a function. */
export function checkFunction(name: string, value: unknown): void {
  if (typeof value !== 'function') throw invalid(name, 'a function', value);
}

/**
 * Picks the named options that are set, so that defaults do not override the limits that other processes have set.
 * Undefined if none is.
 */
export function onlyGiven<T extends object>(options: object, names: readonly (keyof T)[]): Partial<T> | undefined {
  const given = names.map((name) => [name, (options as T)[name]]).filter(([, value]) => value !== undefined);
  return given.length > 0 ? (Object.fromEntries(given) as Partial<T>) : undefined;
}
