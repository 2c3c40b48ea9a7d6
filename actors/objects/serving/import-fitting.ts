/** Checks that a type has the collections and the methods that a part of an import names. */
import { InvalidOption } from '../../groups/api/index.js';
import { invalid } from '../../groups/errors/checks.js';
import type { ImportPart } from '../../groups/admin/object-records.js';
import type { Code, ObjectType } from '../model/definition.js';

/** Throws `InvalidOption`. */
export function checkFit(type: ObjectType, code: Code, { rows, timers, sends }: ImportPart): void {
  const collections = Object.keys(code.collections ?? {});
  for (const [name] of rows)
    if (!collections.includes(name))
      throw lacking(type, 'a collection', collections, name, 'declare it, or rename or delete it in the file');
  for (const { call } of timers) checkMethod(type, code, call, 'timer', '--no-timers');
  for (const call of sends) checkMethod(type, code, call, 'send', '--sends drop');
}

function checkMethod(type: ObjectType, code: Code, encoded: Uint8Array, what: string, flag: string): void {
  const call = type.env.codec.decode(encoded);
  const name: unknown = Array.isArray(call) ? call[0] : undefined;
  if (typeof name === 'string' && Object.hasOwn(code.methods, type.names.present(name, code))) return;
  const remedy = `list a renamed one in formerly, mend the file, or give ${flag}`;
  throw lacking(type, `the method of a ${what}`, Object.keys(code.methods), name, remedy);
}

function lacking(type: ObjectType, what: string, known: readonly string[], name: unknown, remedy: string): Error {
  const { message } = invalid(what, `one that '${type.name}' has (${known.join(', ') || 'none'})`, name);
  return new InvalidOption(`${message}: ${remedy}`);
}
