/**
 * What removed objects have left in a tablet, by the keys of docs/internals/store/collections.md. Backups need that
 * without the code of objects; a test compares both.
 */
import type { Tablet } from '../tablet-types.js';
import type { Packed } from '../volume.js';

const prefixes = { answers: 'ca', deadHomes: 'cdi', deadLeads: 'cdl', items: 'ci', questions: 'cq' };

/** True while results of a removed object wait to be erased. */
export async function isErasing(tablet: Tablet): Promise<boolean> {
  for (const from of [prefixes.answers, prefixes.deadLeads, prefixes.questions])
    if ((await tablet.keys({ from, to: `${from}\uffff` }, 1)).items.length > 0) return true;
  return false;
}

/** The value that a backup keeps. A dead mark names two keys of a removed object, so it gets the span of its whole home. */
export function keptValue(key: string, value: Packed): Packed {
  if (!key.startsWith(prefixes.deadHomes)) return value;
  const home = key.slice(prefixes.deadHomes.length - 1);
  return JSON.stringify({ from: home, to: home.replace('.', '/') });
}

/** Returns a test that is false for the rows in a removed object's collections. Give it all keys of a tablet, upwards. */
export function livingKeys(): (key: string) => boolean {
  const dead = new Set<string>();
  return (key) => {
    if (key.startsWith(prefixes.deadHomes)) dead.add(prefixes.items + key.slice(prefixes.deadHomes.length));
    return dead.size === 0 || !dead.has(key.slice(0, key.indexOf('.') + 1));
  };
}
