/**
 * What removed objects have left in a tablet, by the keys of docs/internals/store/collections.md. Backups need that
 * without the code of objects; a test compares both.
 */
import type { Tablet } from '../tablet-types.js';
import type { Packed } from '../volume.js';

const prefixes = { deadHomes: 'cdi', deadLeads: 'cdl', items: 'ci', leads: 'cl', questions: 'cq', withheld: 'cw' };
const keysMax = 4096;

/** The first mark, from this one on, of a removed object whose results have not all been found yet. */
export async function nextErasing(tablet: Tablet, from = prefixes.deadLeads): Promise<string | undefined> {
  return (await tablet.keys({ from, to: `${prefixes.deadLeads}\uffff` }, 1)).items[0];
}

/** The key that the erasing of this mark has come to. Give it the last such key, since skipping deleted rows is slow. */
export async function nextLead(tablet: Tablet, mark: string, last = ''): Promise<string | undefined> {
  const prefix = prefixes.leads + mark.slice(prefixes.deadLeads.length);
  return (await tablet.keys({ from: last.startsWith(prefix) ? last : prefix, to: `${prefix}\uffff` }, 1)).items[0];
}

/** The number of removed objects' results that go unless the method that has asked for them still needs them. */
export async function countQuestions(tablet: Tablet): Promise<number> {
  let count = 0;
  for (let from = prefixes.questions; ;) {
    const { items, isLast } = await tablet.keys({ from, to: `${prefixes.questions}\uffff` }, keysMax);
    count += items.length;
    if (isLast) return count;
    from = `${items.at(-1) as string}\0`;
  }
}

/** The value that a backup keeps. A dead mark names two keys of a removed object, so it gets the span of its whole home. */
export function keptValue(key: string, value: Packed): Packed {
  if (!key.startsWith(prefixes.deadHomes)) return value;
  const home = key.slice(prefixes.deadHomes.length - 1);
  return JSON.stringify({ from: home, to: home.replace('.', '/') });
}

/** Returns a test that is false for a removed object's rows and results. Give it all keys of a tablet, upwards. */
export function livingKeys(): (key: string) => boolean {
  const dead = new Set<string>();
  return (key) => {
    if (key.startsWith(prefixes.withheld)) return false;
    if (key.startsWith(prefixes.deadHomes)) dead.add(prefixes.items + key.slice(prefixes.deadHomes.length));
    return dead.size === 0 || !dead.has(key.slice(0, key.indexOf('.') + 1));
  };
}
