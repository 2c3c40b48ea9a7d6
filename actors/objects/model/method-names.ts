/**
 * Renamed methods. A call travels and is stored under its method's first name. So old coordinators understand it, and
 * the digests in journals and receipts stay the same.
 */
import { InvalidOption } from '../../groups/api/index.js';
import { checkName, invalid } from '../../groups/errors/checks.js';

/** What this needs of a definition. */
interface Code {
  readonly methods: object;
  readonly formerly?: Readonly<Record<string, string | readonly string[]>> | undefined;
}

/** The method by which an object's ref gives its {@link MethodNames}. */
export const namesOf = Symbol('namesOf');

/** A ref that may have it. */
export interface Named {
  readonly [namesOf]?: () => MethodNames;
}

/** Throws `InvalidOption`. */
export function checkFormerly({ methods, formerly = {} }: Code): void {
  if (typeof formerly !== 'object' || formerly === null || Symbol.iterator in formerly)
    throw invalid('formerly', "an object such as { newName: 'oldName' }", formerly);
  const taken = new Set(Object.keys(methods));
  for (const [name, earlier] of Object.entries(formerly)) {
    if (!Object.hasOwn(methods, name))
      throw invalid('a key of formerly', `a method's present name (${Object.keys(methods).join(', ')})`, name);
    for (const each of [earlier].flat()) {
      checkName(`the former name of '${name}'`, each);
      if (taken.has(each))
        throw new InvalidOption(`stored calls of '${each}' mean '${name}': give no other method that name`);
      taken.add(each);
    }
  }
}

/** The names of one type's methods. */
export class MethodNames {
  /** For each name of a renamed method: all its names, the oldest first. */
  readonly #all = new Map<string, readonly string[]>();

  constructor({ formerly = {} }: Partial<Code> = {}) {
    for (const [name, earlier] of Object.entries(formerly)) {
      const all = [earlier, name].flat();
      for (const each of all) this.#all.set(each, all);
    }
  }

  /** The name under which calls travel. */
  stored(name: string): string {
    return this.#all.get(name)?.[0] ?? name;
  }

  /** A call under that name. */
  storedCall(call: unknown[]): unknown[] {
    return this.#all.has(call[0] as string) ? call.with(0, this.stored(call[0] as string)) : call;
  }

  /** The name that a method has in this code, or by default in the newest. */
  present(name: string, code?: Code): string {
    return this.#all.get(name)?.findLast((each) => !code || Object.hasOwn(code.methods, each)) ?? name;
  }
}
