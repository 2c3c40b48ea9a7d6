/** What a definition can read of the stored data, as far as its text tells. */
import { inspect } from 'node:util';
import type { Agreement } from '../../sharding/index.js';
import type { Code } from './code.js';
import type { CollectionDefinition } from './collection-types.js';
import { digestOf } from './origin.js';
import { textOfSchema } from './schema-text.js';

const stamps = new WeakMap<Code, string>();

function collectionsOf({ collections = {} }: Code): [string, CollectionDefinition][] {
  return Object.entries(collections as Record<string, CollectionDefinition>);
}

/** False for code that reads whatever is stored. */
export function mayFailToRead(code: Code): boolean {
  return Boolean(code.version) || code.schema !== undefined || collectionsOf(code).some(([, { schema }]) => schema);
}

/** Stands for all that decides what the code makes of stored states and rows. */
export function stampOf(code: Code): string {
  const textOf = ({
    upgrade,
    schema,
    defaults,
  }: Pick<Code | CollectionDefinition, 'upgrade' | 'schema' | 'defaults'>): string =>
    String(upgrade) + textOfSchema(schema) + inspect(defaults, { depth: 8 });
  if (!stamps.has(code)) {
    const rows = collectionsOf(code).map(([name, each]) => name + textOf(each));
    stamps.set(code, digestOf([code.version ?? 0, textOf(code), ...rows].join(), 12));
  }
  return stamps.get(code) as string;
}

/** The names of the collections that have an `upgrade`. */
export function upgradedIn(code: Code): string[] {
  return collectionsOf(code).flatMap(([name, { upgrade }]) => (upgrade ? name : []));
}

/** True for code that can read no state of an earlier version, although there may be some. */
export function lacksUpgrade({ version = 0, upgrade }: Code): boolean {
  return version > 0 && !upgrade;
}

/** The same for the rows of a collection. Without a schema, they stay as they are whatever their version. */
export function lacksRowUpgrade(code: Code, { schema, upgrade }: CollectionDefinition): boolean {
  return lacksUpgrade(code) && schema !== undefined && !upgrade;
}

/** True if code that {@link lacksUpgrade} can read all that a shard with these floors has. */
export function readsAll(code: Code, { floor, rowFloor }: Record<'floor' | 'rowFloor', number>): boolean {
  const minds = collectionsOf(code).some(([, each]) => lacksRowUpgrade(code, each));
  return (minds ? Math.min(floor, rowFloor) : floor) >= (code.version ?? 0);
}

function topicOf(version: number): string {
  return `${version} upgrade lacking`;
}

/** What a holder adds to its offer, so that others know where it lacks `upgrade`. */
export function lacksOf(versions: readonly Code[]): [topic: string, value: string][] {
  return versions.filter(lacksUpgrade).map(({ version = 0 }) => [topicOf(version), 'true']);
}

/** False if it is known that all holders lack `upgrade` in this version. */
export function hasReader(agreement: Agreement | undefined, version: number): boolean {
  return !agreement || [...agreement.offers.values()].some((offer) => !offer.has(topicOf(version)));
}
