/** Tells of definitions that leave stored data behind. It refuses nothing, and changes nothing. */
import type { Coordinator } from '../coordinator/coordinator.js';
import type { CollectionDefinition } from '../model/collection-types.js';
import type { Code, ObjectType } from '../model/definition.js';
import { decodeKeys, encodeKey, endOfPrefix } from '../model/row-keys.js';
import { areas, homeIn, isDeadItem } from '../replica/rows/areas.js';
import type { Rows } from '../replica/rows/rows.js';

/** A process samples so many rows of a type in all its terms, since each may cost a read from disk. */
const samplesMax = 128;

/** The message for a definition whose `upgrade` can never run. */
export function idleUpgradeOf({ name, versions }: ObjectType): string | undefined {
  const { version = 0, upgrade, collections = {} } = versions[0] as Code;
  const ofRows = Object.values(collections as Record<string, CollectionDefinition>).some((each) => each.upgrade);
  if (version > 0 || !(upgrade || ofRows)) return undefined;
  const remedy = 'give defineObject version: 1, and let upgrade also accept what this code has stored';
  return `the upgrade of '${name}' never runs, so old data keeps its shape: ${remedy}`;
}

/** Warns of stored collections that the code lacks. It looks at the first row of each, object by object. */
export async function sampleCollections(coordinator: Coordinator): Promise<void> {
  const { type, rows } = coordinator;
  const reported = new Set<string>();
  let from = areas.item;
  const read = (): Sample | undefined => sampleFrom(rows, from);
  while (!coordinator.isOver && type.sampledRows < samplesMax) {
    const sample = await coordinator.load(read, read);
    if (!sample) return;
    type.sampledRows += 1;
    const { name, isDead, next } = sample;
    from = next;
    if (isDead || reported.has(name) || Object.hasOwn(type.versions[0]?.collections ?? {}, name)) continue;
    reported.add(name);
    const what = `'${type.name}' has rows in the collection '${name}', which this code lacks`;
    coordinator.warn(`collection ${name}`, `${what}: declare it until a method has moved or deleted them`);
  }
}

/** One collection of one object, and the key behind its rows. */
interface Sample {
  readonly name: string;
  readonly isDead: boolean;
  readonly next: string;
}

function sampleFrom({ items }: Rows, from: string): Sample | undefined {
  if (items.get(areas.homes) === undefined) return undefined;
  const [row] = items.range({ from, to: endOfPrefix(areas.item) });
  if (!row) return undefined;
  const [key] = row;
  const home = homeIn(key);
  const name = decodeKeys(key.slice(home.length))[0] as string;
  const isDead = isDeadItem(key, (mark) => items.get(mark) !== undefined);
  return { name, isDead, next: endOfPrefix(home + encodeKey(name)) };
}
