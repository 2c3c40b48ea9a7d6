/** Compares an imported state with a new one. For a type without a schema, that is all that is known of its shape. */
import { types } from 'node:util';
import { unawaited } from '../../groups/host/runtime/unawaited.js';
import type { Code } from '../model/definition.js';
import { isPlain, partAt, type Path, spell } from '../model/fields.js';

/** A warning names so many differences. */
const namedMax = 3;

/** What `state()` gives for a key; undefined if it throws. */
export function newStateOf(code: Code, key: string): unknown {
  try {
    return unawaited(code.state({ key }));
  } catch {
    return undefined;
  }
}

/** The kind of a value, as a message names it. */
export function kindOf(value: unknown): string {
  if (value === undefined) return 'missing';
  if (value === null) return 'null';
  if (typeof value === 'string') return 'text';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (Array.isArray(value)) return 'an array';
  if (types.isDate(value)) return 'a date';
  return types.isMap(value) ? 'a map' : types.isSet(value) ? 'a set' : 'an object';
}

/** A warning with its remedy, if the state has another shape. Further fields are in order, and so is anything in place of null. */
export function misfitOf(state: unknown, fresh: unknown): string | undefined {
  const found = differences([], state, fresh).slice(0, namedMax);
  if (found.length === 0) return undefined;
  const remedy =
    'mend the file and import it with --overwrite, or give the type a schema that coerces and has defaults';
  return `methods may fail on this shape: ${found.join('; ')}: ${remedy}`;
}

function differences(path: Path, given: unknown, fresh: unknown): string[] {
  if (fresh === undefined || (fresh === null && given !== undefined)) return [];
  if (isPlain(given) && isPlain(fresh))
    return Object.keys(fresh).flatMap((name) => differences([...path, name], partAt(given, [name]), fresh[name]));
  if (kindOf(given) === kindOf(fresh)) return [];
  const kind = typeof given === 'string' && /^\s*[[{]/.test(given) ? 'still JSON text' : kindOf(given);
  return [`state${spell(path)} is ${kind}, where state() has ${kindOf(fresh)}`];
}
