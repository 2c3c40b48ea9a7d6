/** What there is once for each system, link or signal, and ends with it. */
import type { Environment } from '../../groups/api/index.js';

/** Returns a function that gives each owner one companion, made on first use. */
export function onePer<Owner extends object, T>(create: (owner: Owner) => T): (owner: Owner) => T {
  const known = new WeakMap<Owner, T>();
  return (owner) => {
    if (!known.has(owner)) known.set(owner, create(owner));
    return known.get(owner) as T;
  };
}

const counterOf = onePer(() => ({ last: 0 }));

/** A number that is unique within the system, and the same in each run of the test kit. */
export function nextNumber({ system }: Environment): number {
  return ++counterOf(system).last;
}
