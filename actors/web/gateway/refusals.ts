/** The rule `errors` of a method: a name releases an error's message, and a class also its fields. */
import { InvalidOption } from '../../groups/api/index.js';
import { invalid } from '../../groups/errors/checks.js';
import type { ErrorClass, ErrorClasses } from '../../groups/errors/classes.js';
import { errorClassesOf, listedErrorsOf } from '../../objects/model/errors.js';
import { fieldKeysOf, textMax } from '../../storage/codec/thrown.js';
import { jsonOf } from './json.js';
import { Problem } from './problem.js';
import { upgradeErrors } from '../../objects/model/upgrade-errors.js';

type Listed = readonly (string | ErrorClass)[];

function classesAt(ref: object): ErrorClasses {
  return (ref as { [errorClassesOf](): ErrorClasses })[errorClassesOf]();
}

/** The classes that the definitions of an object list. */
export function typeErrorsAt(ref: object): ErrorClass[] {
  return (ref as { [listedErrorsOf](): ErrorClass[] })[listedErrorsOf]();
}

/** Throws `InvalidOption`. The ref is that of any object with this method. */
export function checkListedErrors(ref: object, method: string, listed: Listed = []): void {
  const isFit = (each: Listed[number]): boolean => typeof each === 'string' || each?.prototype instanceof Error;
  if (!Array.isArray(listed) || !listed.every(isFit))
    throw invalid(`errors of '${method}'`, 'an array of names, or of classes that extend Error', listed);
  for (const each of listed as Listed) {
    if (typeof each === 'string' || classesAt(ref).has(each.prototype)) continue;
    const remedy = `add errors: { ${each.name} } to the objects' definition`;
    throw new InvalidOption(`errors of '${method}' has the class ${each.name}, which no caller gets: ${remedy}`);
  }
}

/** What a client may know of an error that a method of this object has thrown. Undefined if that is nothing. */
export function refusalOf(ref: object, error: unknown, listed: Listed = []): Problem | undefined {
  // that of an upgrade may quote the stored state
  if (!(error instanceof Error) || upgradeErrors.has(error)) return undefined;
  const { name, message } = error;
  const isOf = ({ prototype }: ErrorClass): boolean => Object.prototype.isPrototypeOf.call(prototype, error);
  if (listed.some((each) => typeof each !== 'string' && isOf(each))) {
    // in a caller's copy, neither the stack nor a cause is enumerable
    const entries = fieldKeysOf(error).map((key): [string, unknown] => [key, Reflect.get(error, key)]);
    const fields: unknown = JSON.parse(jsonOf(Object.fromEntries(entries)));
    return new Problem('refused', message, { name, classes: classesAt(ref).namesOf(error), fields });
  }
  if (!listed.includes(error.name)) return undefined;
  return new Problem('refused', message.slice(0, textMax), { name });
}
